#include "proa/driver/fsm_snapshot.hpp"

#include <string>
#include <utility>

namespace proa::driver {
namespace {

constexpr std::uint64_t kBytesPerCheck = std::uint64_t{1} << 20;

/// What write_to gets. It keeps the first error.
class WatchedSink final : public SnapshotSink {
 public:
  WatchedSink(SnapshotSink& inner, Fn<void()> after_first_write, Fn<Result<void>()> may_go_on)
      : inner_(inner),
        after_first_write_(std::move(after_first_write)),
        may_go_on_(std::move(may_go_on)) {}

  Result<void> write(ByteView bytes) override {
    if (result_ && may_go_on_ && check_at_ <= bytes_) {
      check_at_ = bytes_ + kBytesPerCheck;
      result_ = may_go_on_();
    }
    bytes_ += bytes.size();
    if (result_) result_ = inner_.write(bytes);
    if (Fn<void()> call = std::exchange(after_first_write_, {})) call();
    return result_;
  }
  Result<void> close() override {
    is_closed_ = true;
    if (result_) result_ = inner_.close();
    return result_;
  }
  Result<void> cancel() override {
    if (result_ && !is_closed_)
      result_ = fail(Errc::io_error, "the state machine cancelled snapshot " + id());
    return {};
  }
  const std::string& id() const override { return inner_.id(); }
  const Result<void>& result() const { return result_; }
  std::uint64_t bytes() const { return bytes_; }

 private:
  SnapshotSink& inner_;
  Fn<void()> after_first_write_;
  Fn<Result<void>()> may_go_on_;
  Result<void> result_;
  std::uint64_t bytes_ = 0;
  std::uint64_t check_at_ = kBytesPerCheck;
  bool is_closed_ = false;
};

}  // namespace

Result<std::uint64_t> write_snapshot(Fsm::Snapshot& state, SnapshotSink& sink,
                                     Fn<void()> after_first_write, Fn<Result<void>()> may_go_on) {
  WatchedSink watched{sink, std::move(after_first_write), std::move(may_go_on)};
  Result<void> written = state.write_to(watched);
  if (written) written = watched.result();
  if (!written) {
    (void)sink.cancel();  // the first error says more
    return fail(std::move(written).error());
  }
  return watched.bytes();
}

}  // namespace proa::driver
