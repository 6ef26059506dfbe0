#include "proa/driver/turn/lane_task.hpp"

#include <gtest/gtest.h>

#include <string>

#include "proa/testing/sim/sim_runtime.hpp"

namespace proa::driver {
namespace {

struct LaneTask : ::testing::Test {
  void run() {
    while (scheduler.run_next()) {
    }
  }
  testing::Scheduler scheduler{1};
  std::shared_ptr<testing::SimRuntime> runtime =
      std::make_shared<testing::SimRuntime>(scheduler, testing::SimRuntimeOptions{}, 1);
  std::unique_ptr<LaneExecutor> lane = runtime->make_lane(Lane::log);
  std::string order;
};

TEST_F(LaneTask, BringsItsResultBackToTheLoop) {
  lane->post(lane_task(
      runtime,
      [this] {
        order += runtime->on_loop() ? "loop " : "lane ";
        return 7;
      },
      [this](int result) {
        order += (runtime->on_loop() ? "loop " : "lane ") + std::to_string(result);
      }));
  run();
  EXPECT_EQ(order, "lane loop 7");
}

TEST_F(LaneTask, CallsNothingOnceItsOwnerIsGone) {
  auto lifetime = std::make_unique<Lifetime>();
  for (int task = 0; task < 2; ++task) {
    lane->post(lane_task(
        runtime, [this] { order += "work "; }, lifetime->guard([this] { order += "done "; })));
    if (task == 1) lifetime.reset();
    run();
  }
  EXPECT_EQ(order, "work done work ");
}

TEST_F(LaneTask, ALaneIsDrainedAfterTheTasksThatItsLastOneHasPosted) {
  runtime->set_task_max(Lane::log, std::chrono::milliseconds{10});
  const std::shared_ptr<Runtime> shared = runtime;
  const Lifetime lifetime;
  lane->post([this] {
    lane->post([this] { order += "copied "; });
    lane->post([this] { order += "closed "; });
  });
  lifetime.when_drained(shared, *lane, [this] { order += "drained"; });
  run();
  EXPECT_EQ(order, "copied closed drained");
}

}  // namespace
}  // namespace proa::driver
