#include <gtest/gtest.h>

#include <any>
#include <array>
#include <ranges>
#include <string>

#include "kv/commands/test_support.hpp"
#include "kv/level1/command.hpp"
#include "kv/level1/translation.hpp"

namespace proa::kv::level1 {
namespace {

using namespace std::string_view_literals;

/// A store that gets only entries of level 1.
class OldLog : Responses {
 public:
  Reply apply(const SharedBytes& entry) {
    index_ = next(index_);
    const Committed committed{.index = index_, .appended_at = wall_time(now), .command = entry};
    store.apply({&committed, 1}, *this);
    return wants_replies ? std::any_cast<Reply>(response_) : Nil{};
  }
  Reply apply(std::string_view entry) { return apply(SharedBytes::copy_of(entry)); }

  kv::Replies run(const std::vector<Words>& commands, std::span<const WatchedKey> watched = {}) {
    BatchWriter batch{0, watched};
    for (const Words& words : commands)
      batch.add(context, std::vector<std::string_view>{words.begin(), words.end()});
    const Translation translation = Translation::of(batch.take()).value();
    return translation.replies(decode_reply(encode_reply(apply(translation.entry()))).value());
  }
  std::string operator()(std::string_view line) {
    return shown(run({words_of(line)}).bytes.joined());
  }

  Store store;
  Context context = {};
  UnixTime now = {1'800'000'000'000};
  bool wants_replies = true;

 private:
  bool wanted(std::size_t) const override { return wants_replies; }
  void set(std::size_t, std::any response) override { response_ = std::move(response); }

