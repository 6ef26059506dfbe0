#pragma once

#include <memory>
#include <type_traits>
#include <utility>

#include "proa/port/runtime.hpp"

namespace proa::driver {

/// Makes a task for a lane. It runs `work` on the lane, then `done` on the loop with the result.
template <class Work, class Done>
Fn<void()> lane_task(std::shared_ptr<Runtime> runtime, Work work, Done done) {
  return [runtime = std::move(runtime), work = std::move(work), done = std::move(done)]() mutable {
    if constexpr (std::is_void_v<std::invoke_result_t<Work&>>) {
      work();
      runtime->loop().post(std::move(done));
    } else {
      auto result = work();
      runtime->loop().post([done = std::move(done), result = std::move(result)]() mutable {
        done(std::move(result));
      });
    }
  };
}

/// A member that ends with its object. Callbacks that it guards do nothing afterwards. Declare it
/// last, so that it ends first. Threads: the loop.
class Lifetime {
 public:
  Lifetime() = default;
  ~Lifetime() { end(); }
  Lifetime(const Lifetime&) = delete;
  Lifetime& operator=(const Lifetime&) = delete;

  void end() { *alive_ = false; }
  bool has_ended() const { return !*alive_; }

  /// Makes a task for a lane. It runs `job->carry_out()` there, then `kDone(*job)` of the owner on
  /// the loop. It fits into a Fn, so it takes no memory besides the job's.
  template <auto kDone, class Owner, class Job>
  Fn<void()> task(Owner* owner, std::shared_ptr<Job> job) const {
    return [owner, job = std::move(job), alive = alive_]() mutable {
      const std::shared_ptr<Runtime> runtime = job->parts->runtime;
      job->carry_out();
      runtime->loop().post([owner, job = std::move(job), alive = std::move(alive)] {
        if (*alive) (owner->*kDone)(*job);
      });
    };
  }

  template <class F>
  auto guard(F callback) const {
    return [alive = alive_,
            callback = std::move(callback)]<class... Args>(Args&&... args) mutable -> void {
      if (*alive) callback(std::forward<Args>(args)...);
    };
  }

  /// Calls `done` once the lane has run its tasks, and those that these have posted to it. The lane
  /// and the pointer `runtime` must live as long as this object.
  void when_drained(const std::shared_ptr<Runtime>& runtime, LaneExecutor& lane,
                    Fn<void()> done) const {
    auto wait_again = [&runtime, &lane, done = guard(std::move(done))]() mutable {
      lane.post_short(lane_task(runtime, [] {}, std::move(done)));
    };
    lane.post_short(lane_task(runtime, [] {}, guard(std::move(wait_again))));
  }

 private:
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace proa::driver
