#include "proa/driver/queries.hpp"

#include <algorithm>
#include <utility>

namespace proa::driver {

void Queries::start_next(LogIndex applied) {
  if (busy_) return;
  while (!waiting_.empty() && waiting_.begin()->first <= applied && running_.size() < kBatchMax)
    running_.push_back(waiting_.extract(waiting_.begin()).mapped());
  if (running_.empty()) return;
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

/// The queries that have not run are the first of the next batch.
void Queries::finished(Ran ran) {
  work_time_ += ran.took;
  for (; running_.size() > ran.queries; running_.pop_back())
    waiting_.emplace_hint(waiting_.begin(), LogIndex{}, std::move(running_.back()));
  busy_ = false;
  turn_.at_turn_end([done = take_running()] {
    for (const std::shared_ptr<Query>& query : done)
      query->complete();
  });
}

Queries::All Queries::take_from(Waiting::iterator first) {
  All all;
  for (auto at = first; at != waiting_.end(); ++at)
    all.push_back(std::move(at->second));
  waiting_.erase(first, waiting_.end());
  return all;
}

}  // namespace proa::driver
