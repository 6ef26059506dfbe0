#include "proa/driver/log/data_watch.hpp"

#include <optional>

#include "proa/driver/turn/errors.hpp"
#include "proa/driver/turn/log.hpp"

namespace proa::driver {
namespace {

constexpr Duration kHandOverPause = std::chrono::seconds{5};

}  // namespace

void DataWatch::ask(Instant now) {
  check_at_ = now + kCheckPause;
  const bool is_lost =
      !logs_->is_in_place().value_or(true) || !stable_->is_in_place().value_or(true);
  if (std::exchange(is_lost_, is_lost) == is_lost) return;
  if (!is_lost) return log(*logger_, LogLevel::info, "the files of this server are back");
  log(*logger_, LogLevel::error,
      logs_->log_name() +
          ", or the file with term and vote, was deleted, moved or replaced, so this server "
          "acknowledges no write and gives no vote. It may have the last copy of the data: take a "
          "backup now. Then move the files back, or replace this server");
}

bool DataWatch::is_hand_over_due(Instant now) {
  if (!is_lost_ || now < hand_over_at_) return false;
  hand_over_at_ = now + kHandOverPause;
  return true;
}

Error DataWatch::refusal() {
  return busy_error(
      "the data directory of the server was deleted, moved or replaced, so it takes no writes; see "
      "its log");
}

}  // namespace proa::driver
