#include <gtest/gtest.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "kv/commands/test_support.hpp"
#include "kv/rdb/test_support.hpp"
#include "tests/kv/reference_server.hpp"

// Goal: DUMP and RESTORE move every type and encoding between Proa and Redis or Valkey.
// Method: make a value there, move it to Proa and back, and read it in all three places.

namespace proa::kv {
namespace {

/// Integers of every width, and strings at the limits of the forms of their lengths.
Words exchanged_texts(std::size_t bytes_max) {
  Words texts = words_of(
      "0 127 128 -1 4095 -4096 4096 32767 -32769 8388607 8388608 -2147483648 2147483648 "
      "-9223372036854775808 9223372036854775808 007 1.5 \xF5");
  for (const std::size_t bytes : {0U, 63U, 64U, 125U, 126U, 4095U, 4096U, 16378U, 16379U, 70000U}) {
    if (bytes <= bytes_max) texts.emplace_back(bytes, 'x');
  }
  return texts;
}

Words counted_texts(int count, const std::string& prefix) {
  Words texts;
  for (int i = 0; i < count; ++i)
    texts.push_back(prefix + std::to_string(std::int64_t{i} * i * i * i));
  return texts;
}

/// The command with each text `times` times.
Words with_texts(std::string_view command, const Words& texts, std::size_t times = 1) {
  Words words = words_of(command);
  for (const std::string& text : texts)
    words.insert(words.end(), times, text);
  return words;
}

std::string bulk_in(const std::string& resp) {
  const std::size_t start = resp.find('\n') + 1;
  return resp.substr(start, resp.size() - start - 2);
}

class DumpExchange : public testing::TestWithParam<std::string> {
 protected:
  void SetUp() override {
    const std::string program = GetParam() + "-server";
    if (!ReferenceServer::is_installed(program)) GTEST_SKIP() << program << " is not installed";
    server_.emplace(program);
    run({"CONFIG SET sanitize-dump-payload yes"});
  }

  bool is_redis() const { return GetParam() == "redis"; }
  std::string ask(const Words& words) { return shown(server_->ask(words)); }
  void run(const std::vector<std::string>& lines) {
    for (const std::string& line : lines)
      run_words(words_of(line));
  }
  void run_words(const Words& words) { ASSERT_FALSE(ask(words).starts_with('-')) << words.front(); }

  /// Moves the key k, which must have this type of RDB there, to Proa.
  void expect_import(int type, const std::vector<Words>& reads) {
    const std::string dump = bulk_in(server_->ask({"DUMP", "k"}));
    EXPECT_EQ(dump.front(), type);
    ASSERT_EQ(store_({"RESTORE", "k", "0", dump, "REPLACE"}), "OK");
    for (const Words& read : reads)
      EXPECT_EQ(store_(read), ask(read)) << read.front();
  }

  std::string export_key() {
    return ask({"RESTORE", "k", "0", bulk_in(store_.resp({"DUMP", "k"})), "REPLACE"});
  }

  /// Also moves it back, and deletes it.
  void expect_exchange(int type, const std::vector<Words>& reads) {
    expect_import(type, reads);
    ASSERT_EQ(export_key(), "OK");
    for (const Words& read : reads)
      EXPECT_EQ(ask(read), store_(read)) << read.front();
    run({"DEL k"});
  }

  /// All that XINFO tells but the number of nodes.
  std::string whole_stream() {
    std::string all = ask(words_of("XINFO STREAM k FULL COUNT 0"));
    const std::size_t nodes = all.find("'radix-tree-keys'");
    return all.erase(nodes, all.find("'last-generated-id'") - nodes);
  }

  void expect_stream_exchange() {
    const std::string before = whole_stream();
    expect_import(is_redis() ? 27 : 21, {words_of("XRANGE k - +"), words_of("XINFO GROUPS k")});
    ASSERT_EQ(export_key(), "OK");
    EXPECT_EQ(whole_stream(), before);
  }

