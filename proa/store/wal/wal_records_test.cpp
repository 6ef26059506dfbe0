#include "proa/store/wal/wal_records.hpp"

#include <gtest/gtest.h>

#include "proa/base/checksum.hpp"
#include "proa/base/random.hpp"

namespace proa::store {
namespace {

std::vector<BatchRecord> batches_of(const SegmentRecords& records) {
  std::vector<BatchRecord> batches;
  EXPECT_TRUE(records.for_each([&](const BatchRecord& batch, const EntriesSummary& /*entries*/) {
    batches.push_back(batch);
    return Result<void>{};
  }));
  return batches;
}

/// Of a segment of 64 MiB with one entry in each batch. The term changes, and so do the members.
Footer full_footer() {
  Footer footer{.last_batch = 16'382, .last_chain = 7};
  for (std::uint64_t index = 1; index <= footer.last_batch; ++index) {
    EntriesSummary entries{.entries = {{index}, {index}},
                           .term_starts = {{.term = {1 + index / 5000}, .index = {index}}}};
    if (index % 7000 == 0) {
      entries.configurations.push_back(
          {.configuration = {.servers = {{.id = {"a"}, .address = {"a:1"}}}}, .index = {index}});
    }
    footer.records.add({.offset = (index + 1) * 4096,
                        .first_index = {index},
                        .count = 1,
                        .commit_hint = {index - 1}},
                       entries);
  }
  return footer;
}

TEST(SegmentRecords, KeepNumbersOfEverySizeThatRiseOrFall) {
  Random random{1};
  const auto number = [&] {
    const std::uint64_t bits = random.next();
    return bits >> (random.next() % 64);
  };
  std::vector<BatchRecord> batches;
  SegmentRecords records;
  for (int i = 0; i < 10'000; ++i) {
    batches.push_back({.kind = i % 3 == 0 ? BatchKind::suffix_truncation : BatchKind::entries,
                       .offset = number(),
                       .first_index = {1 + number() / 2},
                       .count = number() / 2,
                       .commit_hint = {number()}});
    records.add(batches.back(), {});
  }
  EXPECT_TRUE(batches_of(records) == batches);
  EXPECT_TRUE(batches_of(SegmentRecords::decode(records.encode()).value_or(SegmentRecords{})) ==
              batches);
}

// Size and checksum are those that commit 7d7e697 gives.
TEST(SegmentRecords, GiveTheFooterOfFormat1) {
  const std::vector<std::byte> bytes = encode(full_footer(), {.sequence = 3, .salt = 5});
  EXPECT_EQ(bytes.size(), 589'996U);
  EXPECT_EQ(crc64(bytes), 16815919836974529316U);
}

TEST(SegmentRecords, AreEncodedInABufferThatNeedNotGrow) {
  const std::vector<std::byte> bytes = encode(full_footer(), {});
  EXPECT_EQ(bytes.capacity(), bytes.size());
}

}  // namespace
}  // namespace proa::store
