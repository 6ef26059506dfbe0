#include "proa/driver/snapshots/snapshot_pause.hpp"

#include <utility>

#include "proa/driver/turn/log.hpp"

namespace proa::driver {

Respond SnapshotPause::delaying(const InstallSnapshotRequest& request, Respond respond) {
  return [this, request, respond = std::move(respond)](Result<Reply> reply) mutable {
    answer(request, std::move(respond), std::move(reply));
  };
}

/// A leader that sends another snapshot has given up the answer to the one before it. Then its time
/// limit is shorter than the pause, and it would never get an answer.
void SnapshotPause::answer(const InstallSnapshotRequest& request, Respond respond,
                           Result<Reply> reply) {
  const bool was_too_long = held_.has_value();
  release();
  const bool is_refused = refusal_.has_value();
  if (is_refused) reply = fail(*std::exchange(refusal_, std::nullopt));
  const bool is_due = is_refused || is_in_vain(request, reply);
  if (!is_due || was_too_long) return respond(std::move(reply));
  held_.emplace(Held{.respond = std::move(respond), .reply = std::move(reply)});
  timer_.arm(runtime_->now() + kPause);
}

/// Whether this leader has sent a snapshot again and again that this server acknowledged.
bool SnapshotPause::is_in_vain(const InstallSnapshotRequest& request, const Result<Reply>& reply) {
  const auto* answer = reply ? std::get_if<InstallSnapshotReply>(&*reply) : nullptr;
  if (answer == nullptr || !answer->success) return false;
  const LogPosition last = request.snapshot.last;
  times_ = last == installed_ ? times_ + 1 : 1;
  installed_ = last;
  if (times_ == kSameMax + 1) {
    log(*logger_, LogLevel::warn,
        request.leader.id.value + " sends the snapshot up to " + to_string(last) +
            " again and again, although this server has it: the leader lacks the entries after "
            "it. From now on it gets each answer after " +
            to_string(kPause) + ". A newer snapshot on the leader ends this");
  }
  return times_ > kSameMax;
}

void SnapshotPause::release() {
  timer_.disarm();
  if (!held_) return;
  Held held = *std::exchange(held_, std::nullopt);
  held.respond(std::move(held.reply));
}

}  // namespace proa::driver