  std::optional<ReferenceServer> server_;
  TestStore store_;
};

TEST_P(DumpExchange, MovesStrings) {
  for (const std::string& text : exchanged_texts(SIZE_MAX)) {
    run_words({"SET", "k", text});
    expect_exchange(0, {{"GET", "k"}});
  }
}

TEST_P(DumpExchange, MovesLists) {
  for (const Words& texts :
       {exchanged_texts(64), exchanged_texts(SIZE_MAX), counted_texts(3000, "")}) {
    run_words(with_texts("RPUSH k", texts));
    expect_exchange(18, {words_of("LRANGE k 0 -1")});
  }
}

TEST_P(DumpExchange, MovesSets) {
  for (const auto& [type, texts] : {std::pair{11, counted_texts(10, "")},
                                    {11, counted_texts(100, "")},
                                    {11, counted_texts(500, "")},
                                    {20, exchanged_texts(64)},
                                    {2, exchanged_texts(SIZE_MAX)},
                                    {2, counted_texts(1000, "m")}}) {
    run_words(with_texts("SADD k", texts));
    expect_exchange(type, {{"SCARD", "k"}, with_texts("SMISMEMBER k", texts)});
  }
}

TEST_P(DumpExchange, MovesSortedSets) {
  for (const auto& [type, count] : {std::pair{17, 100}, {5, 1000}}) {
    run_words(with_texts("ZADD k inf a -inf b 0.1 c -2.5e-300 d", counted_texts(count, ""), 2));
    expect_exchange(type, {words_of("ZRANGE k 0 -1"), words_of("ZMSCORE k a b c d 16")});
  }
}

TEST_P(DumpExchange, MovesHashesAlsoWithDeadlines) {
  for (const auto& [is_small, texts] : {std::pair{true, exchanged_texts(64)},
                                        {false, exchanged_texts(SIZE_MAX)},
                                        {false, counted_texts(1000, "")}}) {
    const std::vector reads = {words_of("HLEN k"), with_texts("HMGET k", texts),
                               words_of("HPEXPIRETIME k FIELDS 3 0 4096 none")};
    run_words(with_texts("HSET k", texts, 2));
    expect_exchange(is_small ? 16 : 4, reads);
    run_words(with_texts("HSET k", texts, 2));
    run({"HPEXPIREAT k 9000000000000 FIELDS 1 0", "HPEXPIREAT k 8000000000001 FIELDS 1 4096"});
    if (is_redis()) {
      expect_exchange(is_small ? 25 : 24, reads);
      continue;
    }
    expect_import(22, reads);
    EXPECT_TRUE(export_key().starts_with("-ERR")) << "Valkey lacks the form of Redis";
    run({"DEL k"});
  }
}

TEST_P(DumpExchange, MovesStreamsWithTheirGroups) {
  run({"XADD k MAXLEN 0 1-1 a b"});
  expect_stream_exchange();
  run({"DEL k", "XADD k 1-18446744073709551615 a b"});
  for (int i = 2; i < 250; ++i)
    run({"XADD k " + std::to_string(i) + "-1 " + (i % 7 == 0 ? "c 1 d 2" : "a b")});
  run_words(with_texts("XADD k 18446744073709551615-0", exchanged_texts(SIZE_MAX), 2));
  expect_stream_exchange();
  for (const std::string line :
       {"XDEL k 5-1 7-1", "XTRIM k MINID 3", "XGROUP CREATE k g 0", "XGROUP CREATE k h $",
        "XREADGROUP GROUP g one COUNT 5 STREAMS k >", "XREADGROUP GROUP g two COUNT 2 STREAMS k >",
        "XGROUP CREATECONSUMER k g idle", "XCLAIM k g two 0 4-1 RETRYCOUNT 9", "XDEL k 6-1"}) {
    run({line});
    expect_stream_exchange();
  }
}

TEST_P(DumpExchange, MovesProducersAndReleasedEntries) {
  if (!is_redis()) GTEST_SKIP() << "Valkey has neither";
  run({"XADD k 9000000000000-1 a b", "XCFGSET k IDMP-DURATION 500 IDMP-MAXSIZE 7",
       "XADD k IDMP p 1 * a b", "XADD k IDMP p 2 * a b", "XADD k IDMP q 1 * a b",
       "XADD k IDMP q 1 * a b"});
  expect_stream_exchange();
  run({"XGROUP CREATE k g 0", "XREADGROUP GROUP g c STREAMS k >",
       "XNACK k g FAIL IDS 1 9000000000000-2"});
  expect_stream_exchange();
  const Words again = words_of("XADD k IDMP p 2 * a b");
  EXPECT_EQ(store_(again), "'9000000000000-3'");
  EXPECT_EQ(ask(again), "'9000000000000-3'");
}

// The servers no longer write all of these encodings, but they read them.
TEST_P(DumpExchange, AgreesOnTheSamples) {
  for (const rdb::Sample& sample : rdb::kSamples) {
    if (sample.version > 11 && is_redis() == (sample.version == 80)) continue;
    EXPECT_EQ(ask({"RESTORE", "k", "0", sample.dump(), "REPLACE"}), "OK") << sample.hex;
    EXPECT_EQ(ask(words_of(sample.command)), sample.reply) << sample.hex;
  }
}

INSTANTIATE_TEST_SUITE_P(With, DumpExchange, testing::Values("redis", "valkey"),
                         [](const auto& test) { return test.param; });

}  // namespace
}  // namespace proa::kv
