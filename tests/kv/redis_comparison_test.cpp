#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <string>

#include "kv/level1/test_support.hpp"
#include "proa/base/detail/ascii.hpp"
#include "server/redis/command_table.hpp"
#include "server/redis/reply_parser.hpp"
#include "server/redis/reply_writer.hpp"
#include "server/redis/request_parser.hpp"
#include "tests/kv/random_requests.hpp"
#include "tests/kv/reference_server.hpp"

// Goal: every command on keys has the replies of Redis, byte for byte. Method: send the same random
// requests to a redis-server and to Proa's parser, store and reply writer.

namespace proa::kv {
namespace {

using Words = std::vector<std::string>;

/// What a server of Proa does with a request, without Raft.
class OwnServer {
 public:
  std::string ask(const Words& words, WallTime now) {
    resp::RequestParser parser;
    const SharedBytes text = SharedBytes::take(resp::encode_request({words.begin(), words.end()}));
    const auto request = parser.next(text);
    PROA_ASSERT(request.has_value());
    std::string reply;
    resp::ReplyWriter{protocol, reply}.reply(answer((*request)->arguments, now));
    return reply;
  }

  void watch(const std::string& key, WallTime now) {
    const Query query{.kind = QueryKind::modified, .keys = {SharedBytes::copy_of(key)}};
    watched_ = {.key = key, .version = std::get<std::int64_t>(answer(query, now))};
  }
  /// Whether a transaction is executed.
  bool execute(WallTime now) {
    const WatchedKey watched{.key = view_of(watched_.key), .version = watched_.version};
    return run(TransactionCommand{.watched = {watched}}, now) != Reply{Nil{}};
  }

  resp::Protocol protocol = resp::Protocol::resp2;

 private:
  struct Watched {
    std::string key = {};
    std::int64_t version = 0;
  };
  Reply answer(server::Arguments arguments, WallTime now) {
    const server::ChosenCommand chosen = server::choose_command(arguments);
    if (!chosen.error.empty()) return Refusal{chosen.error};
    server::DataRequest request = std::get<server::DataCommand>(chosen.command->run)(arguments);
    if (auto* const refusal = std::get_if<Refusal>(&request)) return *refusal;
    if (const auto* const write = std::get_if<Command>(&request)) return run(*write, now);
    return answer(std::get<Query>(request), now);
  }
  Reply answer(const Query& query, WallTime now) {
    if (auto reply = store_.answer(query, now)) return *reply;
    Reply replies = run(TransactionCommand{.steps = {step_of(query)}}, now);
    return reply_of(std::get<Replies>(replies).all.front());
  }
  Reply run(const Command& command, WallTime now) {
    return apply(store_, command, LogIndex{++index_}, now);
  }

  Store store_;
  std::uint64_t index_ = 0;
  Watched watched_ = {};
};

std::string shown(const Words& words) {
  std::string text;
  for (const std::string& word : words)
    text += ::testing::PrintToString(word) + ' ';
  return text;
}

/// Sorts the keys that SCAN and KEYS return, since their order is free.
std::string sorted(std::string_view command, const std::string& reply) {
  auto parsed = resp::parse_reply(reply);
  PROA_ASSERT(parsed.has_value());
  resp::ClientReply& whole = (*parsed)->reply;
  const bool is_page = command == "scan" && whole.type == resp::ReplyType::array;
  auto& keys = is_page ? whole.elements[1].elements : whole.elements;
  std::ranges::sort(keys, {}, &resp::ClientReply::text);
  std::string text = whole.text + (is_page ? whole.elements[0].text : "");
  for (const resp::ClientReply& key : keys)
    text += '\n' + ::testing::PrintToString(key.text);
  return text;
}

/// The reply to DUMP ends with the version of its format, a checksum and CRLF.
std::string without_version(const std::string& reply) {
  constexpr std::size_t kEndBytes = 2 + 8 + 2;
  const bool is_dump = reply.front() == '$' && reply.size() > kEndBytes;
  return is_dump ? reply.substr(0, reply.size() - kEndBytes) : reply;
}

class RedisComparison : public ::testing::TestWithParam<resp::Protocol> {
 public:
  void SetUp() override {
    if (!ReferenceServer::is_installed()) GTEST_SKIP() << "SKIPPED: redis-server is not installed";
    reference = std::make_unique<ReferenceServer>();
    own.protocol = GetParam();
    reference->ask({"HELLO", std::to_string(static_cast<int>(GetParam()))});
    is_redis_7_0 = reference->ask({"INFO"}).contains("redis_version:7.0.");
  }

