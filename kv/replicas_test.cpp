#include <gtest/gtest.h>

#include <array>
#include <string>
#include <vector>

#include "kv/level1/test_support.hpp"
#include "proa/base/random.hpp"

// Goal: servers that apply the same entries have the same state, also when one of them began with a
// snapshot. Method: random commands with leaders' clocks that jump, over few keys, and the
// snapshots as the state.

namespace proa::kv {
namespace {

constexpr std::array<std::string_view, 6> kKeys = {"a", "b", "c",
                                                   "d", "",  "a longer key than others"};
constexpr std::array<std::string_view, 3> kValues = {"1", "12", "text"};

class Log {
 public:
  explicit Log(std::uint64_t seed) : random_(seed) {}

  void run_next(const std::vector<Store*>& replicas) {
    if (random_.below(4) == 0) clock_ += static_cast<std::int64_t>(random_.below(9)) - 3;
    if (random_.below(8) == 0) {
      watched_ = key();
      version_ = std::get<std::int64_t>(
          ask(*replicas.front(), QueryKind::modified, {std::string{text_of(watched_)}}));
    }
    const Command command = any_command();
    ++index_;
    const Reply reply = apply(*replicas.front(), command, LogIndex{index_}, appended_at());
    for (Store* const replica : replicas) {
      if (replica != replicas.front()) {
        ASSERT_EQ(apply(*replica, command, LogIndex{index_}, appended_at()), reply);
      }
    }
  }

 private:
  WallTime appended_at() const { return {.unix_seconds = clock_}; }
  ByteView key() { return view_of(kKeys[random_.below(kKeys.size())]); }
  ByteView value() { return view_of(kValues[random_.below(kValues.size())]); }
  Expiry expiry() {
    const auto kind = static_cast<ExpiryKind>(random_.below(4));
    const auto seconds = static_cast<std::int64_t>(random_.below(9));
    return {.kind = kind,
            .milliseconds = (kind == ExpiryKind::at ? clock_ + seconds : seconds) * 1000};
  }
  Step any_step() {
    switch (random_.below(7)) {
      case 0:
        return DeleteCommand{.keys = {key(), key()}};
      case 1:
        return AddCommand{.key = key(), .by = 1};
      case 2:
        return AppendCommand{.key = key(), .value = value()};
      case 3:
        return SetManyCommand{.pairs = {{key(), value()}, {key(), value()}}};
      case 4:
        return SetDeadlineCommand{.key = key(), .expiry = expiry()};
      case 5:
        return QueryStep{.kind = QueryKind::milliseconds_left, .keys = {key()}};
      default:
        return SetCommand{.key = key(),
                          .value = value(),
                          .when = static_cast<SetWhen>(random_.below(3)),
                          .expiry = expiry()};
    }
  }
  Command any_command() {
    if (random_.below(10) == 0) return ExpireCommand{};
    TransactionCommand command{.steps = {any_step(), any_step()}};
    if (random_.below(4) == 0) command.watched = {{.key = watched_, .version = version_}};
    return command;
  }

  Random random_;
  std::int64_t clock_ = 1000;
  std::uint64_t index_ = 0;
  ByteView watched_ = view_of("a");
  std::int64_t version_ = 0;
};

TEST(Replicas, HaveTheSameSnapshotsAlsoAfterARestore) {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    SCOPED_TRACE(seed);
    Log log{seed};
    Store first;
    Store second;
    for (int entry = 0; entry < 60; ++entry)
      log.run_next({&first, &second});
    const std::string half_way = snapshot_of(first);
    ASSERT_EQ(snapshot_of(second), half_way);

    Store restored;
    StringSource source{half_way};
    ASSERT_TRUE(restored.restore(source));
    ASSERT_EQ(restored.bytes(), first.bytes());
    ASSERT_EQ(restored.next_deadline(), first.next_deadline());
    for (int entry = 0; entry < 60; ++entry)
      log.run_next({&first, &second, &restored});
    ASSERT_EQ(snapshot_of(second), snapshot_of(first));
    ASSERT_EQ(snapshot_of(restored), snapshot_of(first));
  }
}

// So servers that know only version 1 can read it.
TEST(Replicas, WriteSnapshotsOfVersion1UntilAKeyMayExpire) {
  const auto version_of = [](Store& store) { return snapshot_of(store).at(8); };
  Store store;
  const ByteView key = view_of("k");
  apply(store, SetCommand{.key = key, .value = key}, LogIndex{1}, {.unix_seconds = 5});
  EXPECT_EQ(version_of(store), 1);
  apply(store, SetDeadlineCommand{.key = key}, LogIndex{2}, {.unix_seconds = 6});
  EXPECT_EQ(version_of(store), 2);

  Store restored;
  const std::string snapshot = snapshot_of(store);
  StringSource source{snapshot};
  ASSERT_TRUE(restored.restore(source));
  EXPECT_EQ(version_of(restored), 2);
}

}  // namespace
}  // namespace proa::kv
