#include "proa/core/test_support.hpp"

namespace proa::core::test {
namespace {

TEST(FullLog, IsCompactedBehindTheSnapshotOfAnEarlierRun) {
  const ConfigurationAt members{voters({a, b, c}), {1}};
  Options options = options_for({});
  options.trailing_logs = 3;
  StoredState stored{.hard_state = {.term = {1}},
                     .log = {.log = entries_of({1, 1, 1, 1, 1, 1}, {1}, {members})}};
  const auto compacted = [&](LogIndex too_old) {
    Consensus server{t0, options, stored};
    server.step(t0, LogFilled{too_old});
    return server.take_effects().compact;
  };
  EXPECT_EQ(compacted({6}), std::nullopt) << "no snapshot has these entries";
  stored.snapshot = SnapshotMeta{.last = {{1}, {5}}, .configuration = members};
  EXPECT_EQ(compacted({}), LogIndex{3});
  EXPECT_EQ(compacted({6}), LogIndex{5});
}

}  // namespace
}  // namespace proa::core::test
