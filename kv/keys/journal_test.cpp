#include "kv/keys/journal.hpp"

#include <gtest/gtest.h>

#include "kv/command_runner.hpp"
#include "kv/commands/command_table.hpp"
#include "kv/commands/test_support.hpp"
#include "kv/keys/snapshot_format.hpp"
#include "kv/test_snapshots.hpp"

// tests/kv/random_drafts_test.cpp takes back all commands. These tests show what that costs.

namespace proa::kv {
namespace {

class AJournal : public ::testing::Test {
 public:
  AJournal() {
    databases.log_time = TestStore::kStart;
    databases.has_batches = true;
    databases.to_change(0).remember_deletions(LogIndex{1});
  }

  void run(std::string_view line) {
    const Words words = words_of(line);
    const std::vector<std::string_view> args{words.begin(), words.end()};
    ReplyBytes bytes;
    ReplyWriter reply{Protocol::resp2, &bytes};
    index = next(index);
    runner.run(*store_commands().find(args), args,
               {.index = index, .now = databases.now(), .reply = &reply}, 0);
    ASSERT_FALSE(bytes.text.starts_with('-')) << line << ": " << bytes.text;
  }
  static std::string bytes_of(const DatabasesImage& image) {
    StringSink sink;
    EXPECT_TRUE(write_snapshot(image, sink));
    return sink.written;
  }
  std::string state() const { return bytes_of(databases.image()); }
  const Record* find(std::string_view key) const { return databases[0].find(KeyView{key}); }
  const void* memory_of(std::string_view key) const { return find(key)->text().data(); }
  /// The second change gives the string room to grow.
  void make_long_string() {
    run("SETRANGE long 100000 a");
    run("APPEND long b");
  }

  Databases databases;
  EventCollector events;
  CommandRunner runner{databases, events};
  LogIndex index{1};
};

TEST_F(AJournal, ChangesALongStringInPlaceAndTakesThatBack) {
  make_long_string();
  const std::string before = state();
  const void* const memory = memory_of("long");
  {
    Journal journal{databases};
    for (const char* const line :
         {"SETBIT long 9 1", "EXPIRE long 10", "APPEND long cd", "SETRANGE long 100000 wxyz",
          "BITFIELD long SET u16 4088 65535 INCRBY u8 80000 7", "PERSIST long"}) {
      run(line);
      EXPECT_EQ(memory_of("long"), memory) << line;
      journal.mark();
    }
    run("RENAME long other");
    run("SETBIT other 10 1");
    EXPECT_EQ(memory_of("other"), memory);
  }
  EXPECT_TRUE(state() == before);
  run("SETBIT long 9 1");
  EXPECT_EQ(memory_of("long"), memory);
}

TEST_F(AJournal, LeavesALongStringOfAnImageAsItIs) {
  make_long_string();
  const std::string before = state();
  const DatabasesImage image = databases.image();
  const Journal journal{databases};
  run("SETBIT long 9 1");
  EXPECT_TRUE(bytes_of(image) == before);
}

TEST_F(AJournal, CopiesARecordOnceForEachMark) {
  run("HSET hash a 0");
  const Record* const old = find("hash");
  {
    const Journal journal{databases};
    run("HINCRBY hash a 1");
    const Record* const copy = find("hash");
    EXPECT_NE(copy, old);
    for (int change = 0; change < 100; ++change) {
      run("HINCRBY hash a 1");
      ASSERT_EQ(find("hash"), copy);
    }
  }
  EXPECT_EQ(find("hash"), old);
}

TEST_F(AJournal, TakesBackTheChangesSinceTheLastMark) {
  for (const char* const line : {"SET a 1 EX 10", "RPUSH b 1 2", "SET c 1", "MOVE c 1"})
    run(line);
  const std::string at_first = state();
  {
    Journal journal{databases};
    for (const char* const line : {"DEL a", "SWAPDB 0 1", "SET d 1", "SWAPDB 0 2"})
      run(line);
    const std::string at_mark = state();
    journal.mark();
    for (const char* const line : {"SWAPDB 1 0", "LPOP b", "FLUSHALL", "SET b 1", "SWAPDB 0 2",
                                   "FLUSHALL", "proa.define 0 a b", "CONFIG SET maxmemory 1"})
      run(line);
    journal.undo();
    EXPECT_EQ(state(), at_mark);
    run("SET e 1");
  }
  EXPECT_EQ(state(), at_first);
  EXPECT_EQ(databases[0].next_deadline(), find("a")->deadline());
}

}  // namespace
}  // namespace proa::kv
