#include "proa/runtime/loop/lane_pool.hpp"

#include <utility>

#include "proa/base/assert.hpp"
#include "proa/runtime/loop/loop_runtime.hpp"
#include "proa/runtime/os/clock.hpp"

namespace proa::detail {
namespace {

/// While more than a few short tasks of a lane take longer, they run on the threads of the pool.
constexpr Duration kShortTaskMax = std::chrono::milliseconds{2};
/// So many turns pass until an answer of the state machine has left through a client's socket.
constexpr unsigned kTurnsOfAnswers = 3;
/// The write and the call of one node. Those of further nodes would add up on the loop's thread.
constexpr std::size_t kShortTasksMax = 2;

Duration short_task_max(Lane lane) {
  return lane == Lane::log || lane == Lane::fsm ? kShortTaskMax : Duration{};
}

/// State of a thread while it runs tasks of lanes.
struct LaneThread {
  const LanePool* pool = nullptr;
  std::vector<Fn<void()>> posts = {};  ///< for the loop, kept until the task ends
};
thread_local LaneThread* this_lane_thread = nullptr;

}  // namespace

/// The LaneExecutor that make_lane returns.
class PoolLane final : public LaneExecutor {
 public:
  PoolLane(LanePool& pool, std::shared_ptr<LaneState> state)
      : pool_(pool), state_(std::move(state)) {}
  ~PoolLane() override { pool_.finish(state_); }

  void post(Fn<void()> task) override { pool_.enqueue(state_, {.run = std::move(task)}); }
  void post_short(Fn<void()> task) override { pool_.enqueue_short(state_, std::move(task)); }

