#include "proa/driver/apply/fsm_snapshot.hpp"

#include <gtest/gtest.h>

#include <new>
#include <ostream>
#include <string>
#include <utility>

namespace proa::driver {
namespace {

/// Notes each call, and fails the one that is named.
struct NotingSink final : SnapshotSink {
  Result<void> write(ByteView bytes) override { return note(std::string{text_of(bytes)}); }
  Result<void> close() override { return note("close"); }
  Result<void> cancel() override { return note("cancel"); }
  const std::string& id() const override { return name; }
  Result<void> note(const std::string& call) {
    calls += call + " ";
    if (call == throws) throw std::bad_alloc{};
    return call == fails ? Result<void>{fail(Errc::io_error, "no space")} : Result<void>{};
  }

  std::string name = "1-2-3";
  std::string fails;
  std::string throws;
  std::string calls;
};

/// Writes `ab` and `c`, then closes if asked, and cancels. It ignores every error.
struct CarelessState final : Fsm::Snapshot {
  Result<void> write_to(SnapshotSink& sink) override {
    (void)sink.write(view_of("ab"));
    (void)sink.write(view_of("c"));
    if (closes) (void)sink.close();
    (void)sink.cancel();
    return {};
  }
  bool closes = true;
};

// A state machine of hashicorp/raft closes the sink itself.
TEST(WriteSnapshot, PassesOnACloseAndIgnoresACancelAfterIt) {
  NotingSink sink;
  CarelessState state;
  const auto bytes = write_snapshot(state, sink);
  EXPECT_EQ(bytes.value(), 3U);
  EXPECT_EQ(sink.calls, "ab c close ");
}

TEST(WriteSnapshot, FailsAfterAnErrorThatTheStateMachineIgnores) {
  for (const auto& [fails, calls] :
       {std::pair{"ab", "ab cancel "}, {"close", "ab c close cancel "}}) {
    NotingSink sink;
    sink.fails = fails;
    CarelessState state;
    EXPECT_EQ(write_snapshot(state, sink).error().detail, "no space");
    EXPECT_EQ(sink.calls, calls);
  }
}

TEST(WriteSnapshot, FailsAfterAnExceptionThatAStreamCatches) {
  struct StreamedState final : Fsm::Snapshot, std::streambuf {
    Result<void> write_to(SnapshotSink& sink) override {
      to = &sink;
      std::ostream{this} << "ab" << "c" << std::flush;
      return {};
    }
    std::streamsize xsputn(const char* text, std::streamsize size) override {
      return to->write(view_of(std::string{text, text + size})) ? size : 0;
    }
    int sync() override { return to->close() ? 0 : -1; }
    SnapshotSink* to = nullptr;
  } state;
  for (const auto& [throws, calls] :
       {std::pair{"ab", "ab cancel "}, {"close", "ab c close cancel "}}) {
    NotingSink sink;
    sink.throws = throws;
    EXPECT_FALSE(write_snapshot(state, sink));
    EXPECT_EQ(sink.calls, calls);
  }
}

TEST(WriteSnapshot, EndsASmallSnapshotThatMayNotGoOn) {
  struct Pages final : Fsm::Snapshot {
    Result<void> write_to(SnapshotSink& sink) override {
      const std::string page(4096, 'x');
      PROA_TRY(sink.write(view_of(page)));
      return sink.write(view_of(page));
    }
  } state;
  NotingSink sink;
  const auto stop = []() -> Result<void> { return fail(Errc::shutdown, "it stops"); };
  EXPECT_EQ(write_snapshot(state, sink, stop).error().code, Errc::shutdown);
}

TEST(WriteSnapshot, FailsIfTheStateMachineCancels) {
  NotingSink sink;
  CarelessState state;
  state.closes = false;
  EXPECT_EQ(write_snapshot(state, sink).error().detail,
            "the state machine cancelled snapshot 1-2-3");
  EXPECT_EQ(sink.calls, "ab c cancel ");
}

}  // namespace
}  // namespace proa::driver
