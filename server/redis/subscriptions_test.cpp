#include <array>

#include "kv/limits.hpp"
#include "server/redis/pushes.hpp"
#include "server/redis/pushes_fixture_test.hpp"

namespace proa::server {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

using Subscribers = PushesTest;

TEST_F(Subscribers, GetRedissConfirmations) {
  expect(a, {{"unsubscribe", "*3 unsubscribe $-1 :0"},
             {"subscribe a a", "*3 subscribe a :1 *3 subscribe a :1"},
             {"ssubscribe s", "*3 ssubscribe s :1"},
             {"psubscribe p*", "*3 psubscribe p* :2"},
             {"sunsubscribe", "*3 sunsubscribe s :0"},
             {"sunsubscribe", "*3 sunsubscribe $-1 :0"},
             {"unsubscribe", "*3 unsubscribe a :1"},
             {"unsubscribe", "*3 unsubscribe $-1 :1"},
             {"reset;pubsub numpat", "+RESET :0"},
             {"client reply off;subscribe q;reset", "*3 subscribe q :1 +RESET"},
             {"multi;subscribe m;exec", "+OK +QUEUED *1 *3 subscribe m :1"}});
  EXPECT_THAT(say(b, "client list"), HasSubstr("flags=P db=0 sub=1 psub=0 ssub=0"));
}

TEST_F(Subscribers, GetMessagesAndEventsInTheOrderOfTheWrites) {
  say(a, "subscribe news;psubscribe n* __keyspace*;ssubscribe news");
  say(b, "hello 3;subscribe news;config set notify-keyspace-events KA");
  expect(c, {{"multi;publish news 1;set k v;spublish news 2;exec",
              "+OK +QUEUED +QUEUED +QUEUED *3 :3 +OK :1"},
             {"pubsub numsub news x;pubsub numpat", "*4 news :2 x :0 :2"},
             {"pubsub channels;pubsub channels x*;pubsub shardchannels", "*1 news *0 *1 news"},
             {"multi;pubsub shardnumsub news;exec", "+OK +QUEUED *1 *2 news :1"}});
  EXPECT_EQ(heard(a),
            "*3 message news 1 *4 pmessage n* news 1 *4 pmessage __keyspace* __keyspace@0__:k set "
            "*3 smessage news 2");
  EXPECT_EQ(heard(b), ">3 message news 1");
}

TEST_F(Subscribers, AreCountedBesideLongReplies) {
  const std::string value(20'000, 'v');
  say(a, "set k " + value + ";subscribe news");
  EXPECT_EQ(say(b, "pubsub channels;get k;publish news 1;get k"),
            "*1 news " + value + " :1 " + value);
}

TEST_F(Subscribers, GetOnlyLaterMessagesAndNoneBeforeTheConfirmation) {
  replica->holds_confirmations = true;
  send(a, "subscribe news\r\n");
  send(b, "publish news early\r\n");
  answer();
  EXPECT_EQ(say(b, "publish news late"), ":0 :1");
  EXPECT_EQ(heard(a), "");
  replica->confirmations.at(0)(kv::Replies{});
  settle();
  EXPECT_EQ(heard(a), "*3 subscribe news :1 *3 message news late");
}

TEST_F(Subscribers, AreClosedIfSubscribingFails) {
  send(a, "subscribe news\r\n");
  fail_open(refusal(Errc::not_leader, "no leader"));
  EXPECT_THAT(heard(a), ::testing::StartsWith("-CLUSTERDOWN"));
  EXPECT_TRUE(a.ended);
}

TEST_F(Subscribers, AreClosedAfterAGap) {
  say(a, "subscribe news");
  restore_snapshot();
  EXPECT_TRUE(a.ended);
  EXPECT_EQ(say(b, "pubsub numsub news"), "*2 news :0");
}

TEST_F(Subscribers, AreClosedIfTheyDoNotRead) {
  say(a, "subscribe news");
  a.reads = false;
  const std::string text(kUnsentPushBytesMax / 4, 't');
  for (int round = 0; round < 6; ++round) {
    kv::BatchWriter batch;
    batch.add({}, std::to_array<std::string_view>({"publish", "news", text}));
    ASSERT_TRUE(replica->apply(batch.take()));
  }
  EXPECT_EQ(say(b, "pubsub numsub news"), "*2 news :0");
  EXPECT_THAT(logger->lines, ElementsAre(HasSubstr("has not read 32 MiB")));
}

TEST_F(Subscribers, HaveALimitForNames) {
  const std::string name(kv::kKeyBytesMax + 1, 'n');
  a.to_send = "*3\r\n$9\r\nsubscribe\r\n$1\r\na\r\n$65537\r\n" + name + "\r\n";
  EXPECT_EQ(say(a, "pubsub channels"), "-ERR a channel or pattern has at most 64 KiB *0");
}

}  // namespace
}  // namespace proa::server
