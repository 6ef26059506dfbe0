#include <gtest/gtest.h>

#include <array>
#include <initializer_list>
#include <string>
#include <utility>

#include "kv/commands/hyperloglog.hpp"
#include "kv/commands/test_support.hpp"

namespace proa::kv {
namespace {

void expect_hyperloglog_replies(TestStore& store,
                                std::initializer_list<std::pair<const char*, const char*>> lines) {
  for (const auto& [command, reply] : lines)
    EXPECT_EQ(store(command), reply) << command;
}

TEST(HyperLogLogCommands, CountMergeAndRefuseDamagedStrings) {
  TestStore store;
  expect_hyperloglog_replies(
      store,
      {
          {"pfcount a", "0"},
          {"pfadd a", "1"},
          {"pfadd a", "0"},
          {"pfadd a x y z", "1"},
          {"pfadd a x", "0"},
          {"pfadd b z w", "1"},
          {"pfcount a b c", "4"},
          {"expire b 1000", "1"},
          {"pfmerge b a c", "OK"},
          {"ttl b", "1000"},
          {"pfcount b", "4"},
          {"append a hello", "31"},
          {"pfcount a b", "-INVALIDOBJ Corrupted HLL object detected"},
          {"pfmerge c a", "-INVALIDOBJ Corrupted HLL object detected"},
          {"exists c", "0"},
          {"setrange a 4 x", "31"},
          {"pfadd a q", "-WRONGTYPE Key is not a valid HyperLogLog string value."},
          {"set s text", "OK"},
          {"pfcount s", "-WRONGTYPE Key is not a valid HyperLogLog string value."},
          {"rpush l x", "1"},
          {"pfmerge b l", "-WRONGTYPE Operation against a key holding the wrong kind of value"},
      });
}

// The counts, and the lengths and hashes of the strings, are those of Redis 8.8.
TEST(HyperLogLogCommands, GiveTheBytesAndCountsOfRedis) {
  struct Case {
    int elements = 0;
    const char* count = "";
    std::size_t bytes = 0;
    std::uint64_t hash = 0;
  };
  for (const Case& expected : std::initializer_list<Case>{
           {10, "10", 47, 0xafb1c3a9876ceb83},
           {1500, "1517", 2760, 0x9a9d0fba2859b865},
           {2000, "2030", 12304, 0xb256f7880c46da50},
           {30000, "30240", 12304, 0xfd46902e5874a652},
       }) {
    TestStore store;
    std::array<Words, 2> halves = {Words{"pfadd", "k"}, Words{"pfadd", "k"}};
    for (int i = 0; i < expected.elements; ++i) {
      halves[i < expected.elements / 2 ? 0 : 1].push_back("element" + std::to_string(i));
    }
    for (const Words& half : halves)
      EXPECT_EQ(store(half), "1");
    EXPECT_EQ(store(halves[0]), "0");
    EXPECT_EQ(store("pfcount k"), expected.count);
    const std::string quoted = store("get k");
    ASSERT_EQ(quoted.size(), expected.bytes + 2);
    EXPECT_EQ(murmur_hash(quoted.substr(1, expected.bytes), 0), expected.hash);
    EXPECT_EQ(store("pfmerge copy k"), "OK");
    EXPECT_EQ(store("pfcount copy"), expected.count);
  }
}

}  // namespace
}  // namespace proa::kv
