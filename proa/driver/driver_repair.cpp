// A server whose log cannot be read, or whose state has diverged.
#include <utility>

#include "proa/driver/driver.hpp"
#include "proa/driver/turn/errors.hpp"
#include "proa/driver/turn/log.hpp"

namespace proa::driver {

/// The only voter can replace entries that it has applied. It gets no others from anywhere.
void Driver::on_damaged_log(LogIndex from, const Error& why) {
  const Configuration& members = view_.latest_configuration.configuration;
  const bool is_only_voter = members.voters() == 1 && members.has_vote(parts_.config.local_id);
  if (is_only_voter && applier_.applied() < from) return stop_after(why);
  log(*parts_.config.logger, LogLevel::error,
      "the log is damaged, so a snapshot is to replace its entries from " + to_string(from) +
          " on: " + why.detail);
  step(core::EntriesDamaged{from});
}

bool Driver::refuses_without_state(Call& call) {
  const bool needs_no_state = std::holds_alternative<ReloadCall>(call) ||
                              std::holds_alternative<WaitLeaderCall>(call) ||
                              std::holds_alternative<WithdrawCall>(call);
  if (needs_no_state || !lacks_state(core_.repair())) return false;
  std::vector<Call> refused;
  refused.push_back(std::move(call));
  callers_.refuse(std::move(refused), no_state_error(core_.view()));
  return true;
}

void Driver::fail_callers_without_state() {
  const Error why = no_state_error(core_.view());
  proposer_.refuse_waiting(why);
  if (forwarders_) forwarders_->commands.fail_waiting(why);
  fail_unapplied(why);
}

}  // namespace proa::driver
