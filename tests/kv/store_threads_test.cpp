#include <gtest/gtest.h>

#include <atomic>
#include <format>
#include <string>
#include <thread>

#include "kv/test_entries.hpp"
#include "proa/base/random.hpp"

// Goal: snapshots and queries see the state between two entries, also while entries run. Method:
// each entry writes the same number to a fixed key, a random key and a list. Drafts that are
// dropped write another. Other threads write and restore snapshots and read the store.

namespace proa::kv {
namespace {

constexpr std::uint64_t kCommands = 4000;
constexpr std::uint64_t kKeys = 1200;
constexpr std::uint64_t kCommandsPerSnapshot = 200;
constexpr std::uint64_t kCommandsPerDraft = 20;

class StoreThreads : public ::testing::Test {
 protected:
  /// Runs on the fsm lane.
  void apply_all() {
    Random random{1};
    for (std::uint64_t number = 1; number <= kCommands; ++number) {
      const std::string text = std::to_string(number);
      const std::string key = "key" + std::to_string(random.below(kKeys));
      const SharedBytes batch =
          batch_of_lines({"SET newest " + text, std::format("SET {} {}", key, text),
                          "RPUSH list " + text, "SETRANGE long 3000 " + text});
      ASSERT_TRUE(apply_entry(store_, batch, number));
      if (number % kCommandsPerSnapshot == 0) take_snapshot();
      if (number % kCommandsPerDraft == 0) draft_and_drop(next(LogIndex{number}));
    }
    done_ = true;
  }

  void draft_and_drop(LogIndex index) {
    BatchWriter writer{0, {}, "default"};
    for (const char* const line :
         {"SET newest -1", "RPUSH list -1", "SETRANGE long 3000 -1", "FLUSHALL", "EVAL return 0"}) {
      const Words words = words_of(line);
      writer.add({}, std::vector<std::string_view>{words.begin(), words.end()});
    }
    const SharedBytes batch = writer.take();
    const Committed entry{.index = index, .command = batch};
    KeptDrafts drafts;
    store_.draft({&entry, 1}, drafts);
    EXPECT_EQ(drafts.replaced.size(), 1U);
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
    const std::int64_t newest = number_of(restored, "GET newest");
    ASSERT_EQ(newest % static_cast<std::int64_t>(kCommandsPerSnapshot), 0);
    ASSERT_EQ(number_of(restored, "LINDEX list -1"), newest);
    ASSERT_EQ(number_of(restored, "GETRANGE long 3000 -1"), newest);
    std::int64_t highest = 0;
    for (std::uint64_t key = 0; key < kKeys; ++key)
      highest = std::max(highest, number_of(restored, "GET key" + std::to_string(key)));
    ASSERT_EQ(highest, newest);
  }

  static std::int64_t number_of(const Store& store, const std::string& line) {
    std::string reply;
    store.read([&](Store::Reader& reader) {
      reply = shown(reader.answer(batch_of_lines({line}), {}, 1).value().value().bytes.text);
    });
    return reply == "nil" ? 0 : std::stoll(reply.substr(1));
  }

  /// Runs on the loop.
  void read() {
    std::int64_t last = 0;
    while (!done_) {
      const std::int64_t now = number_of(store_, "GET newest");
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
        EXPECT_EQ(store.figures().all.keys, 1U);
        EXPECT_TRUE(store.settings()->changed.empty());
        EXPECT_FALSE(store.try_read([](Store::Reader&) {}));
      }}.join();
    }
    Store store;
  } asking;
  ASSERT_TRUE(apply_entry(asking.store, batch_of_lines({"SET a v"})));
  const SharedBytes command = batch_of_lines({"SET b v"});
  const Committed entry{.index = LogIndex{2}, .command = command};
  asking.store.apply({&entry, 1}, asking);
  EXPECT_EQ(asking.store.figures().all.keys, 2U);
}

}  // namespace
}  // namespace proa::kv
