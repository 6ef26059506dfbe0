#include "proa/driver/queries.hpp"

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
      [batch = running_, runtime = runtime_] {
        const Instant begun = runtime->now();
        for (const std::shared_ptr<Query>& query : batch)
          query->run();
        return runtime->now() - begun;
      },
      lifetime_.guard([this](Duration took) { finished(took); })));
}

void Queries::finished(Duration took) {
  work_time_ += took;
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
