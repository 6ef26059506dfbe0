#include "server/replica/store_answers.hpp"

#include <gtest/gtest.h>

#include "kv/level1/test_support.hpp"

namespace proa::server {
namespace {

/// Each query costs 360,000 steps of work.
struct StoreAnswers : ::testing::Test {
  void SetUp() override {
    const std::string text(599, 'x');
    kv::apply(store, kv::SetCommand{.key = view_of("k"), .value = view_of(text)});
  }
  Answers some(const kv::Query& query, std::size_t count, std::size_t copied_bytes = 0) const {
    std::vector<Read> batch(count);
    for (Read& read : batch)
      read = {.query = query, .give_back = [](const std::vector<Read>&) {}};
    return store.read(
        [&](kv::Store::Reader reader) { return answer_some(reader, batch, {}, copied_bytes); });
  }
  bool answers_all(const std::vector<kv::Query>& queries) const {
    return store.read(
        [&](kv::Store::Reader reader) { return answer_all(reader, queries, {}).has_value(); });
  }

  kv::Store store;
  const SharedBytes key = SharedBytes::copy_of("k");
  const kv::Query costly{.kind = kv::QueryKind::common_length, .keys = {key, key}};
  const kv::Query cheap{.kind = kv::QueryKind::length, .keys = {key}};
};

TEST_F(StoreAnswers, EndAfterTheWorkOfAStep) {
  const Answers answers = some(costly, 100);
  EXPECT_EQ(answers.replies, std::vector<kv::Reply>(3, std::int64_t{599}));
  EXPECT_EQ(answers.rest, Answers::Rest::next_step);
  EXPECT_EQ(some(cheap, 4096).replies.size(), 4096U);
  const kv::Query many{.kind = kv::QueryKind::exists, .keys = std::vector(10'000, key)};
  EXPECT_EQ(some(many, 100).replies.size(), 2U);
}

TEST_F(StoreAnswers, CountTheRepliesOfEarlierSteps) {
  const Answers answers = some(cheap, 100, (std::size_t{1} << 20) - 1);
  EXPECT_EQ(answers.replies.size(), 1U);
  EXPECT_EQ(answers.rest, Answers::Rest::room);
}

TEST_F(StoreAnswers, AreLeftToAFollowerThatAsksForMoreThanAStep) {
  EXPECT_TRUE(answers_all({costly, cheap, costly}));
  EXPECT_FALSE(answers_all(std::vector(4, costly)));
}

TEST_F(StoreAnswers, AreLeftToAFollowerAlsoIfASingleQueryIsLong) {
  EXPECT_FALSE(answers_all({{.kind = kv::QueryKind::exists, .keys = std::vector(20'000, key)}}));

  const kv::Query keys{.kind = kv::QueryKind::matching, .pattern = SharedBytes::copy_of("none")};
  EXPECT_TRUE(answers_all({keys}));
  for (int number = 0; number < 20'000; ++number)
    kv::apply(store, kv::SetCommand{.key = view_of(std::to_string(number)), .value = key});
  EXPECT_FALSE(answers_all({keys}));
  store.read([&](kv::Store::Reader reader) {
    EXPECT_TRUE(reader.answer(keys, {}, 1000));
    EXPECT_EQ(reader.work(), 1000U);
  });
}

}  // namespace
}  // namespace proa::server