  /// The clock of redis-server.
  WallTime now() {
    const auto reply = resp::parse_reply(reference->ask({"TIME"}));
    return {.unix_seconds = std::stoll((*reply)->reply.elements[0].text)};
  }

  void compare(const Words& words) {
    const std::string command = to_lower(words.front());
    if (command == "dbsize" || command == "randomkey") {
      // redis-server notices at the next access that a key has expired.
      for (const std::string& key : all_keys())
        compare({"EXISTS", key});
    }
    const std::string expected = reference->ask(words);
    const std::string reply = own.ask(words, time);
    if (command == "randomkey") {
      ASSERT_EQ(reply.front(), expected.front());
    } else if (command == "scan" || command == "keys") {
      ASSERT_EQ(sorted(command, reply), sorted(command, expected)) << shown(words);
    } else if (command == "dump" && !is_redis_7_0) {
      ASSERT_EQ(without_version(reply), without_version(expected)) << shown(words);
    } else {
      ASSERT_EQ(reply, expected) << shown(words);
    }
  }

  /// Until the first difference.
  void run(std::uint64_t seed) {
    Random random{seed};
    std::string history;
    for (int request = 0; request < 500; ++request) {
      const Words words = random_request(random);
      history += shown(words) + '\n';
      ASSERT_NO_FATAL_FAILURE(compare(words))
          << "seed " << seed << ", the last requests were:\n"
          << history.substr(history.size() - std::min(history.size(), std::size_t{500}));
    }
  }