  LogIndex index_ = {};
  std::any response_ = {};
};

constexpr std::string_view kOldCommands =
    "SET a 1;SET a 2 NX;SET a 3 XX GET;SET a 4 IFEQ 3 EX 10;SET a 5 IFNE 4;SET a 6 KEEPTTL;TTL a;"
    "SET a 1 NX XX;SET a 1 EX 1 PX 1;SET a 1 EX 1 KEEPTTL;SET a 1 EX 0;SET a 1 PX x;SET a 1 EX;"
    "INCR a;DECR a;INCRBY a 9;DECRBY a 2;DECRBY a -9223372036854775808;INCRBYFLOAT a 0.5;INCR a;"
    "PTTL a;GETEX a;GETEX a PERSIST;GETEX a PERSIST EX 1;GETEX a PXAT 1900000000500;EXPIRETIME a;"
    "PEXPIRETIME a;EXPIRE a 5 GT;PEXPIRE a 5000 LT XX;EXPIRE a 5 NX XX;EXPIRE a 5 GT LT;"
    "EXPIRE a 5 no;EXPIREAT a 1900000000;PEXPIREAT a 1900000000001 NX;PERSIST a;PERSIST a;"
    "SETEX b 5 x;PSETEX c 5 y;SETEX b -1 x;SETNX b z;GETSET b text;APPEND b more;APPEND d \"\";"
    "SETRANGE b 10 x;SETRANGE b -1 x;SETRANGE e 1 \"\";GETRANGE b 1 -2;SUBSTR b 5 2;STRLEN b;"
    "MSET e 1 f;MSET e mytext f 2;MSETNX f 1 g 1;MGET a none f;EXISTS a a none;TOUCH a;DBSIZE;"
    "LCS b e;LCS b e LEN;LCS b e IDX MINMATCHLEN 2 WITHMATCHLEN;LCS b e LEN IDX;TYPE a;TYPE none;"
    "OBJECT ENCODING f;MEMORY USAGE none SAMPLES 1;RENAME none x;RENAME f g;RENAMENX g a;COPY g a;"
    "COPY g a REPLACE DB 0;COPY a a;KEYS [a\\]];SCAN 0 MATCH g COUNT 99;SCAN 0 TYPE set;SCAN x;"
    "DUMP b;RESTORE r 0 wrong;DELEX a IFNE 2;DELEX a IFEQ 2;DELEX a IFEQ;GETDEL g;DEL b c none;"
    "UNLINK d;RANDOMKEY;EXPIRE e 0;GET e;SET h 1;FLUSHDB no;FLUSHALL SYNC;DBSIZE";

TEST(Translation, GivesTheRepliesOfLevel2) {
  for (const Protocol protocol : {Protocol::resp2, Protocol::resp3}) {
    TestStore store;
    OldLog old;
    OldLog at_once;
    store.context.protocol = old.context.protocol = at_once.context.protocol = protocol;
    std::vector<Words> all;
    std::string all_replies;
    for (const auto line : std::views::split(kOldCommands, ';')) {
      all.push_back(words_of(std::string_view{line}));
      const std::string expected = store.resp(all.back());
      EXPECT_EQ(old.run({all.back()}).bytes.joined(), expected) << std::string_view{line};
      all_replies += expected;
    }
    EXPECT_EQ(at_once.run(all).bytes.joined(), all_replies);
  }
}

TEST(Translation, RestoresADump) {
  OldLog old;
  old("SET a text");
  const std::string reply = old("DUMP a");
  const Words restore = {"RESTORE", "b", "5000", reply.substr(1, reply.size() - 2), "FREQ", "1"};
  EXPECT_EQ(shown(old.run({restore, restore, {"GET", "b"}, {"TTL", "b"}}).bytes.joined()),
            "OK -BUSYKEY Target key name already exists. 'text' 5");
}

TEST(Translation, RefusesWhatNeedsLevel2WithItsWholeTransaction) {
  OldLog old;
  const std::vector<Words> commands = {words_of("INCR a"), words_of("SWAPDB 0 1")};
  const kv::Replies pipeline = old.run(commands);
  EXPECT_EQ(pipeline.text_of(0), ":1\r\n");
  EXPECT_TRUE(pipeline.text_of(1).starts_with("-ERR unsupported by the leader: this 'swapdb'"));
  old.context.joins_next = true;
  EXPECT_TRUE(old.run(commands).is_error(0));
  EXPECT_TRUE(old("COPY a b DB 1").contains("needs level 2"));
  old.context = {.database = 1};
  EXPECT_TRUE(old("INCR a").contains("a database other than 0"));
  old.context = {};
  EXPECT_EQ(old("GET a"), "'1'");
}

TEST(Translation, RunsNoCommandIfAWatchedKeyHasChanged) {
  OldLog old;
  old("SET a 1");
  EXPECT_EQ(shown(old.run({words_of("WATCH a b"), words_of("GET a")}).bytes.text), "[1 -1] '1'");
  const std::array watched = {WatchedKey{.key = "a", .version = 1}};
  EXPECT_EQ(old.run({words_of("INCR a")}, watched).bytes.text, ":2\r\n");
  EXPECT_EQ(old.run({words_of("INCR a")}, watched).end, kv::Replies::End::watched_changed);
}

TEST(Level1, AnEmptyBatchRemovesExpiredKeys) {
  OldLog old;
  old("SET a 1 PX 5");
  old.now.milliseconds += 5;
  EXPECT_TRUE(old.run({}).all.empty());
  EXPECT_EQ(old.store.figures().all.keys, 0U);
}

TEST(Level1, Version1DoesNotStartTheTimeOfTheLog) {
  OldLog old;
  EXPECT_EQ(old.apply("\1\4\2\1a\1x\1b\1y"sv), Reply{Ok{}});                 // MSET a x b y
  EXPECT_EQ(old.apply("\1\0\6\1a\1z"sv), Reply{SharedBytes::copy_of("x")});  // SET a z XX GET
  EXPECT_EQ(old.apply("\1\5\2\1\1\1b\x84\0"sv), (Reply{Replies{{1, 1}}}));   // DEL b, DBSIZE
  EXPECT_EQ(old.store.figures().log_time, UnixTime{});
  old.apply("\2\6"sv);
  EXPECT_EQ(old.store.figures().log_time, old.now);
}

TEST(Level1, TellsDamagedEntriesFromNewerOnes) {
  for (const auto damaged : {""sv, "\0\0"sv, "\2"sv, "\2\6x"sv, "\1\0\3\1a\1z"sv, "\2\1\4\0"sv,
                             "\2\0\x09\1a\1z\0"sv, "\2\5\0\1\x80\0"sv, "\2\5\0\2\6"sv})
    EXPECT_EQ(decode_command(view_of(damaged)).error().code, Errc::corrupt);
  for (const auto newer : {"\4\0"sv, "\1\6"sv, "\2\x0e"sv, "\2\x84\0"sv, "\2\5\0\1\5"sv,
                           "\1\5\1\x85\1\1a"sv, "\2\5\0\1\x96"sv})
    EXPECT_EQ(decode_command(view_of(newer)).error().code, Errc::unsupported_protocol);
}

// Stored logs hold such transactions. Each of the two queries costs 1 MiB or a little more.
TEST(Level1, WorkRefusesTheSameWritesWithAndWithoutAReply) {
  std::vector<Words> commands = {words_of("DUMP seats"), words_of("LCS seats none")};
  for (int seat = 0; seat < 200; ++seat)
    commands.push_back({"SETRANGE", "seats", std::to_string(seat), "x"});
  for (const bool wants_replies : {true, false}) {
    OldLog old;
    old.run({{"SET", "seats", std::string(1 << 20, '.')}});
    old.wants_replies = wants_replies;
    old.run(commands);
    old.wants_replies = true;
    EXPECT_EQ(old("GETRANGE seats 124 125"), "'x.'");
  }
}

TEST(Level1, OnlyCommandsThatAddDataNeedMemory) {
  EXPECT_EQ(memory_need({.steps = {{.kind = Kind::remove, .keys = {"a"}}}}), 0U);
  const Step range{.kind = Kind::set_range, .keys = {"a"}, .values = {"x"}, .numbers = {5000, 0}};
  EXPECT_GT(memory_need({.steps = {range}}), 5000U);
}

}  // namespace
}  // namespace proa::kv::level1
