#include "proa/runtime/queued_logger.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>
#include <memory>
#include <string>
#include <vector>

#include "proa/base/guarded.hpp"
#include "proa/node/bootstrap.hpp"
#include "proa/node/raft.hpp"
#include "proa/port/value_fsm.hpp"
#include "proa/runtime/tcp_transport.hpp"
#include "proa/store/memory_log_store.hpp"
#include "proa/store/memory_snapshot_store.hpp"
#include "proa/store/memory_stable_store.hpp"

namespace proa {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

/// Blocks at its first line until the test opens it. Keeps all lines.
class BlockedLogger final : public Logger {
 public:
  ~BlockedLogger() override { destroyed_.set_value(); }
  bool enabled(LogLevel level) const override { return level >= LogLevel::info; }
  void log(LogLevel, std::string_view text) override {
    const bool is_first = lines_.with([&](auto& lines) {
      lines.emplace_back(text);
      return lines.size() == 1;
    });
    if (!is_first) return;
    blocked_.set_value();
    opened_->get_future().wait();
  }
  void wait_until_blocked() { blocked_.get_future().wait(); }
  void open() {
    const auto opened = opened_;  // the thread may destroy this logger meanwhile
    opened->set_value();
  }
  std::vector<std::string> lines() const { return lines_.copy(); }
  std::future<void> destroyed() { return destroyed_.get_future(); }

 private:
  Guarded<std::vector<std::string>> lines_;
  std::promise<void> blocked_;
  std::shared_ptr<std::promise<void>> opened_ = std::make_shared<std::promise<void>>();
  std::promise<void> destroyed_;
};

TEST(AQueuedLogger, PassesEveryLineOnInOrderBeforeItIsDestroyed) {
  const auto inner = std::make_shared<BlockedLogger>();
  inner->open();
  auto logger = QueuedLogger::create(inner).value();
  EXPECT_FALSE(logger->enabled(LogLevel::debug));
  std::vector<std::string> expected;
  for (int number = 0; number < 1000; ++number) {
    expected.push_back(std::to_string(number));
    logger->log(LogLevel::info, expected.back());
  }
  logger.reset();
  EXPECT_EQ(inner->lines(), expected);
}

// That one may write its lines only in its destructor.
TEST(AQueuedLogger, ReleasesTheOtherLoggerWhenItIsDestroyed) {
  for (int attempt = 0; attempt < 100; ++attempt) {
    const auto inner = std::make_shared<NullLogger>();
    QueuedLogger::create(inner).value()->log(LogLevel::info, "last");
    ASSERT_EQ(inner.use_count(), 1);
  }
}

TEST(AQueuedLogger, DropsTheOldestLinesOfABlockedLoggerAndTellsHowMany) {
  const auto inner = std::make_shared<BlockedLogger>();
  auto logger = QueuedLogger::create(inner, 2).value();
  logger->log(LogLevel::info, "first");
  inner->wait_until_blocked();
  for (const char* text : {"a", "b", "c", "d", "e"})
    logger->log(LogLevel::info, text);
  EXPECT_EQ(logger->dropped(), 3U);
  inner->open();
  logger.reset();
  EXPECT_THAT(inner->lines(),
              ElementsAre("first", HasSubstr("3 log lines were dropped"), "d", "e"));
}

TEST(AQueuedLogger, EndsAlthoughTheOtherLoggerIsBlocked) {
  auto inner = std::make_shared<BlockedLogger>();
  BlockedLogger& blocked = *inner;
  std::future<void> destroyed = inner->destroyed();
  auto logger = QueuedLogger::create(std::move(inner)).value();
  logger->log(LogLevel::info, "first");
  blocked.wait_until_blocked();
  logger->log_now(LogLevel::error, "second");  // returns as well
  logger.reset();
  blocked.open();  // the thread still owns it
  destroyed.wait();
}

TEST(AQueuedLogger, RefusesWhatCannotWork) {
  EXPECT_EQ(QueuedLogger::create(nullptr).error().code, Errc::invalid_config);
  EXPECT_EQ(QueuedLogger::create(std::make_shared<NullLogger>(), 0).error().code,
            Errc::invalid_config);
}

class CountingFsm final : public ValueFsm<std::int64_t> {
 public:
  std::any apply_one(std::int64_t& total, const Committed& entry) override {
    return total += as_int64(entry.command).value_or(0);
  }
};

TEST(AQueuedLogger, KeepsAServerWorkingWhoseLoggerIsBlocked) {
  const auto blocked = std::make_shared<BlockedLogger>();
  Config config;
  config.local_id = {"a"};
  config.logger = QueuedLogger::create(blocked).value();
  const auto transport = tcp_transport(make_runtime().value(), {}).value();
  const auto logs = std::make_shared<MemoryLogStore>();
  const auto stable = std::make_shared<MemoryStableStore>();
  const auto snapshots = std::make_shared<MemorySnapshotStore>();
  const Configuration cluster{
      .servers = {{.id = config.local_id, .address = transport->local_address()}}};
  ASSERT_TRUE(bootstrap_cluster(config, {.logs = *logs, .stable = *stable, .snapshots = *snapshots},
                                cluster));
  const auto raft =
      Raft::create(config, std::make_shared<CountingFsm>(), logs, stable, snapshots, transport)
          .value();
  config.logger->log(LogLevel::info, "a line");
  blocked->wait_until_blocked();

  const auto leader = raft->wait_leader().get();
  const auto added = raft->apply(bytes_of(std::int64_t{1})).get();
  blocked->open();
  ASSERT_TRUE(leader);
  ASSERT_TRUE(added);
  EXPECT_EQ(std::any_cast<std::int64_t>(added->response), 1);
}

}  // namespace
}  // namespace proa