  std::unique_ptr<ReferenceServer> reference;
  OwnServer own;
  WallTime time = {};
  bool is_redis_7_0 = false;  ///< where versions differ, Proa answers as this one
};

TEST_P(RedisComparison, RandomRequestsHaveTheSameReplies) {
  time = now();
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    compare({"FLUSHALL"});
    run(seed);
  }
}

// FLUSHALL is left out: Proa then treats every key that has changed since WATCH as a watched one.
TEST_P(RedisComparison, TheSameChangesStopATransaction) {
  time = now();
  Random random{1};
  int executed = 0;
  for (int round = 0; round < 2000; ++round) {
    const std::string key = all_keys()[random.below(all_keys().size())];
    if (random.percent(10)) compare({"FLUSHALL"});
    compare({"EXISTS", key});  // redis-server may not have noticed that it has expired
    reference->ask({"WATCH", key});
    own.watch(key, time);
    std::string history;
    for (std::uint64_t requests = random.below(20); requests > 0; --requests) {
      const Words words = random_request(random);
      if (to_lower(words.front()).starts_with("flush")) continue;
      history += shown(words) + '\n';
      ASSERT_NO_FATAL_FAILURE(compare(words)) << history;
    }
    reference->ask({"MULTI"});
    const std::string reply = reference->ask({"EXEC"});
    const bool expected = reply == "*0\r\n";
    ASSERT_EQ(own.execute(time), expected) << "after WATCH " << shown({key}) << '\n' << history;
    executed += expected ? 1 : 0;
  }
  EXPECT_GT(executed, 500);
  EXPECT_LT(executed, 1800);
}

TEST_P(RedisComparison, CompressedDumpsCanBeRestored) {
  reference->ask({"CONFIG", "SET", "rdbcompression", "yes"});
  Random random{1};
  for (int round = 0; round < 300; ++round) {
    std::string value(random.percent(5) ? 20'000 : 0, 'x');
    while (random.percent(97)) {
      const std::string word(1 + random.below(random.percent(5) ? 2000 : 9),
                             static_cast<char>('a' + random.below(4)));
      value += word;
    }
    reference->ask({"SET", "k", value});
    const std::string reply = reference->ask({"DUMP", "k"});
    const auto dump = resp::parse_reply(reply);
    ASSERT_EQ(own.ask({"RESTORE", "k", "0", (*dump)->reply.text, "REPLACE"}, time), "+OK\r\n");
    compare({"GET", "k"});
  }
}

TEST_P(RedisComparison, TheSameCursorsAreValid) {
  if (!is_redis_7_0) GTEST_SKIP() << "SKIPPED: this version of Redis reads cursors in another way";
  compare({"FLUSHALL"});
  for (const char* cursor :
       {"", "0", "+0", "-0", "-1", "+", "-", " 0", "0 ", "0x1", "1e1", "007",
        "18446744073709551615", "18446744073709551616", "-18446744073709551615", "\t1"})
    compare({"SCAN", cursor});
  compare({"SCAN", std::string{"0\0x", 3}});
}

// A deadline after now depends on the clock, so the times are compared with a tolerance.
TEST_P(RedisComparison, TimesToLiveAreTheSame) {
  constexpr std::int64_t kToleranceMilliseconds = 100'000;
  for (const Words& setting :
       {Words{"SET", "k", "v", "EX", "1000000"}, Words{"SET", "k", "v", "PX", "1000000000"},
        Words{"SETEX", "k", "1000000", "v"}, Words{"PSETEX", "k", "1000000000", "v"},
        Words{"GETEX", "k", "EX", "2000000"}, Words{"GETEX", "k", "PX", "2000000000"},
        Words{"EXPIRE", "k", "3000000", "GT"}, Words{"PEXPIRE", "k", "1000000000", "LT"}}) {
    time = now();
    compare(setting);
    for (const std::string command : {"TTL", "PTTL", "EXPIRETIME", "PEXPIRETIME"}) {
      const std::int64_t unit = command.front() == 'P' ? 1 : 1000;
      const std::int64_t expected = std::stoll(reference->ask({command, "k"}).substr(1));
      const std::int64_t reply = std::stoll(own.ask({command, "k"}, time).substr(1));
      EXPECT_LT(std::abs(reply - expected) * unit, kToleranceMilliseconds)
          << command << " after " << shown(setting);
    }
  }
  for (const std::string command : {"TTL", "PTTL"}) {
    compare({command, "missing"});
    compare({"SET", "stays", "v"});
    compare({command, "stays"});
  }
}

// Redis keeps the way in which a value was made; Proa looks only at the value.
TEST_P(RedisComparison, ValuesThatWereSetHaveTheSameEncoding) {
  for (const std::string& text :
       {std::string{"12"}, std::string{"-7"}, std::string{"007"}, std::string{""},
        std::string{"9223372036854775808"}, std::string(44, 'x'), std::string(45, 'x')}) {
    compare({"SET", "k", text});
    compare({"OBJECT", "ENCODING", "k"});
  }
  compare({"OBJECT", "ENCODING", "missing"});
  compare({"OBJECT", "ENCODING"});
  compare({"OBJECT", "none", "k"});
}

TEST_P(RedisComparison, GetexRefusesTheSameTimes) {
  compare({"SET", "k", "v"});
  for (const char* time_text : {"0", "-1", "x", "9223372036854775807"})
    compare({"GETEX", "k", "EX", time_text});
  compare({"GETEX", "k", "EX"});
  compare({"GETEX", "k", "EX", "5", "PERSIST"});
}

INSTANTIATE_TEST_SUITE_P(Resp, RedisComparison,
                         ::testing::Values(resp::Protocol::resp2, resp::Protocol::resp3),
                         [](const auto& protocol) {
                           return "Resp" + std::to_string(static_cast<int>(protocol.param));
                         });

}  // namespace
}  // namespace proa::kv
