// The simulator finds mistakes in snapshots that share the state, and blames no discarded snapshot.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "proa/port/read_all.hpp"
#include "proa/testing/cluster.hpp"

namespace proa::testing {
namespace {

using ::testing::HasSubstr;

enum class Quirk : std::uint8_t {
  none,
  rare_command_does_not_copy,
  configuration_does_not_copy,
  restore_does_not_copy,
  restore_keeps_the_cache,
  restore_keeps_the_index,
  cancels_snapshots,
};

/// A sum that its snapshots share until it changes.
template <Quirk quirk>
struct SharedSum : Fsm {
  struct View : Snapshot {
    Result<void> write_to(SnapshotSink& sink) override {
      return cancels ? sink.cancel() : sink.write(bytes_of(*sum));
    }
    bool is_copy() const override { return true; }
    std::shared_ptr<const std::int64_t> sum = {};
    bool cancels = false;
  };

  void set(std::int64_t value, bool copies) {
    if (copies) sum = std::make_shared<std::int64_t>();
    *sum = value;
  }
  void apply(std::span<const Committed> batch, Responses&) override {
    for (const Committed& entry : batch) {
      const std::int64_t number = as_int64(entry.command).value_or(0);
      set(*sum + number, quirk != Quirk::rare_command_does_not_copy || number != 100);
      index = entry.index;
    }
    cache = nullptr;
  }
  void configuration_committed(LogIndex, const Configuration&) override {
    set(*sum + 1, quirk != Quirk::configuration_does_not_copy);
    cache = nullptr;
  }
  Result<std::unique_ptr<Snapshot>> snapshot() override {
    if (cache == nullptr) cache = sum;
    auto view = std::make_unique<View>();
    view->sum = cache;
    view->cancels = quirk == Quirk::cancels_snapshots && *sum % 3 == 0;
    return view;
  }
  using Fsm::restore;
  Result<void> restore(ByteSource& source) override {
    PROA_TRY(const auto bytes, read_all(source, sizeof *sum));
    if (!as_int64(bytes)) return fail(Errc::corrupt, "no sum");
    set(*as_int64(bytes), quirk != Quirk::restore_does_not_copy);
    if (quirk != Quirk::restore_keeps_the_cache) cache = nullptr;
    return {};
  }
  LogIndex durable_index() const override {
    return quirk == Quirk::restore_keeps_the_index ? index : LogIndex{};
  }

  std::shared_ptr<std::int64_t> sum = std::make_shared<std::int64_t>();
  std::shared_ptr<const std::int64_t> cache = {};
  LogIndex index = {};
};

template <Quirk quirk>
std::string found() {
  struct Sums : Workload {
    std::shared_ptr<Fsm> make_fsm() override { return std::make_shared<SharedSum<quirk>>(); }
    SharedBytes next_command(Choices& random) override {
      return bytes_of(static_cast<std::int64_t>(1 + random.below(100)));
    }
    std::optional<std::string> state_of(const Fsm& fsm) override {
      return std::to_string(*static_cast<const SharedSum<quirk>&>(fsm).sum);
    }
  };
  const Exploration explored = explore<Sums>({}, {.count = 30});
  return explored.finding ? explored.finding->what : "";
}

TEST(SharedSnapshots, WithoutMistakesPass) { EXPECT_EQ(found<Quirk::none>(), ""); }

TEST(SharedSnapshots, ThatAreCancelledAreNotCompared) {
  EXPECT_EQ(found<Quirk::cancels_snapshots>(), "");
}

TEST(SharedSnapshots, ThatACallChangesAreFoundWithItsName) {
  EXPECT_THAT(found<Quirk::rare_command_does_not_copy>(), HasSubstr("Fsm::apply has changed"));
  EXPECT_THAT(found<Quirk::configuration_does_not_copy>(),
              HasSubstr("Fsm::configuration_committed has changed"));
  EXPECT_THAT(found<Quirk::restore_does_not_copy>(), HasSubstr("Fsm::restore has changed"));
}

TEST(SharedSnapshots, OfTheStateBeforeARestoreAreFound) {
  EXPECT_THAT(found<Quirk::restore_keeps_the_cache>(), HasSubstr("a new state machine"));
}

TEST(ADurableIndex, ThatARestoreDoesNotSetIsFound) {
  EXPECT_THAT(found<Quirk::restore_keeps_the_index>(), HasSubstr("restore must set it"));
}

}  // namespace
}  // namespace proa::testing
