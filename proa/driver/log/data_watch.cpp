#include "proa/driver/log/data_watch.hpp"

#include <optional>
#include <utility>

#include "proa/driver/turn/errors.hpp"
#include "proa/driver/turn/log.hpp"

namespace proa::driver {
namespace {

/// The other servers may have lost their files at the same moment, and must have time to say so.
/// Otherwise no server would lead afterwards, since none of them votes.
constexpr Duration kFirstHandOverAfter = std::chrono::seconds{1};
constexpr Duration kHandOverPause = std::chrono::seconds{5};

}  // namespace

DataWatch::DataWatch(Parts parts, LaneExecutor& lane, Turn& turn)
    : parts_(std::move(parts)), lane_(lane), turn_(turn) {
  const bool can_tell =
      parts_.logs->is_in_place().has_value() || parts_.stable->is_in_place().has_value();
  check_at_ = can_tell ? parts_.runtime->now() + kCheckPause : Instant::never();
}

void DataWatch::ask() {
  check_at_ = Instant::never();
  lane_.post(lane_task(
      parts_.runtime,
      [logs = parts_.logs, stable = parts_.stable] {
        return !logs->is_in_place().value_or(true) || !stable->is_in_place().value_or(true);
      },
      lifetime_.guard([this](bool is_lost) { on_answer(is_lost); })));
}

void DataWatch::on_answer(bool is_lost) {
  check_at_ = parts_.runtime->now() + kCheckPause;
  if (std::exchange(is_lost_, is_lost) == is_lost) return;
  hand_over_at_ = parts_.runtime->now() + kFirstHandOverAfter;
  turn_.request_turn();
  if (!is_lost) return log(*parts_.logger, LogLevel::info, "the files of this server are back");
  log(*parts_.logger, LogLevel::error,
      parts_.logs->log_name() +
          ", or the file with term and vote, was deleted, moved or replaced, so this server "
          "acknowledges no write and gives no vote. If you can, move the files back now. Otherwise "
          "take a backup, since this may be the last copy of the data, and replace this server");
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
