#include "kv/data/dictionary.hpp"

#include <gtest/gtest.h>

#include <deque>
#include <map>
#include <set>
#include <string>

#include "kv/data/list.hpp"
#include "kv/data/set.hpp"
#include "proa/base/checksum.hpp"
#include "proa/base/detail/byte_order.hpp"
#include "proa/base/random.hpp"

namespace proa::kv {
namespace {

/// Numbers are decimal.
class QueuedPieces final : public PieceSink, public PieceSource {
 public:
  explicit QueuedPieces(std::deque<std::string> pieces = {}) : pieces_(std::move(pieces)) {}

  void add(std::string_view piece) override { pieces_.emplace_back(piece); }
  void add_number(std::uint64_t number) override { add(std::to_string(number)); }
  Result<std::string_view> next() override {
    if (next_ == pieces_.size()) return fail(Errc::corrupt, "no more pieces");
    return pieces_[next_++];
  }
  Result<std::uint64_t> next_number() override {
    PROA_TRY(const std::string_view digits, next());
    return std::stoul(std::string{digits});
  }

 private:
  std::deque<std::string> pieces_;
  std::size_t next_ = 0;
};

std::string names_in_order(const Dictionary& dictionary) {
  std::string names;
  for (Dictionary::Cursor entry = dictionary.at(0); entry; entry.next())
    names.append((*entry).name).append(" ");
  return names;
}

TEST(Dictionary, BehavesLikeAMapAndKeepsItsOrderThroughSaveAndLoad) {
  Random random{1};
  Dictionary dictionary{50};
  std::map<std::string, std::string> model;
  for (int step = 0; step < 4000; ++step) {
    const std::uint64_t number = random.below(400);
    const std::string name(number, 'n');
    const std::string value(random.below(100), static_cast<char>('a' + step % 26));
    ASSERT_EQ(dictionary.find(name).value_or("-"), model.contains(name) ? model[name] : "-");
    if (random.percent(30)) {
      ASSERT_EQ(dictionary.erase(name), model.erase(name) == 1);
    } else {
      ASSERT_EQ(dictionary.set(name, value), model.insert_or_assign(name, value).second);
    }
    if (step % 50 != 0) continue;
    QueuedPieces pieces;
    dictionary.save(pieces);
    const Dictionary loaded = Dictionary::load(pieces, 50).value();
    ASSERT_EQ(names_in_order(loaded), names_in_order(dictionary));
    ASSERT_EQ(loaded.is_listpack(), dictionary.is_listpack());
    dictionary = loaded;
  }
  EXPECT_EQ(dictionary.size(), model.size());
}

// SPOP takes members by rank, so stored logs depend on this order.
TEST(Dictionary, KeepsTheOrderOfInsertionUntilItIsLarge) {
  Dictionary dictionary{3};
  for (const std::string_view name : {"c", "a", "b", "c"})
    dictionary.set(name, "");
  EXPECT_EQ(names_in_order(dictionary), "c a b ");
  dictionary.set("d", "");
  dictionary.set("e", "");
  dictionary.erase("d");
  dictionary.erase("b");
  EXPECT_EQ(names_in_order(dictionary), "e c a ");
}

TEST(Dictionary, ScanVisitsEachLastingEntryOnceAlsoIfChecksumsAreEqual) {
  Dictionary dictionary{0};
  std::multiset<std::string> lasting;
  for (int i = 0; i < 200; ++i) {
    std::string name = "name" + std::to_string(i);
    // A text that ends with its own checksum has a fixed one.
    if (i % 10 == 0) name += text_of(little_endian(crc32c(view_of(name))));
    dictionary.set(name, "lasting");
    lasting.insert(name);
  }
  std::multiset<std::string> visited;
  std::uint64_t cursor = 0;
  do {
    const Dictionary::Page page = dictionary.scan(cursor, 3);
    for (std::uint64_t rank = page.first; rank < page.first + page.count; ++rank) {
      if (dictionary[rank].value == "lasting") visited.emplace(dictionary[rank].name);
    }
    cursor = page.next_cursor;
    dictionary.set(std::to_string(cursor), "");
  } while (cursor != 0);
  EXPECT_EQ(visited, lasting);
  EXPECT_EQ(dictionary.scan(UINT64_MAX, 3).count, 0U);
}

TEST(SetPieces, AreRefusedIfNoSetHasThem) {
  const std::deque<std::deque<std::string>> damaged = {
      {"3", "abc"},                            // no such width
      {"2", ""},                               // empty
      {"2", "abc"},                            // half an integer
      {"2", "bbaa"},                           // descending
      {"0", "3", "1", "a", ""},                // no such form
      {"0", "0", "0"},                         // empty
      {"0", "0", "129"},                       // too many for its form
      {"0", "0", "2", "a", "", "a", ""},       // twice
      {"0", "2", "2", "a", "", "c", ""},       // wrong order
      {"0", "0", "1", "a", "value"},           // not a set
      {"0", "2", "99999999999999", "a", ""}};  // cut off
  for (const auto& pieces : damaged) {
    QueuedPieces source{pieces};
    const Result<Set> set = Set::load(source);
    EXPECT_TRUE(!set && set.error().code == Errc::corrupt) << testing::PrintToString(pieces);
  }
}

TEST(ListPieces, AreRefusedIfEmptyOrCutOff) {
  QueuedPieces empty{{"0"}};
  EXPECT_FALSE(List::load(empty));
  QueuedPieces cut_off{{"3", "a", "b"}};
  EXPECT_FALSE(List::load(cut_off));
}

}  // namespace
}  // namespace proa::kv
