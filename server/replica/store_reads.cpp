#include "server/replica/store_reads.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "server/replica/store_answers.hpp"

namespace proa::server {
namespace {

/// Jobs of one step with a query such as SCAN, whose work is known only afterwards.
constexpr std::size_t kUnknownJobsMax = 64;

std::size_t planned_work(const StoreReads::Job& job) {
  return job.work_max >= kv::kWorkMax ? kStepWorkMax / kUnknownJobsMax : job.work_max;
}

}  // namespace

struct StoreReads::Step {
  std::vector<Job> jobs = {};
  std::size_t jobs_read = 0;

  /// On the lane.
  void read(const kv::Store& store) {
    for (std::size_t work = 0; jobs_read < jobs.size() && work < kStepWorkMax; ++jobs_read) {
      store.read([&](kv::Store::Reader reader) {
        jobs[jobs_read].read(reader);
        work += reader.work();
      });
    }
  }
};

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
  const auto step = std::make_shared<Step>();
  std::size_t work = 0;
  do {
    work += planned_work(waiting_.front());
    step->jobs.push_back(std::move(waiting_.front()));
    waiting_.pop_front();
  } while (!waiting_.empty() && work + planned_work(waiting_.front()) <= kStepWorkMax);
  is_on_lane_ = true;
  on_lane_(
      [store = store_, step] { step->read(*store); },
      [self = shared_from_this(), step](const Result<void>& ran) { self->end_step(*step, ran); });
}

void StoreReads::end_step(Step& step, const Result<void>& ran) {
  // After an error the lane may still read, so all jobs stay in the step and fail.
  for (; ran && step.jobs.size() > step.jobs_read; step.jobs.pop_back())
    waiting_.push_front(std::move(step.jobs.back()));
  for (Job& job : step.jobs)
    std::exchange(job.done, {})(ran);
  is_on_lane_ = false;
  start_step();
}

}  // namespace proa::server
