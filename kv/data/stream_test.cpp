#include "kv/data/stream.hpp"

#include <gtest/gtest.h>

#include <array>
#include <map>
#include <string>
#include <vector>

#include "kv/data/stream_item.hpp"
#include "proa/base/random.hpp"

namespace proa::kv {
namespace {

using StreamModel = std::map<StreamId, std::vector<std::string>>;

StreamModel model_of(const Stream& stream) {
  StreamModel model;
  stream.for_each_backwards({}, [&](const StreamEntry& entry) {
    std::vector<std::string>& words = model[entry.id()];
    entry.for_each([&](std::string_view name, std::string_view value) {
      words.emplace_back(name);
      words.emplace_back(value);
    });
    return true;
  });
  return model;
}

struct StreamPieces final : PieceSink, PieceSource {
  std::vector<std::string> pieces = {};
  std::size_t taken = 0;

  explicit StreamPieces(const Stream& stream) { stream.save(*this); }
  void add(std::string_view piece) override { pieces.emplace_back(piece); }
  void add_number(std::uint64_t number) override { add(*StreamItem{}.number(number)); }
  Result<std::string_view> next() override {
    if (taken == pieces.size()) return fail(Errc::corrupt, "no more pieces");
    return std::string_view{pieces[taken++]};
  }
  Result<std::uint64_t> next_number() override {
    PROA_TRY(const std::string_view piece, next());
    return StreamItemReader{piece}.number();
  }
};

Stream stream_with_a_group() {
  Stream stream;
  StreamGroup group{.name = "g"};
  stream.groups.put(group);
  for (const std::string_view name : {"z", "a"}) {
    StreamConsumer consumer{.name = name, .seen = {900}};
    stream.groups.put(group, consumer);
    const StreamId id{consumer.number, 300};
    stream.append(id, std::array<std::string_view, 2>{"name", name});
    stream.groups.put(group, {.id = id, .consumer = consumer.number, .delivered = {900}});
    stream.producers.add({"p", name}, id);
  }
  return stream;
}

TEST(StreamItem, KeepsNumbersAndNamesInTheirOrder) {
  std::string previous;
  for (unsigned bit = 1; bit < 64; ++bit) {
    for (const std::uint64_t number : {std::uint64_t{1} << bit, (std::uint64_t{2} << bit) - 1}) {
      const std::string item{*StreamItem{}.number(number)};
      EXPECT_EQ(StreamItemReader{item}.number(), number);
      EXPECT_LT(std::exchange(previous, item), item);
    }
  }
  previous.clear();
  for (const std::string& name :
       {std::string{}, std::string(1, '\0'), std::string(200, '\0'), std::string{"a"}}) {
    const std::string item{*StreamItem{}.name(name).number(UINT64_MAX)};
    EXPECT_EQ(StreamItemReader{item}.name(), name);
    EXPECT_LT(std::exchange(previous, item), item);
  }
}

TEST(Stream, KeepsTheNamesOfEachEntryThroughDeletionsAndInCopies) {
  Random random{1};
  Garbage garbage;
  Stream stream;
  StreamModel model;
  std::vector<std::pair<Stream, StreamModel>> copies;
  for (std::uint64_t step = 1; step <= 6000; ++step) {
    const std::vector<std::string> words = {"n" + std::to_string((step + random.below(9)) / 50),
                                            std::to_string(random.below(UINT64_MAX))};
    stream.append({step / 3, step}, std::array<std::string_view, 2>{words[0], words[1]});
    model[{step / 3, step}] = words;
    for (std::uint64_t left = step % 500 == 0 ? 150 : random.below(2);
         left > 0 && stream.has_entries(); --left) {
      const StreamId id =
          stream.id_at(step % 500 == 0 ? stream.size() / 2 : random.below(stream.size()));
      EXPECT_TRUE(stream.erase(id));
      model.erase(id);
    }
    if (step % 700 != 0) continue;
    copies.emplace_back(stream, model);
    const std::uint64_t count = random.below(stream.size() + 1);
    stream.erase_first(count, garbage);
    model.erase(model.begin(), std::next(model.begin(), static_cast<std::ptrdiff_t>(count)));
  }
  for (const auto& [copy, expected] : copies) {
    EXPECT_EQ(model_of(copy), expected);
    StreamPieces saved{copy};
    EXPECT_EQ(model_of(Stream::load(saved).value()), expected);
  }
  while (stream.has_entries())
    stream.erase(stream.id_at(random.below(stream.size())));
  EXPECT_EQ(stream.bytes(), 0U);
}

TEST(Stream, StoresRepeatedNamesOnce) {
  constexpr std::uint64_t kEntries = 10000;
  Stream stream;
  for (std::uint64_t i = 0; i < kEntries; ++i) {
    stream.append({1'800'000'000'000 + i, 0},
                  std::array<std::string_view, 4>{"temperature", "21", "place", "kitchen"});
  }
  EXPECT_LT(stream.bytes(), 22 * kEntries);
}

TEST(Stream, SavesTheSamePiecesAfterALoadAndRefusesCutOnes) {
  const StreamPieces saved{stream_with_a_group()};
  StreamPieces whole = saved;
  EXPECT_EQ(StreamPieces{Stream::load(whole).value()}.pieces, saved.pieces);
  for (std::size_t at = 0; at < saved.pieces.size(); ++at) {
    if (saved.pieces[at].size() == 1) continue;
    StreamPieces cut = saved;
    cut.pieces[at].resize(1);
    EXPECT_FALSE(Stream::load(cut)) << at;
  }
}

TEST(Stream, MovesTheTimesOfItsGroupsBack) {
  Stream stream = stream_with_a_group();
  stream.move_times_back(200);
  const StreamGroup group = *stream.groups.find("g");
  EXPECT_EQ(stream.groups.find(group, "a")->seen, UnixTime{700});
  EXPECT_EQ(stream.groups.find(group, "a")->active, StreamConsumer::kNever);
  EXPECT_EQ(stream.groups.find(group, StreamId{2, 300})->delivered, UnixTime{700});
}

}  // namespace
}  // namespace proa::kv