 private:
  LanePool& pool_;
  std::shared_ptr<LaneState> state_;
};

LanePool::~LanePool() {
  {
    const std::lock_guard lock(mutex_);
    PROA_ASSERT(lanes_ == 0);
    stopping_ = true;
  }
  lane_ready_.notify_all();
}

std::unique_ptr<LaneExecutor> LanePool::make_lane(Lane lane, std::shared_ptr<Activity> activity) {
  auto state = std::make_shared<LaneState>(lane, short_task_max(lane));
  state->activity = std::move(activity);
  const std::lock_guard lock(mutex_);
  ++lanes_;
  return std::make_unique<PoolLane>(*this, std::move(state));
}

bool LanePool::on_lane_thread() { return this_lane_thread != nullptr; }

bool LanePool::defer_to_task_end(Fn<void()>& task) {
  if (this_lane_thread == nullptr || this_lane_thread->pool != this) return false;
  this_lane_thread->posts.push_back(std::move(task));
  return true;
}

void LanePool::enqueue(const std::shared_ptr<LaneState>& lane, LaneState::Task task) {
  Lock lock(mutex_);
  lane->queue.push_back(std::move(task));
  if (lane->taken) return;
  make_ready(lane);
  wake_thread(std::move(lock));
}

void LanePool::enqueue_short(const std::shared_ptr<LaneState>& lane, Fn<void()> task) {
  const bool may_run_on_loop = takeover_ != nullptr && lane->limit > Duration{} && loop_.on_loop();
  Lock lock(mutex_);
  lane->queue.push_back({.run = std::move(task), .is_short = true});
  if (lane->taken) return;
  if (may_run_on_loop && ready_short_.size() < kShortTasksMax && lane->durations.quick()) {
    lane->taken = true;
    ready_short_.push_back(lane);
    return;
  }
  make_ready(lane);
  wake_thread(std::move(lock));
}

/// A write keeps the loop waiting for the disk, so the answers of the call before it leave first.
bool LanePool::write_waits() {
  if (turns_of_answers_ == 0 || ready_short_.front()->lane != Lane::log) return false;
  turns_of_answers_ = loop_.has_work() ? turns_of_answers_ - 1 : 0;
  return turns_of_answers_ > 0;
}

bool LanePool::run_short_tasks() {
  thread_local LaneThread lane_thread;
  while (!ready_short_.empty() && !write_waits()) {
    const std::shared_ptr<LaneState> lane = std::move(ready_short_.front());
    ready_short_.pop_front();
    if (!takeover_->begin_task()) {
      give_to_threads(lane);
      continue;
    }
    lane_thread.pool = this;
    this_lane_thread = &lane_thread;
    {
      Lock lock(mutex_);
      run_one(lock, lane);
      // This thread does not take the lane's next task.
      if (!ready_.empty()) wake_thread(std::move(lock));
    }
    this_lane_thread = nullptr;
    if (!takeover_->end_task()) return false;
    if (ready_short_.empty()) break;
    if (lane->lane == Lane::log && loop_.has_work()) break;  // the acknowledgement leaves first
    if (lane->lane == Lane::fsm) turns_of_answers_ = kTurnsOfAnswers + 1;
  }
  return true;
}

void LanePool::give_to_threads(const std::shared_ptr<LaneState>& lane) {
  Lock lock(mutex_);
  make_ready(lane);
  wake_thread(std::move(lock));
}

void LanePool::make_ready(const std::shared_ptr<LaneState>& lane) {
  lane->taken = true;
  (lane->next_is_background() ? ready_background_ : ready_).push_back(lane);
}

/// idle_threads_ includes threads that were woken but do not run yet, so it is compared with the
/// number of ready lanes. Unlocks first, or the thread would wait again at once, for the mutex.
void LanePool::wake_thread(Lock lock) {
  const std::size_t ready = ready_.size() + ready_background_.size();
  if (idle_threads_ < ready && threads_.size() < threads_max_ && !start_thread())
    PROA_ASSERT(!threads_.empty());  // one thread is slower but enough for all lanes
  lock.unlock();
  lane_ready_.notify_one();
}

bool LanePool::start() {
  const std::lock_guard lock(mutex_);
  return start_thread();
}

bool LanePool::start_thread() {
  const bool started = threads_.emplace_back().start("proa-lane", [this] { work(); });
  if (!started) threads_.pop_back();
  return started;
}

/// The next lane to serve, or null.
std::shared_ptr<LaneState> LanePool::take_ready() {
  const bool background = !ready_background_.empty() && background_running_ < background_max();
  if (ready_.empty() && !background) return nullptr;
  auto& from = ready_.empty() ? ready_background_ : ready_;
  auto lane = std::move(from.front());
  from.pop_front();
  return lane;
}

void LanePool::work() {
  LaneThread thread{.pool = this};
  this_lane_thread = &thread;
  Lock lock(mutex_);
  for (;;) {
    if (const auto lane = take_ready()) {
      run_one(lock, lane);
      continue;
    }
    if (stopping_) return;
    ++idle_threads_;
    lane_ready_.wait(lock);
    --idle_threads_;
  }
}

void LanePool::run_one(Lock& lock, const std::shared_ptr<LaneState>& lane) {
  const bool background = lane->next_is_background();
  if (background) ++background_running_;
  LaneState::Task task = std::move(lane->queue.front());
  lane->queue.pop_front();
  lock.unlock();

  lane->activity->begin();
  const Duration begun = monotonic_time();
  task.run();
  const Duration taken = monotonic_time() - begun;
  task.run = nullptr;  // destroys its captures before the end is reported
  lane->activity->end();
  auto& posts = this_lane_thread->posts;

  lock.lock();
  if (background) --background_running_;
  if (task.is_short) lane->durations.add(taken);
  lane->taken = false;
  if (!lane->queue.empty()) make_ready(lane);  // this thread takes it next
  lane_idle_.notify_all();
  // Under the lock, or posts of this lane's next task, on another thread, could come first.
  const bool asleep = !posts.empty() && loop_.queue_on_loop(posts);
  lock.unlock();
  posts.clear();
  if (asleep) loop_.wake_loop();
  lock.lock();
}

/// Waits until all tasks of the lane have run; its owner destroys it.
void LanePool::finish(const std::shared_ptr<LaneState>& lane) {
  const bool waits_for_itself = this_lane_thread != nullptr && this_lane_thread->pool == this;
  PROA_ASSERT(!waits_for_itself);
  if (loop_.on_loop()) {  // this thread waits, so it cannot run short tasks
    for (const auto& waiting : std::exchange(ready_short_, {}))
      give_to_threads(waiting);
  }
  Lock lock(mutex_);
  lane_idle_.wait(lock, [&] { return !lane->taken && lane->queue.empty(); });
  --lanes_;
}

}  // namespace proa::detail
