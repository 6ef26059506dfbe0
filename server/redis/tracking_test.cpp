#include "kv/limits.hpp"
#include "server/redis/pushes_fixture_test.hpp"
#include "server/redis/tracked_keys.hpp"

namespace proa::server {
namespace {

using ::testing::EndsWith;
using ::testing::StartsWith;

struct Trackers : PushesTest {
  Trackers() { say(a, "hello 3"); }
  std::string heard_after(std::string_view writes) {
    say(c, writes);
    return heard(a);
  }
};

TEST_F(Trackers, HearOnceOfEachKeyThatTheyHaveRead) {
  say(a, "client tracking on;mget k l m");
  EXPECT_EQ(heard_after("set x 1;set k 1;set k 2"), ">2 invalidate *1 k");
  EXPECT_EQ(heard_after("flushall"), ">2 invalidate _");
  EXPECT_EQ(heard_after("set l 1"), "");
  restore_snapshot();
  EXPECT_EQ(heard(a), ">2 invalidate _");
  say(a, "get k;client tracking off");
  EXPECT_EQ(heard_after("set k 1"), "");
}

TEST_F(Trackers, HearOfExpiry) {
  say(a, "client tracking on noloop;set k v px 1000;get k");
  const SharedBytes empty = kv::BatchWriter{}.take();
  const Committed entry{.index = LogIndex{++replica->index},
                        .appended_at = WallTime{.unix_seconds = 2'000'000'000},
                        .command = empty};
  AllWanted responses;
  replica->store.apply({&entry, 1}, responses);
  settle();
  EXPECT_EQ(heard(a), ">2 invalidate *1 k");
}

TEST_F(Trackers, ChooseTheirKeysWithCaching) {
  say(a,
      "client tracking on optin;get k;client caching yes;get l;get m;"
      "client caching yes;multi;get n;get o;exec;multi;get p;exec;client caching yes;ping;get q");
  EXPECT_EQ(heard_after("mset k 1 l 1 m 1 n 1 o 1 p 1 q 1"),
            ">2 invalidate *1 l >2 invalidate *1 n >2 invalidate *1 o");
  say(a, "client tracking off;client tracking on optout;client caching no;get k;get l");
  EXPECT_EQ(heard_after("del k l"), ">2 invalidate *1 l");
}

TEST_F(Trackers, HearOfTheirPrefixesButNotOfTheirOwnWrites) {
  EXPECT_EQ(say(a, "client tracking on bcast prefix a: noloop;set a:0 v"), "+OK +OK");
  EXPECT_EQ(heard_after("mset a:1 v b:1 v a:2 v a:1 w"), ">2 invalidate *2 a:1 a:2");
  EXPECT_EQ(say(a, "client trackinginfo"),
            "%3 flags ~3 on bcast noloop redirect :0 prefixes *1 a:");
}

TEST_F(Trackers, StillTrackAKeyThatTheyReadAfterTheirOwnWrite) {
  EXPECT_EQ(say(a, "client tracking on noloop;set k 1;get k"), "+OK +OK 1");
  EXPECT_EQ(heard_after("set k 2"), ">2 invalidate *1 k");
}

TEST_F(Trackers, GetNoInvalidationBeforeTheReply) {
  say(a, "client tracking on");
  send(a, "get k\r\n");
  send(c, "set k 1\r\n");
  answer();
  EXPECT_EQ(heard(a), "1 >2 invalidate *1 k");
}

TEST_F(Trackers, RedirectAndRepeatWhatMayHavePassedAReply) {
  const std::string invalidation = "*3 message __redis__:invalidate *1 k";
  say(b, "subscribe __redis__:invalidate");
  expect(a, {{"client tracking on redirect 2;client getredir", "+OK :2"}});
  send(a, "get k\r\n");
  send(c, "set k 1\r\n");
  answer();
  EXPECT_EQ(heard(b), invalidation + " " + invalidation);
  say(b, "quit");
  b.stream.reset();
  say(a, "get k");
  EXPECT_EQ(heard_after("del k"), ">2 tracking-redir-broken :2");
}

TEST_F(Trackers, GetRedissErrors) {
  for (const auto& [commands, error] : std::to_array<std::pair<const char*, const char*>>({
           {"client caching yes", "CLIENT CACHING can be called only"},
           {"client tracking x", "syntax error"},
           {"client tracking on prefix", "syntax error"},
           {"client tracking on redirect 9", "The client ID you want"},
           {"client tracking on redirect 2 redirect 2", "A client can only redirect"},
           {"client tracking on prefix a", "PREFIX option requires BCAST"},
           {"client tracking on bcast optin", "OPTIN and OPTOUT are not compatible"},
           {"client tracking on optin optout", "You can't specify both"},
           {"client tracking on bcast prefix a prefix ab", "Prefix 'a' overlaps with another"},
       })) {
    EXPECT_THAT(say(a, commands), StartsWith(std::string{"-ERR "} + error));
  }
  EXPECT_THAT(say(a, "client tracking on;client tracking on bcast"), EndsWith("different mode."));
}

TEST(TrackedKeys, GiveUpTheKeyThatWasNotReadForTheLongestTime) {
  TrackedKeys keys;
  keys.add("again", 1);
  keys.add("once", 1);
  keys.add("again", 2);
  const std::string long_name(kv::kKeyBytesMax, 'k');
  while (!keys.is_overfull())
    keys.add(std::to_string(keys.keys()) + long_name, 1);
  EXPECT_LE(keys.keys(), TrackedKeys::kBytesMax / kv::kKeyBytesMax + 2);
  EXPECT_EQ(keys.oldest(), "once");
  EXPECT_THAT(keys.take("again"), ::testing::ElementsAre(1, 2));
}

}  // namespace
}  // namespace proa::server
