#include "kv/keys/table.hpp"

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>
#include <vector>

#include "kv/level1/table_reader.hpp"
#include "kv/level1/test_support.hpp"
#include "proa/base/random.hpp"

namespace proa::kv {
namespace {

using Contents = std::map<std::string, std::string>;

Contents contents_of(const TableImage& image) {
  Contents contents;
  for (const auto& shard : image.shards()) {
    for (const Shard::Slot& slot : shard->slots) {
      for (const Record::Owner& record : slot.bucket->records())
        contents.emplace(record->key().text, text_of(record->item.value));
    }
  }
  return contents;
}

void put(Table& table, std::string_view key, std::string_view value) {
  table.put(view_of(key), {.value = SharedBytes::copy_of(value)});
}

/// They fill many buckets of the shard.
std::vector<std::string> keys_of_one_shard(std::size_t count, std::size_t shard = 0) {
  std::vector<std::string> keys;
  for (int number = 0; keys.size() < count; ++number) {
    std::string key = std::to_string(number);
    if (KeyView{view_of(key)}.hash % kShards == shard) keys.push_back(std::move(key));
  }
  return keys;
}

/// Many have one hash, and others lie before and after them in their shard.
std::vector<std::string> keys_around_one_hash() {
  const std::size_t shard = Table::shard_of(KeyView{view_of(with_common_hash(""))});
  std::vector<std::string> keys = keys_of_one_shard(300, shard);
  for (int number = 0; number < 150; ++number)
    keys.push_back(with_common_hash(std::to_string(number)));
  return keys;
}

TEST(Table, AnImageDoesNotChangeWithTheTable) {
  Table table;
  put(table, "a", "1");
  put(table, "b", "2");
  const auto image = table.image();
  put(table, "a", "changed");
  put(table, "c", "new");
  EXPECT_TRUE(table.erase(view_of("b")));

  EXPECT_EQ(contents_of(*image), (Contents{{"a", "1"}, {"b", "2"}}));
  EXPECT_EQ(image->size(), 2U);
  EXPECT_EQ(contents_of(*table.image()), (Contents{{"a", "changed"}, {"c", "new"}}));
}

TEST(Table, TwoOpenImagesDoNotChange) {
  Table table;
  put(table, "a", "1");
  const auto first = table.image();
  put(table, "a", "2");
  const auto second = table.image();
  put(table, "a", "3");
  EXPECT_EQ(contents_of(*first), (Contents{{"a", "1"}}));
  EXPECT_EQ(contents_of(*second), (Contents{{"a", "2"}}));
}

TEST(Table, AnOlderImageStaysValidAfterANewerOneIsClosed) {
  Table table;
  put(table, "a", "1");
  const auto first = table.image();
  table.image().reset();
  put(table, "a", "2");
  put(table, "a", "3");
  EXPECT_EQ(contents_of(*first), (Contents{{"a", "1"}}));
}

TEST(Table, CopiesNothingWithoutAnOpenImage) {
  Table table;
  put(table, "a", "1");
  table.image().reset();
  const Item* const before = table.find(view_of("a")).item;
  put(table, "a", "2");
  EXPECT_EQ(table.find(view_of("a")).item, before);
}

TEST(Table, ErasesDueKeysFromTheEarliestDeadlineOn) {
  Table table;
  for (int key = 1; key <= 5; ++key) {
    const std::string name = std::to_string(key);
    table.put(view_of(name), {.value = SharedBytes::copy_of("v")}, UnixTime{100 - key});
  }
  put(table, "stays", "v");
  EXPECT_EQ(table.next_deadline(), UnixTime{95});
  table.erase_due(UnixTime{94}, 10);
  EXPECT_EQ(table.size(), 6U);
  table.erase_due(UnixTime{98}, 2);
  EXPECT_EQ(contents_of(*table.image()),
            (Contents{{"1", "v"}, {"2", "v"}, {"3", "v"}, {"stays", "v"}}));
  table.erase_due(UnixTime{98}, 10);
  EXPECT_EQ(contents_of(*table.image()), (Contents{{"1", "v"}, {"stays", "v"}}));
  EXPECT_EQ(table.next_deadline(), UnixTime{99});
  put(table, "1", "without a deadline");
  EXPECT_EQ(table.next_deadline(), UnixTime{});
}

TEST(Table, CountsTheMemoryOfEachChange) {
  Table table;
  put(table, "a", "1");
  const std::uint64_t before = table.bytes();
  table.put(view_of("a"), {.value = SharedBytes::copy_of(std::string(1000, 'v'))}, UnixTime{5});
  EXPECT_GT(table.bytes(), before + 1000);
  put(table, "a", "2");
  EXPECT_EQ(table.bytes(), before);
  table.erase(view_of("a"));
  EXPECT_EQ(table.bytes(), 0U);
}

TEST(Table, CopiesOnlyTheNeighboursOfAKeyThatChanges) {
  const std::vector<std::string> keys = keys_of_one_shard(500);
  Table table;
  std::map<std::string, const Item*> before;
  for (const std::string& key : keys) {
    put(table, key, "1");
    before[key] = table.find(view_of(key)).item;
  }
  const auto image = table.image();
  put(table, keys[0], "2");
  const auto copied = std::ranges::count_if(
      keys, [&](const std::string& key) { return before[key] != table.find(view_of(key)).item; });
  EXPECT_GE(copied, 1);
  EXPECT_LE(copied, Bucket::kKeysMax);
}

TEST(Table, NeedsFewBucketsAfterMostKeysAreErased) {
  const std::vector<std::string> keys = keys_of_one_shard(1000);
  Table table;
  for (const std::string& key : keys)
    put(table, key, "v");
  for (const std::string& key : std::span{keys}.subspan(50))
    ASSERT_TRUE(table.erase(view_of(key)));
  EXPECT_LE(table.shards()[0]->slots.size(), 6U);
}

TEST(Table, FreesClearedKeysInSmallSteps) {
  const SharedBytes value = SharedBytes::copy_of("v");
  Table table;
  for (const std::string& key : keys_of_one_shard(500))
    table.put(view_of(key), {.value = value}, UnixTime{9});
  const auto left = [&] { return value.owner().use_count() - 1; };
  const auto all = left();
  table.clear();
  EXPECT_EQ(left(), all);
  table.free_cleared(64);
  EXPECT_GE(all - left(), 64);
  EXPECT_LE(all - left(), 64 + Bucket::kKeysMax);
  put(table, "takes their memory", std::string(100'000, 'v'));
  EXPECT_EQ(all - left(), 500);
  EXPECT_EQ(table.next_deadline(), UnixTime{});
}

TEST(Table, FreesFewLargeValuesInOneStep) {
  const SharedBytes value = SharedBytes::copy_of(std::string(1 << 20, 'v'));
  Table table;
  for (int key = 0; key < 100; ++key)
    table.put(view_of(std::to_string(key)), {.value = value});
  const auto before = value.owner().use_count();
  table.clear();
  table.free_cleared(1024);
  EXPECT_EQ(before - value.owner().use_count(), 4);
}

TEST(Table, ALoadedKeyExpiresAtItsLastDeadline) {
  Table table;
  table.load(view_of("a"), {}, UnixTime{5});
  table.load(view_of("b"), {}, UnixTime{7});
  table.load(view_of("a"), {}, UnixTime{9});
  table.end_load();
  EXPECT_EQ(table.expiring(), 2U);
  table.erase_due(UnixTime{8}, 10);
  EXPECT_EQ(table.size(), 1U);
  EXPECT_EQ(table.next_deadline(), UnixTime{9});
}

// Buckets split, merge and vanish while images are open.
TEST(Table, AndItsImagesEqualAMapAfterRandomChanges) {
  const std::vector<std::string> keys = keys_around_one_hash();
  Random random{1};
  Table table;
  std::map<std::string, std::int64_t> deadlines;  // 0: none
  const auto expected = [&] {
    Contents contents;
    for (const auto& [key, deadline] : deadlines)
      contents.emplace(key, std::to_string(deadline));
    return contents;
  };
  std::array<std::pair<std::unique_ptr<TableImage>, Contents>, 2> images;
  for (std::int64_t now = 1; now < 30'000; ++now) {
    const std::string& key = keys[random.below(keys.size())];
    const auto known = deadlines.find(key);
    const Table::Found found = table.find(view_of(key));
    ASSERT_EQ(found.item != nullptr, known != deadlines.end());
    ASSERT_EQ(found.deadline, UnixTime{known == deadlines.end() ? 0 : known->second});
    if (now / 2000 % 2 == 0 && random.below(8) > 0) {
      deadlines[key] = random.below(2) == 0 ? 0 : now + static_cast<int>(random.below(500));
      table.put(view_of(key), {.value = SharedBytes::copy_of(std::to_string(deadlines[key]))},
                UnixTime{deadlines[key]});
    } else {
      ASSERT_EQ(table.erase(view_of(key)), deadlines.erase(key) == 1);
    }
    table.erase_due(UnixTime{now}, keys.size());
    std::erase_if(deadlines, [&](const auto& at) { return at.second != 0 && at.second <= now; });
    ASSERT_EQ(table.size(), deadlines.size());
    if (random.below(100) > 0) continue;
    auto& [image, contents] = images.at(random.below(images.size()));
    ASSERT_TRUE(image == nullptr || contents_of(*image) == contents);
    image = random.below(2) == 0 ? nullptr : table.image();
    contents = expected();
  }
}

// A transaction may have RANDOMKEY, and each server has its own buckets after a restore.
TEST(Table, RepliesDoNotDependOnTheOrderOfInsertion) {
  std::vector<std::string> keys = keys_around_one_hash();
  std::array<Table, 2> tables;
  for (Table& table : tables) {
    for (const std::string& key : keys)
      put(table, key, "v");
    std::ranges::reverse(keys);
  }
  const auto answer = [&](const Query& query, std::uint64_t seed) {
    StepReply reply = TableReader{tables[0], {}, {}, seed}.answer(query);
    EXPECT_TRUE(reply == TableReader(tables[1], {}, {}, seed).answer(query));
    return reply;
  };
  std::set<std::string> drawn;
  for (std::uint64_t seed = 0; seed < 8000; ++seed)
    drawn.emplace(text_of(std::get<SharedBytes>(answer({.kind = QueryKind::random_key}, seed))));
  EXPECT_EQ(drawn.size(), keys.size());
  std::size_t scanned = 0;
  std::int64_t cursor = 0;
  do {
    const auto page = std::get<Parts>(answer({.kind = QueryKind::scan, .numbers = {cursor, 7}}, 0));
    cursor = std::stoll(std::string{text_of(std::get<SharedBytes>(page.all[1]))});
    scanned += page.all.size() - 3;
  } while (cursor != 0);
  EXPECT_EQ(scanned, keys.size());
}

}  // namespace
}  // namespace proa::kv
