#include "kv/keys/table.hpp"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "kv/test_entries.hpp"
#include "proa/base/random.hpp"

namespace proa::kv {
namespace {

using Contents = std::map<std::string, std::pair<std::string, UnixTime>>;
constexpr LogIndex kSomeEntry{1};

Contents contents_of(const Shards& shards) {
  Contents contents;
  shards.visit_from(0, [&](std::uint32_t, const Record& record) {
    return contents.try_emplace(std::string{record.name()}, record.text(), record.deadline())
        .second;
  });
  return contents;
}

/// They fill many buckets of one shard. A third of them have one hash.
std::vector<std::string> keys_around_one_hash() {
  const std::size_t shard = KeyView{with_common_hash("")}.hash % kShards;
  std::vector<std::string> keys;
  for (int number = 0; keys.size() < 300; ++number) {
    std::string key = std::to_string(number);
    if (KeyView{key}.hash % kShards == shard) keys.push_back(std::move(key));
  }
  for (int number = 0; number < 150; ++number)
    keys.push_back(with_common_hash(std::to_string(number)));
  return keys;
}

TEST(Table, OverwritesAStringInPlaceUnlessAnImageHasIt) {
  Table table;
  const KeyView key{"key:0000000001"};
  const Record* const first = &table.put(key, "0123456789abcdef", kSomeEntry);
  EXPECT_LE(table.bytes(), 70U);
  EXPECT_EQ(&table.put(key, "fedcba9876543210", kSomeEntry), first);
  const TableImage image = table.image();
  EXPECT_NE(&table.put(key, "0123456789abcdef", kSomeEntry), first);
  EXPECT_EQ(first->text(), "fedcba9876543210");
}

TEST(Table, NeedsFewBucketsAfterMostKeysAreErased) {
  const std::vector<std::string> keys = keys_around_one_hash();
  Table table;
  for (const std::string& key : keys)
    table.put(KeyView{key}, "v", kSomeEntry);
  for (const std::string& key : std::span{keys}.subspan(50))
    ASSERT_TRUE(table.erase(KeyView{key}));
  EXPECT_LE(table.shards().shard_of(KeyView{keys[0]}.hash)->slots().size(), 6U);
}

TEST(Table, FreesClearedKeysInSmallStepsAndForNewKeys) {
  const SharedBytes value = SharedBytes::copy_of(std::string(3000, 'v'));
  Table table;
  for (const std::string& key : keys_around_one_hash())
    table.put(KeyView{key}, Value{value}, kSomeEntry, UnixTime{9});
  table.tidy();
  const auto left = [&] { return value.owner().use_count() - 1; };
  const auto all = left();
  table.clear();
  EXPECT_EQ(left(), all);
  table.free_cleared(64);
  EXPECT_GE(all - left(), 50);
  EXPECT_LE(all - left(), 64 + Bucket::kKeysMax);
  table.put(KeyView{"takes their memory"}, std::string(100'000, 'v'), kSomeEntry);
  table.tidy();
  EXPECT_EQ(left(), 0);
  EXPECT_EQ(table.next_deadline(), UnixTime{});
}

/// Makes the same random change to both.
void change_key(const std::string& name, UnixTime deadline, Random& random, Table& table,
                Contents& model) {
  const KeyView key{name};
  const auto bytes = static_cast<std::size_t>(random.below(random.percent(10) ? 4000 : 40));
  const auto letter = static_cast<char>('a' + random.below(26));
  const auto known = model.find(name);
  if (known == model.end() || random.percent(40)) {
    model[name] = {std::string(bytes, letter), deadline};
    table.put(key, model[name].first, kSomeEntry, deadline);
  } else if (random.percent(50)) {
    known->second.second = deadline;
    table.set_deadline(key, kSomeEntry, deadline);
  } else {
    std::string& text = known->second.first;
    text.resize(std::max(text.size(), bytes + 1));
    text[bytes / 2] = table.edit_text(key, kSomeEntry, bytes + 1)[bytes / 2] = letter;
  }
}

// Buckets split, merge and vanish while images are open.
TEST(Table, AndItsImagesEqualAMapAfterRandomChanges) {
  const std::vector<std::string> keys = keys_around_one_hash();
  Random random{1};
  Table table;
  Contents model;
  std::array<std::pair<TableImage, Contents>, 2> images;
  for (std::int64_t now = 1; now < 20'000; ++now) {
    const std::string& key = keys[random.below(keys.size())];
    if (now / 2000 % 2 == 0 && random.below(8) > 0) {
      const auto later = now + static_cast<std::int64_t>(random.below(500));
      change_key(key, UnixTime{random.percent(50) ? 0 : later}, random, table, model);
    } else {
      ASSERT_EQ(table.erase(KeyView{key}), model.erase(key) == 1);
    }
    table.tidy();
    if (random.below(50) > 0) continue;
    const auto is_due = [&](const auto& one) {
      return one.second.second != UnixTime{} && one.second.second <= UnixTime{now};
    };
    ASSERT_EQ(table.erase_due(UnixTime{now}, keys.size()), std::erase_if(model, is_due));
    auto& [image, contents] = images.at(random.below(images.size()));
    ASSERT_TRUE(contents_of(image.shards) == contents);
    ASSERT_TRUE(contents_of(table.shards()) == model);
    image = random.percent(50) ? TableImage{} : table.image();
    contents = contents_of(image.shards);
  }
  for (const std::string& key : keys)
    table.erase(KeyView{key});
  EXPECT_EQ(table.bytes() + table.size() + table.expiring(), 0U);
}

// Each server has its own buckets after a restore.
TEST(Table, HasAnOrderThatDependsOnlyOnItsKeys) {
  std::vector<std::string> keys = keys_around_one_hash();
  std::array<Table, 2> tables;
  for (Table& table : tables) {
    for (const std::string& key : keys)
      table.put(KeyView{key}, "v", kSomeEntry, UnixTime{5});
    std::ranges::reverse(keys);
    EXPECT_EQ(table.erase_due(UnixTime{5}, 200), 200U);
  }
  for (std::uint64_t rank = 0; rank < tables[0].size(); ++rank)
    ASSERT_EQ(tables[0].shards().at(rank).name(), tables[1].shards().at(rank).name());
}

TEST(Usage, GrowsSlowlyAndFadesWhileIdle) {
  Random random{1};
  Usage usage;
  const UnixTime now{1'800'000'000'000};
  usage.count(now, random);
  EXPECT_EQ(usage.frequency(now), Usage::kFirstFrequency);
  for (int use = 0; use < 1000; ++use)
    usage.count(now, random);
  EXPECT_NEAR(usage.frequency(now), 19, 5);
  const UnixTime later{now.milliseconds + 180'000};
  EXPECT_EQ(usage.frequency(later), usage.frequency(now) - 3);
  EXPECT_EQ(usage.idle_seconds(later), 180);
  EXPECT_EQ(usage.idle_seconds({now.milliseconds - 2000}), 0);
}

}  // namespace
}  // namespace proa::kv
