#include <gtest/gtest.h>

#include <atomic>
#include <string>
#include <thread>

#include "kv/level1/test_support.hpp"
#include "proa/base/random.hpp"

// Goal: snapshots and queries see the state between two commands, also while commands run. Method:
// each command writes the same number to a fixed and to a random key. Other threads write and
// restore snapshots and read the store.

namespace proa::kv {
namespace {

constexpr std::uint64_t kCommands = 8000;
constexpr std::uint64_t kKeys = 3000;
constexpr std::uint64_t kCommandsPerSnapshot = 200;

class StoreThreads : public ::testing::Test {
 protected:
  /// Runs on the fsm lane.
  void apply_all() {
    Random random{1};
    for (std::uint64_t number = 1; number <= kCommands; ++number) {
      const std::string text = std::to_string(number);
      const std::string key = "key" + std::to_string(random.below(kKeys));
      apply(store_,
            SetManyCommand{
                .pairs = {{view_of("newest"), view_of(text)}, {view_of(key), view_of(text)}}},
            LogIndex{number});
      if (number % kCommandsPerSnapshot == 0) take_snapshot();
    }
    done_ = true;
  }

  /// The previous one is written: a node takes one snapshot at a time.
  void take_snapshot() {
    while (is_taken_.load())
      std::this_thread::yield();
    taken_ = std::move(*store_.snapshot());
    is_taken_ = true;
  }

  /// Runs on the snapshot lane.
  void write_snapshots() {
    while (!done_ || is_taken_) {
      if (!is_taken_) {
        std::this_thread::yield();
        continue;
      }
      StringSink sink;
      ASSERT_TRUE(taken_->write_to(sink));
      taken_.reset();
      is_taken_ = false;
      check(sink.written);
      ++snapshots_;
    }
  }

  /// The largest number of all keys is that of the newest command.
  static void check(const std::string& snapshot) {
    Store restored;
    StringSource source{snapshot};
    ASSERT_TRUE(restored.restore(source));
    const std::int64_t newest = number_of(restored, "newest");
    ASSERT_EQ(newest % static_cast<std::int64_t>(kCommandsPerSnapshot), 0);
    std::int64_t highest = 0;
    for (std::uint64_t key = 0; key < kKeys; ++key)
      highest = std::max(highest, number_of(restored, "key" + std::to_string(key)));
    ASSERT_EQ(highest, newest);
  }

  static std::int64_t number_of(const Store& store, const std::string& key) {
    const Reply reply = ask(store, QueryKind::value, {key});
    const auto* const text = std::get_if<SharedBytes>(&reply);
    return text == nullptr ? 0 : std::stoll(std::string{text_of(*text)});
  }

  /// Runs on the loop.
  void read() {
    std::int64_t last = 0;
    while (!done_) {
      const std::int64_t now = number_of(store_, "newest");
      ASSERT_GE(now, last);
      last = now;
    }
  }

  Store store_;
  std::unique_ptr<Fsm::Snapshot> taken_;  ///< set before is_taken_
  std::atomic<bool> is_taken_ = false;
  std::atomic<bool> done_ = false;
  std::uint64_t snapshots_ = 0;
};

TEST_F(StoreThreads, SnapshotsAreConsistentWhileCommandsAreApplied) {
  std::thread writing([this] { write_snapshots(); });
  std::thread reading([this] { read(); });
  apply_all();
  writing.join();
  reading.join();
  EXPECT_EQ(snapshots_, kCommands / kCommandsPerSnapshot);
}

// The loop of a server asks for these, and a batch may take seconds.
TEST(StoreInABatch, GivesItsFiguresAndRefusesATriedRead) {
  struct Asking final : Responses {
    bool wanted(std::size_t) const override { return true; }
    void set(std::size_t, std::any) override {
      std::thread{[this] {
        EXPECT_EQ(store.key_count(), 1U);
        EXPECT_EQ(store.next_deadline(), std::nullopt);
        EXPECT_EQ(store.try_read([](Store::Reader) { return 1; }), std::nullopt);
      }}.join();
    }
    Store store;
  } asking;
  apply(asking.store, SetCommand{.key = view_of("a")});
  const SharedBytes command = encode_command(SetCommand{.key = view_of("b")});
  const Committed entry{.index = LogIndex{2}, .command = command};
  asking.store.apply({&entry, 1}, asking);
  EXPECT_EQ(asking.store.key_count(), 2U);
}

}  // namespace
}  // namespace proa::kv
