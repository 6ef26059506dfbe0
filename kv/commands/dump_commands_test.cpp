#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <string_view>

#include "kv/commands/test_support.hpp"
#include "kv/rdb/test_support.hpp"

namespace proa::kv {
namespace {

class DumpCommands : public testing::Test {
 protected:
  void dump(const std::string& key) {
    const std::string resp = store_.resp({"DUMP", key});
    dump_ = resp.substr(resp.find('\n') + 1);
    dump_.resize(dump_.size() - 2);
    store_.take_events();
  }

  /// `arguments` lacks the dump.
  std::string restore(const std::string& arguments) {
    Words words = words_of("RESTORE " + arguments);
    words.insert(words.begin() + 3, dump_);
    return store_(words);
  }

  TestStore store_;
  std::string dump_;
};

TEST_F(DumpCommands, RestoreFollowsItsOptions) {
  EXPECT_EQ(store_("DUMP a"), "nil");
  store_("HSET a f v");
  dump("a");
  EXPECT_EQ(restore("a x"), "-BUSYKEY Target key name already exists.");
  EXPECT_EQ(restore("b -1"), "-ERR Invalid TTL value, must be >= 0");
  EXPECT_EQ(restore("b 0 IDLETIME -1"), "-ERR Invalid IDLETIME value, must be >= 0");
  EXPECT_EQ(restore("b 0 FREQ 256"), "-ERR Invalid FREQ value, must be >= 0 and <= 255");
  EXPECT_EQ(restore("b 0 FREQ 1 IDLETIME 1"), "-ERR syntax error");
  EXPECT_EQ(restore("b 0 FREQ"), "-ERR syntax error");
  EXPECT_EQ(store_("RESTORE a 0 x REPLACE"), "-ERR DUMP payload version or checksum are wrong");
  EXPECT_EQ(restore("b 1 ABSTTL"), "OK");
  EXPECT_EQ(store_.take_events(), "");

  EXPECT_EQ(restore("b 500 IDLETIME 3"), "OK");
  EXPECT_EQ(store_("PTTL b"), "500");
  EXPECT_EQ(restore("b 1800000000700 ABSTTL REPLACE"), "OK");
  EXPECT_EQ(store_("PTTL b"), "700");
  EXPECT_EQ(store_("HGET b f"), "'v'");
  EXPECT_EQ(restore("b 1 ABSTTL REPLACE"), "OK");
  EXPECT_EQ(store_("EXISTS b"), "0");
  EXPECT_EQ(store_.take_events(), "restore:b restore:b del:b");
}

TEST_F(DumpCommands, RestoreTellsOfTheReplacedValueLast) {
  store_("SET a v");
  store_("HSET b f v");
  dump("a");
  store_("CONFIG SET notify-keyspace-events EAnoc");
  store_.take_events();
  EXPECT_EQ(restore("b 0 REPLACE"), "OK");
  EXPECT_EQ(store_.take_events(), "new:b restore:b overwritten:b type_changed:b");
}

TEST_F(DumpCommands, AChecksumOfZeroStandsForNone) {
  store_("SET a v");
  dump("a");
  dump_.replace(dump_.size() - 8, 8, 8, '\0');
  EXPECT_EQ(restore("b 0"), "OK");
}

TEST_F(DumpCommands, AGroupOfRedis6GetsItsCountOfReadEntries) {
  dump_ = std::ranges::find(rdb::kSamples, "XPENDING k g", &rdb::Sample::command)->dump();
  EXPECT_EQ(restore("k 0"), "OK");
  EXPECT_TRUE(store_("XINFO GROUPS k").contains("'entries-read' 1 "));
}

TEST_F(DumpCommands, ExpiredFieldsDoNotComeBack) {
  store_("HSETEX a PX 10 FIELDS 1 early v");
  store_("HSETEX a PX 20 FIELDS 1 late v");
  store_.pass(10);
  dump("a");
  EXPECT_FALSE(dump_.contains("early"));
  EXPECT_EQ(restore("b 0"), "OK");
  EXPECT_EQ(store_("HPTTL b FIELDS 2 early late"), "[-2 10]");
  store_.pass(10);
  EXPECT_EQ(restore("c 0"), "OK");
  EXPECT_EQ(store_("EXISTS b c"), "0");
}

}  // namespace
}  // namespace proa::kv
