#include "server/replica/store_reads.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "server/replica/store_answers.hpp"

namespace proa::server {

StoreReads::StoreReads(std::shared_ptr<Runtime> runtime, std::shared_ptr<const kv::Store> store,
                       OnLane on_lane)
    : runtime_(std::move(runtime)), store_(std::move(store)), on_lane_(std::move(on_lane)) {}

void StoreReads::add(Job job) {
  job.work_max = std::max<std::size_t>(job.work_max, 1);
  if (try_on_loop(job)) return job.done({});
  waiting_.push_back(std::move(job));
  start_step();
}

bool StoreReads::try_on_loop(Job& job) {
  if (turn_work_ + job.work_max > kStepWorkMax) return false;
  const auto has_read = store_->try_read([&](kv::Store::Reader reader) {
    job.read(reader);
    return true;
  });
  if (!has_read) return false;
  if (turn_work_ == 0) runtime_->at_turn_end([self = shared_from_this()] { self->turn_work_ = 0; });
  turn_work_ += job.work_max;
  return true;
}

void StoreReads::start_step() {
  if (is_on_lane_ || waiting_.empty()) return;
  const auto step = std::make_shared<std::vector<Job>>();
  std::size_t work = 0;
  do {
    work += waiting_.front().work_max;
    step->push_back(std::move(waiting_.front()));
    waiting_.pop_front();
  } while (!waiting_.empty() && work + waiting_.front().work_max <= kStepWorkMax);
  is_on_lane_ = true;
  on_lane_(
      [store = store_, step] {
        for (Job& job : *step)
          store->read([&](kv::Store::Reader reader) { job.read(reader); });
      },
      [self = shared_from_this(), step](const Result<void>& ran) {
        for (Job& job : *step)
          std::exchange(job.done, {})(ran);
        self->is_on_lane_ = false;
        self->start_step();
      });
}

}  // namespace proa::server
