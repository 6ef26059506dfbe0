#include <gtest/gtest.h>

#include "kv/imports/test_support.hpp"
#include "kv/memory_need.hpp"
#include "kv/rdb/dump.hpp"
#include "kv/rdb/test_support.hpp"
#include "kv/test_entries.hpp"

namespace proa::kv {
namespace {

using imports::PresentKeys;

SharedBytes writes_of(imports::Move move, std::initializer_list<std::string_view> lines) {
  return writes_batch(move, batch_of_lines(lines), 0);
}

TEST(Import, AppliesEachPieceOnceAndInItsOrder) {
  TestImport import;
  const SharedBytes first = writes_of({"0", "1"}, {"RPUSH list a", "INCR n"});
  const SharedBytes second = writes_of({"1", "2"}, {"RPUSH list b"});
  EXPECT_EQ(import.send(second), "['0' 'id' '' '']");
  EXPECT_EQ(import.send(first), "['1' 'id' '' '']");
  import.store.reload();
  EXPECT_EQ(import.send(first), "['1' 'id' '' '']");
  EXPECT_EQ(import.send(second), "['2' 'id' '' '']");
  EXPECT_EQ(import.send(first), "['2' 'id' '' '']");
  EXPECT_EQ(import.store("LRANGE list 0 -1"), "['a' 'b']");
  EXPECT_EQ(import.store("GET n"), "'1'");
}

TEST(Import, RefusesClientsAndLetsNoKeyExpireUntilItsEnd) {
  TestImport import;
  import.send(
      writes_of({"0", "1"}, {"SET kept v PXAT 1800000000005", "SET gone v PXAT 1800000000005"}));
  import.store.pass(1000);
  EXPECT_TRUE(import.store("SET k v").starts_with("-READONLY"));
  import.send(writes_of({"1", "2"}, {"PERSIST kept"}));
  EXPECT_EQ(import.send(imports::end_batch("other", "x")), "['2' 'id' '' '']");
  EXPECT_EQ(import.send(imports::end_batch("id", "x")), "['x' '' '' '']");
  EXPECT_EQ(import.store("MGET kept gone"), "['v' nil]");
  EXPECT_EQ(import.store("SET k v"), "OK");
}

TEST(Import, IgnoresLatePiecesAfterItsEnd) {
  TestImport import;
  import.send(imports::end_batch("id", "x"));
  import.store("SET k v");
  EXPECT_EQ(import.send(begin_batch({.to = "0"}, "id", PresentKeys::flush)), "['x' '' '' '']");
  EXPECT_EQ(import.send(writes_of({"x", "y"}, {"DEL k"})), "['x' '' '' '']");
  EXPECT_EQ(import.store("GET k"), "'v'");
}

TEST(Import, BeginsBesideKeysOnlyIfItIsToldWhatToDo) {
  TestImport import;
  import.store.context.database = 9;
  import.send(imports::end_batch("id", "x"));
  import.store("SET k v");
  EXPECT_TRUE(
      import.send(begin_batch({"x", "a"}, "b", PresentKeys::refuse)).starts_with("['x' ''"));
  EXPECT_EQ(import.send(begin_batch({"x", "a"}, "b", PresentKeys::keep)), "['a' 'b' '' '']");
  EXPECT_EQ(import.store("DBSIZE"), "1");
  EXPECT_EQ(import.send(begin_batch({"a", "c"}, "d", PresentKeys::flush)), "['c' 'd' '' '']");
  EXPECT_EQ(import.store("DBSIZE"), "0");
}

TEST(Import, TakesNoPieceAfterAWriteHasFailed) {
  TestImport import;
  EXPECT_EQ(import.send(writes_of({"0", "1"}, {"INCR n", "LPUSH n a", "SET later v"})),
            "['0' 'id' 'LPUSH of 'n'' 'WRONGTYPE Operation against a key holding the wrong kind of "
            "value']");
  EXPECT_EQ(import.send(writes_of({"0", "1"}, {"INCR n"})), "['0' 'id' 'LPUSH of 'n'' '']");
  EXPECT_EQ(import.store("MGET n later"), "['1' nil]");
}

TEST(Import, RunsOnlyWritesOfClients) {
  const std::string long_key = "SET " + std::string(kKeyBytesMax + 1, 'k') + " v";
  for (const std::string_view line :
       std::to_array<std::string_view>({"GET k", "proa.undefine 5", "CONFIG SET maxmemory 1",
                                        "proa.import.status", long_key})) {
    TestImport import;
    EXPECT_TRUE(import.send(writes_of({"0", "1"}, {line})).starts_with("['0' 'id'"));
    EXPECT_EQ(import.store("DBSIZE"), "0");
  }
}

TEST(Import, FailsAtRecordsThatAreInvalid) {
  for (const std::string_view hex : {"00 016b", "ff", "fe 10 00 016b 0176", "1c 016b"}) {
    TestImport import;
    const std::string records = rdb::bytes_of_hex(hex);
    EXPECT_TRUE(import.send(imports::keys_batch({"0", "1"}, {.records = records, .version = 14}))
                    .starts_with("['0' 'id' 'a value'"));
  }
}

TEST(Import, WaitsWhileKeysMayBeEvicted) {
  TestStore store;
  store("CONFIG SET maxmemory-policy allkeys-lru");
  const Replies replies = store.as_entry(begin_batch({.to = "0"}, "id", PresentKeys::refuse));
  EXPECT_TRUE(shown(replies.text_of(0)).starts_with("['' '' '' 'the cluster may evict keys"));
}

TEST(Import, StoresALibraryTogetherWithItsProgress) {
  TestImport import;
  const auto load = [&](imports::Move move, std::string_view code) {
    return import.send(
        function_batch(move, std::to_array<std::string_view>({"FUNCTION", "LOAD", code})));
  };
  const std::string_view code =
      "#!lua name=one\nredis.register_function('f', function() return 7 end)";
  EXPECT_TRUE(load({"0", "1"}, "#!lua name=one\n(").starts_with("['0' 'id' '' 'ERR"));
  EXPECT_EQ(load({"0", "1"}, code), "['1' 'id' '' '']");
  EXPECT_EQ(load({"0", "1"}, code), "['1' 'id' '' '']");
  import.send(imports::end_batch("id", "x"));
  EXPECT_EQ(import.store("FCALL f 0"), "7");
}

TEST(Import, TellsTheMemoryLimitWhatAPieceExpandsTo) {
  const SharedBytes piece =
      imports::keys_batch({}, {.records = "short", .memory_bytes = 1'000'000});
  Batch batch;
  ASSERT_TRUE(batch.decode(piece));
  EXPECT_GE(memory_need(batch, Store{}, 0).bytes, 1'000'000U);
}

/// The key k of `source` has the same dump after an import in parts.
void expect_same_after_parts(TestStore& source, std::size_t parts_min) {
  const std::string reply = source.resp({"DUMP", "k"});
  const std::size_t start = reply.find('\n') + 1;
  const auto value = value_of_dump(reply.substr(start, reply.size() - start - 2));
  ASSERT_TRUE(value);
  for (const std::size_t part_bytes : {1U, 100U, 100'000U}) {
    TestImport import;
    const std::size_t parts = import.store_in_parts("k", {4'000'000'000'000}, *value, part_bytes);
    EXPECT_GE(parts, part_bytes == 1 ? parts_min : 1);
    EXPECT_TRUE(import.store.resp({"DUMP", "k"}) == reply) << part_bytes;
    EXPECT_EQ(import.store("PEXPIRETIME k"), "4000000000000");
    import.store.reload();
  }
}

TEST(ValueParts, MakeTheSameValueOfEachType) {
  for (const std::string command : {"APPEND k ", "RPUSH k ", "SADD k ", "SADD k m", "ZADD k 1.5 ",
                                    "HSETEX k EX 100 FIELDS 1 ", "HSET k "}) {
    SCOPED_TRACE(command);
    TestStore source;
    for (int number = 0; number < 150; ++number)
      source(command + std::to_string(number) + (command.starts_with('H') ? " v" : ""));
    expect_same_after_parts(source, 150);
  }
}

TEST(ValueParts, KeepTheHistoryGroupsConsumersAndProducersOfAStream) {
  TestStore source;
  source("XADD k 1-1 a b");
  source("XCFGSET k IDMP-DURATION 500");
  for (int number = 0; number < 20; ++number)
    source("XADD k IDMP p" + std::to_string(number % 3) + " m" + std::to_string(number) + " * a b");
  for (const std::string_view line :
       {"XGROUP CREATE k idle $", "XGROUP CREATE k g 0", "XREADGROUP GROUP g c COUNT 5 STREAMS k >",
        "XREADGROUP GROUP g d COUNT 5 STREAMS k >", "XGROUP CREATECONSUMER k g new",
        "XNACK k g FAIL IDS 1 1800000000000-6", "XDEL k 1-1 1800000000000-19"}) {
    source.pass(10);
    ASSERT_FALSE(source(line).starts_with('-')) << line;
  }
  expect_same_after_parts(source, 50);
}

TEST(ValueParts, LeaveOutWhatHasExpired) {
  Hash hash;
  hash.set({"old", "v", {1}}, {});
  hash.set({"new", "v", {}}, {});
  TestImport import;
  EXPECT_EQ(import.store_in_parts("partly", {}, hash, 1), 2U);
  EXPECT_EQ(import.store_in_parts("gone", {1}, hash, 1), 2U);
  EXPECT_EQ(import.store("HKEYS partly"), "['new']");
  EXPECT_EQ(import.store("DBSIZE"), "1");
}

}  // namespace
}  // namespace proa::kv
