#pragma once

#include <cstddef>
#include <deque>
#include <memory>

#include "kv/store.hpp"
#include "proa/port/runtime.hpp"

namespace proa::server {

/// Decides where and when the store is read. The loop sends the heartbeats, so it does only
/// kStepWorkMax in a turn and never waits for the store. The other jobs go to the fsm lane in their
/// order, one step at a time, so that commands are applied in between. A step ends with the job
/// that reaches kStepWorkMax. Threads: the loop.
class StoreReads : public std::enable_shared_from_this<StoreReads> {
 public:
  using Done = Fn<void(Result<void>)>;
  /// Runs a task on the fsm lane. Calls back once, never inside the call.
  using OnLane = Fn<void(Fn<void()> task, Done done)>;

  struct Job {
    std::size_t work_max = 0;  ///< see kv::work_max_of
    Fn<void(kv::Store::Reader&)> read = {};
    /// May run inside add. After an error of OnLane, `read` may still run.
    Done done = {};
  };

  StoreReads(std::shared_ptr<Runtime> runtime, std::shared_ptr<const kv::Store> store,
             OnLane on_lane);
  void add(Job job);

 private:
  struct Step;

  bool try_on_loop(Job& job);
  void start_step();
  void end_step(Step& step, const Result<void>& ran);

  std::shared_ptr<Runtime> runtime_;
  std::shared_ptr<const kv::Store> store_;
  OnLane on_lane_;
  std::deque<Job> waiting_ = {};  ///< at most one for each connection and each forwarded read
  std::size_t turn_work_ = 0;
  bool is_on_lane_ = false;
};

}  // namespace proa::server
