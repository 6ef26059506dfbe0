#include "proa/driver/queries.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace proa::driver {

void Queries::start_next(LogIndex applied) {
  if (busy_) return;
  make_ready(applied);
  if (ready_.empty()) return;
  const auto end = ready_.begin() + static_cast<std::ptrdiff_t>(std::min(ready_.size(), kBatchMax));
  running_.assign(std::move_iterator{ready_.begin()}, std::move_iterator{end});
  ready_.erase(ready_.begin(), end);
  busy_ = true;
  fsm_lane_.post_short(lane_task(
      runtime_,
      [batch = running_, runtime = runtime_, posted = runtime_->now()] {
        const Instant begun = runtime->now();
        const Duration limit = std::max(kBatchTime, begun - posted);
        Ran ran;
        while (ran.queries < batch.size() && ran.took < limit) {
          batch[ran.queries++]->run();
          ran.took = runtime->now() - begun;
        }
        return ran;
      },
      lifetime_.guard([this](Ran ran) { finished(ran); })));
}

void Queries::make_ready(LogIndex applied) {
  while (!waiting_.empty() && waiting_.begin()->first <= applied) {
    All& queries = waiting_.begin()->second;
    waiting_count_ -= queries.size();
    std::ranges::move(queries, std::back_inserter(ready_));
    waiting_.erase(waiting_.begin());
  }
}

/// The queries that have not run are the first of the next batch.
void Queries::finished(Ran ran) {
  work_time_ += ran.took;
  for (; running_.size() > ran.queries; running_.pop_back())
    ready_.push_front(std::move(running_.back()));
  busy_ = false;
  turn_.at_turn_end([done = take_running()] {
    for (const std::shared_ptr<Query>& query : done)
      query->complete();
  });
  refuse_if_stopped();
}

void Queries::stop(Error why) {
  stopped_ = std::move(why);
  make_ready(LogIndex{UINT64_MAX});
  refuse_if_stopped();
}

void Queries::refuse_if_stopped() {
  if (!stopped_ || ready_.empty()) return;
  turn_.at_turn_end([refused = std::exchange(ready_, {}), why = *stopped_] {
    for (const std::shared_ptr<Query>& query : refused)
      query->refuse(why);
  });
}

Queries::All Queries::take_after(LogIndex applied) {
  make_ready(applied);
  All all;
  for (auto& [index, queries] : std::exchange(waiting_, {}))
    std::ranges::move(queries, std::back_inserter(all));
  waiting_count_ = 0;
  return all;
}

}  // namespace proa::driver
