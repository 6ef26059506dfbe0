#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "kv/commands/command_table.hpp"
#include "kv/floating.hpp"
#include "kv/integer.hpp"
#include "tests/kv/random_commands.hpp"
#include "tests/kv/reference_server.hpp"

// Goal: every command on keys has the replies, the effects and the events of Redis. Method: send
// the same random commands to a redis-server and to a store, and compare their keys after each
// write. COMPARED_SEED and COMPARED_COMMANDS in the environment make another or a longer run.

namespace proa::kv {
namespace {

/// Of keys with more elements only the size is compared, but all after every so many writes.
constexpr std::int64_t kAlwaysComparedElementsMax = 32;
constexpr std::uint64_t kWritesPerLargeComparison = 32;

bool is_among(std::string_view word, std::string_view list) {
  return std::ranges::contains(words_of(list), word);
}

/// Without brackets and quotes.
Words tokens_of(const std::string& resp) {
  std::string text = shown(resp);
  std::ranges::replace_if(
      text, [](char one) { return std::string_view{"[]{}"}.contains(one); }, ' ');
  return words_of(text);
}

/// The clock of Redis runs while a command is under way.
bool are_close_in_time(const std::string& ours, const std::string& theirs) {
  return std::ranges::equal(tokens_of(ours), tokens_of(theirs), [](const auto& a, const auto& b) {
    const auto first = parse_integer(a).value_or(-1);
    const auto second = parse_integer(b).value_or(-1);
    return a == b || (first >= 0 && second >= 0 && std::abs(first - second) < 60'000);
  });
}

struct ReplyLines {
  std::size_t count = 0;
  std::size_t hash = 0;  ///< whatever their order

  explicit ReplyLines(std::string_view resp) {
    for (std::size_t end = 0; (end = resp.find('\n')) != std::string_view::npos;
         resp.remove_prefix(end + 1)) {
      ++count;
      hash += std::hash<std::string_view>{}(resp.substr(0, end));
    }
  }
};

bool have_same_elements(const std::string& ours, const std::string& theirs) {
  return ReplyLines{ours}.hash == ReplyLines{theirs}.hash;
}

/// Redis may print more digits for the same score, and keeps -0 in a large set. The last bits of a
/// stored distance depend on its libm.
bool have_same_scores(const std::string& ours, const std::string& theirs) {
  const auto score_in = [](std::string token) {
    std::erase_if(token, [](char one) { return one == '\'' || one == 'd'; });
    return parse_double(token);
  };
  const auto is_same = [&](const std::string& a, const std::string& b) {
    const auto first = score_in(a);
    const auto second = score_in(b);
    if (!first || !second || a.ends_with('d') != b.ends_with('d')) return a == b;
    const double margin = std::abs(*first) < 1e9 ? std::abs(*first) * 1e-15 : 0;
    return *first == *second || std::abs(*first - *second) <= margin;
  };
  return ours.front() == theirs.front() &&
         std::ranges::count(ours, '*') == std::ranges::count(theirs, '*') &&
         std::ranges::equal(tokens_of(ours), tokens_of(theirs), is_same);
}

bool is_same_reply(std::string_view name, const std::string& ours, const std::string& theirs) {
  if (ours == theirs) return true;
  if (ours.starts_with('-') || theirs.starts_with('-')) return false;
  const bool has_scores =
      name.starts_with('z') || name.starts_with("bz") || name.starts_with("geo");
  if (has_scores && have_same_scores(ours, theirs)) return true;
  if (name.contains("ttl") || name.contains("expiretime") || name == "xpending" ||
      name.starts_with("xinfo") || name == "xreadgroup") {
    return are_close_in_time(ours, theirs);
  }
  if (is_among(name, "keys hgetall hkeys hvals smembers sinter sunion sdiff"))
    return have_same_elements(ours, theirs);
  if (name.ends_with("scan")) {
    constexpr std::string_view kLastPage = "*2\r\n$1\r\n0\r\n";
    const bool is_whole = ours.starts_with(kLastPage) && theirs.starts_with(kLastPage);
    return !is_whole || have_same_elements(ours, theirs);
  }
  if (name.contains("rand") || name == "spop")
    return ours.front() == theirs.front() && ReplyLines{ours}.count == ReplyLines{theirs}.count;
  // Inside MULTI, Redis has other kinds of nil than after a timeout.
  return store_commands().find(name)->has(kBlocking) && shown(ours) == shown(theirs);
}

/// These depend on how Redis stores a value. dump_exchange_test.cpp compares dumps.
bool is_comparable(const Command& row, const Words& words) {
  // Elements with equal weights then have no defined order.
  if (std::ranges::contains(words, "BY") && std::ranges::contains(words, "ALPHA")) return false;
  if (row.group == Group::cluster) return false;  // that Redis runs without a cluster
  // In a short list, Redis 8.8 accepts an index near 2^63 for LSET.
  if (row.name == "lset" && words.size() > 2 && words[2].size() > 10) return false;
  return !is_among(row.name, "dump restore memory|usage") && !row.name.starts_with("object") &&
         !(row.group == Group::stream && std::ranges::contains(words, "*"));
}

std::string line_of(const Words& words) {
  std::string text;
  for (const std::string& word : words)
    text += (word.empty() ? "\"\"" : word.substr(0, 30)) + ' ';
  return text.substr(0, 200);
}

std::uint64_t from_environment(const char* name, std::uint64_t otherwise) {
  const char* const text = std::getenv(name);
  return text == nullptr ? otherwise : std::stoull(text);
}

class RedisComparison : public ::testing::TestWithParam<std::tuple<Group, Protocol>> {
 public:
  void SetUp() override {
    if (!ReferenceServer::is_installed()) GTEST_SKIP() << "SKIPPED: redis-server is not installed";
    redis = std::make_unique<ReferenceServer>();
    own.context.protocol = std::get<Protocol>(GetParam());
    redis->ask({"CONFIG", "SET", "stream-node-max-entries", "1"});  // so trimming with ~ is exact
    if (!has_events()) return;
    redis->ask({"HELLO", "3"});
    redis->ask({"CONFIG", "SET", "notify-keyspace-events", "EAnoc"});
    redis->ask({"PSUBSCRIBE", "__keyevent@*"});
    own("CONFIG SET notify-keyspace-events EAnoc");
  }

  bool has_events() const { return own.context.protocol == Protocol::resp3; }

  void follow_clock() {
    const Words time = tokens_of(redis->ask({"TIME"}));
    own.now = {std::stoll(time[0].substr(1)) * 1000 + std::stoll(time[1].substr(1)) / 1000};
  }

  /// CLAIM goes by the times of deliveries. These have the same order on both sides only if no two
  /// commands share a millisecond.
  void wait_for_next_millisecond() {
    for (const UnixTime start = own.now; own.now == start;)
      follow_clock();
  }

  bool has_stored_count(const std::string& key) { return own({"getbit", key, "120"}) == "0"; }

  std::string ask_redis(const Command& row, const Words& words) {
    // With one key Redis would store the count in the string, which Proa does not.
    if (row.name == "pfcount" && words.size() == 2 && !has_stored_count(words[1]))
      return redis->ask({words[0], words[1], words[1]});
    if (!row.has(kBlocking) || !row.takes(words.size())) return redis->ask(words);
    redis->ask({"MULTI"});
    redis->ask(words);
    return redis->ask({"EXEC"}).substr(std::string_view{"*1\r\n"}.size());
  }

  /// What differs; empty: nothing.
  std::string compare_reply(const Words& words) {
    const Command& row = row_of(words);
    const std::string ours = own.resp(words);
    const std::string theirs = ask_redis(row, words);
    if (is_same_reply(row.name, ours, theirs)) return {};
    return line_of(words) + "\n    Proa:  " + shown(ours).substr(0, 300) + " (" + ours.front() +
           ")\n    Redis: " + shown(theirs).substr(0, 300) + " (" + theirs.front() + ")";
  }

  std::string compare_key(const std::string& key) {
    struct Reads {
      std::string size = {};
      std::string all = {};
    };
    static const std::map<std::string, Reads> reads_of_type = {
        {"string", {"", "get K"}},          {"list", {"llen K", "lrange K 0 -1"}},
        {"set", {"scard K", "smembers K"}}, {"zset", {"zcard K", "zrange K 0 -1 withscores"}},
        {"hash", {"hlen K", "hgetall K"}},  {"stream", {"xlen K", "xrange K - +"}},
        {"none", {"", "exists K"}}};
    const auto for_key = [&](const std::string& line) {
      Words words = words_of(line);
      std::ranges::replace(words, "K", key);
      return words;
    };
    const std::string type = own({"type", key});
    const Reads& reads = reads_of_type.at(type);
    const bool is_large =
        !reads.size.empty() && parse_integer(own(for_key(reads.size))) > kAlwaysComparedElementsMax;
    const bool only_size = is_large && ++large_writes % kWritesPerLargeComparison != 0;
    std::vector<std::string> lines = {only_size ? reads.size : reads.all, "pexpiretime K"};
    if (type == "hash") lines.emplace_back("hpexpiretime K fields 5 a b c d e");
    if (type == "stream") lines.emplace_back("xinfo groups K");
    for (const std::string& line : lines) {
      if (std::string difference = compare_reply(for_key(line)); !difference.empty())
        return difference;
    }
    return {};
  }

  std::string compare_events() {
    Words ours = words_of(own.take_events());
    if (!has_events()) return {};
    redis->ask({"PING"});
    Words theirs;
    for (const std::string& message : redis->take_messages()) {
      const Words parts = tokens_of(message);  // > 'pmessage' 'pattern' 'channel' 'key'
      std::string event = parts[3].substr(parts[3].find(':') + 1) + ":" + parts[4];
      std::erase(event, '\'');
      theirs.push_back(std::move(event));
    }
    if (std::ranges::is_permutation(ours, theirs)) return {};
    return "events\n    Proa:  " + line_of(ours) + "\n    Redis: " + line_of(theirs);
  }

  /// A range of names is undefined among different scores. Only small sets have the same result.
  bool selects_names_of_large_set(const Words& words) {
    const Command& row = row_of(words);
    if (row.group != Group::sorted_set || !row.takes(words.size())) return false;
    if (!row.name.contains("lex") && !std::ranges::contains(words, "BYLEX")) return false;
    const std::string& key = words[row.name == "zrangestore" ? 2 : 1];
    return redis->ask({"OBJECT", "ENCODING", key}).contains("skiplist");
  }

  /// Redis may hold a set in an order that differs from run to run.
  bool shows_order_of_set(const Words& words) {
    if (!words[0].starts_with("sort") || std::ranges::contains(words, "STORE")) return false;
    return std::ranges::contains(words, "BY") && own({"type", words[1]}) == "set";
  }

  std::string compare(const Words& words) {
    if (selects_names_of_large_set(words) || shows_order_of_set(words)) return {};
    const Command& row = row_of(words);
    follow_clock();
    if (is_among(row.name, "xreadgroup xclaim xautoclaim")) wait_for_next_millisecond();
    std::string difference = compare_reply(words);
    if (difference.empty()) difference = compare_events();
    if (!difference.empty() || !row.has(kWrite) || !row.takes(words.size())) return difference;
    if (row.name == "spop") return delete_on_both({"del", words[1]});
    std::vector<std::size_t> positions;
    row.find_keys(std::vector<std::string_view>{words.begin(), words.end()}, positions);
    for (std::size_t at = 0; at < positions.size() && difference.empty(); ++at)
      difference = compare_key(words[positions[at]]);
    return difference;
  }

  std::string delete_on_both(const Words& words) {
    own(words);
    redis->ask(words);
    compare_events();
    return {};
  }

  static const Command& row_of(const Words& words) {
    return *store_commands().find(std::vector<std::string_view>{words.begin(), words.end()});
  }

  std::unique_ptr<ReferenceServer> redis = {};
  TestStore own{UnixTime{1}};
  std::uint64_t large_writes = 0;
};

TEST_P(RedisComparison, FindsNoDifferenceInRandomCommands) {
  const auto [group, protocol] = GetParam();
  follow_clock();
  const std::uint64_t seed = from_environment("COMPARED_SEED", 1);
  RandomCommands random{2 * seed + std::to_underlying(protocol), own.now};
  std::map<std::string_view, int> differences;
  const std::uint64_t commands = group == Group::hyperloglog ? 1500 : 4000;  // it has only three
  for (std::uint64_t left = from_environment("COMPARED_COMMANDS", commands); left > 0; --left) {
    if (left % 1000 == 0) own.reload();
    const Words words = left % 200 == 100 ? random.filling(group) : random.next(group);
    if (words.empty() || !is_comparable(row_of(words), words)) continue;
    const std::string difference = compare(words);
    if (difference.empty()) continue;
    if (++differences[row_of(words).name] <= 2)
      ADD_FAILURE() << "after " << line_of(words) << "\n  " << difference;
    delete_on_both({"flushall"});
  }
}

INSTANTIATE_TEST_SUITE_P(
    Groups, RedisComparison,
    ::testing::Combine(::testing::Values(Group::generic, Group::string, Group::list, Group::set,
                                         Group::sorted_set, Group::hash, Group::stream,
                                         Group::bitmap, Group::hyperloglog, Group::geo),
                       ::testing::Values(Protocol::resp2, Protocol::resp3)),
    [](const auto& test) {
      const Words names = words_of("keys strings lists sets zsets hashes streams bits hll geo");
      return names[std::to_underlying(std::get<Group>(test.param))] +
             std::to_string(std::to_underlying(std::get<Protocol>(test.param)));
    });

}  // namespace
}  // namespace proa::kv
