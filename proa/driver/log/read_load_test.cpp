#include "proa/driver/log/read_load.hpp"

#include <gtest/gtest.h>

namespace proa::driver {
namespace {

using namespace std::chrono_literals;

constexpr Instant kStart{10s};

ReadLoad after_writes_of(Duration time) {
  ReadLoad load;
  for (int write = 0; write < 20; ++write)
    load.on_written(time);
  return load;
}

TEST(ReadLoad, KeepsSlowWritesFromTheLoopForASecondAfterARead) {
  ReadLoad load = after_writes_of(1ms);
  EXPECT_FALSE(load.write_delays_reads(kStart));
  load.on_read(kStart);
  EXPECT_TRUE(load.write_delays_reads(kStart + 999ms));
  EXPECT_FALSE(load.write_delays_reads(kStart + 1s));
}

TEST(ReadLoad, LeavesQuickWritesOnTheLoop) {
  ReadLoad load = after_writes_of(300us);
  load.on_written(1500us);
  load.on_read(kStart);
  EXPECT_FALSE(load.write_delays_reads(kStart));
}

TEST(ReadLoad, KeepsTheNextQuickWritesFromTheLoopAfterAnOverlap) {
  ReadLoad load = after_writes_of(300us);
  load.on_read(kStart);
  load.on_overlap();
  for (unsigned write = 0; write < ReadLoad::kWritesOfOverlap; ++write) {
    EXPECT_TRUE(load.write_delays_reads(kStart));
    load.on_written(300us);
  }
  EXPECT_FALSE(load.write_delays_reads(kStart));
}

TEST(ReadLoad, LeavesWritesToMemoryOnTheLoop) {
  ReadLoad load = after_writes_of(20us);
  load.on_read(kStart);
  load.on_overlap();
  EXPECT_FALSE(load.write_delays_reads(kStart));
}

TEST(ReadLoad, OfAFollowerShowsInHeartbeatsThatComeEarly) {
  ReadLoad load = after_writes_of(1ms);
  load.on_heartbeat(kStart, 1s);
  load.on_heartbeat(kStart + 100ms, 1s);
  EXPECT_FALSE(load.write_delays_reads(kStart + 100ms));
  load.on_heartbeat(kStart + 110ms, 1s);
  EXPECT_TRUE(load.write_delays_reads(kStart + 110ms));
}

TEST(ReadLoad, DoesNotShowInRegularHeartbeatsWhateverTheTimeouts) {
  for (const auto& [pause, timeout] : {std::pair{10ms, 100ms}, std::pair{100ms, 8000ms}}) {
    ReadLoad load = after_writes_of(1ms);
    load.on_heartbeat(kStart, timeout);
    load.on_heartbeat(kStart + pause, timeout);
    EXPECT_FALSE(load.write_delays_reads(kStart + pause));
  }
}

}  // namespace
}  // namespace proa::driver
