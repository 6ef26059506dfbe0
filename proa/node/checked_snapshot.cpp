#include "proa/node/detail/checked_snapshot.hpp"

#include <string>
#include <utility>

#include "proa/base/checksum.hpp"
#include "proa/driver/turn/log.hpp"

namespace proa {
namespace {

/// Computes the checksum of its bytes and passes them on, if it has a sink for that.
class SummingSink final : public SnapshotSink {
 public:
  explicit SummingSink(SnapshotSink* inner) : inner_(inner) {}
  Result<void> write(ByteView bytes) override {
    checksum_ = crc64(bytes, checksum_);
    return inner_ == nullptr ? Result<void>{} : inner_->write(bytes);
  }
  Result<void> close() override { return inner_ == nullptr ? Result<void>{} : inner_->close(); }
  Result<void> cancel() override { return inner_ == nullptr ? Result<void>{} : inner_->cancel(); }
  const std::string& id() const override { return inner_ == nullptr ? id_ : inner_->id(); }
  std::uint64_t checksum() const { return checksum_; }

 private:
  SnapshotSink* inner_;
  std::string id_ = "check";
  std::uint64_t checksum_ = 0;
};

class CheckedSnapshot final : public Fsm::Snapshot {
 public:
  CheckedSnapshot(std::unique_ptr<Snapshot> inner, std::uint64_t checksum,
                  std::shared_ptr<Logger> logger)
      : inner_(std::move(inner)), checksum_(checksum), logger_(std::move(logger)) {}

  /// Other bytes do not fail the snapshot: a correct one may hold the time of day, for example.
  Result<void> write_to(SnapshotSink& sink) override {
    SummingSink summing{&sink};
    PROA_TRY(inner_->write_to(summing));
    if (summing.checksum() == checksum_) return {};
    driver::log(*logger_, LogLevel::error,
                "snapshot " + sink.id() +
                    " differs from the state at the call of Fsm::snapshot, so apply probably "
                    "changed what write_to read; copy the state in Fsm::snapshot. If the bytes of "
                    "one state may differ, turn Config::check_snapshots off");
    return {};
  }
  bool is_copy() const override { return inner_->is_copy(); }

 private:
  std::unique_ptr<Snapshot> inner_;
  std::uint64_t checksum_;
  std::shared_ptr<Logger> logger_;
};

}  // namespace

Result<std::unique_ptr<Fsm::Snapshot>> checked_snapshot(Fsm& fsm, std::shared_ptr<Logger> logger) {
  PROA_TRY(std::unique_ptr<Fsm::Snapshot> view, fsm.snapshot());
  if (view == nullptr) return view;
  SummingSink at_once{nullptr};
  PROA_TRY(view->write_to(at_once));
  view.reset();  // a state machine may allow one view at a time
  PROA_TRY(view, fsm.snapshot());
  if (view == nullptr) return view;
  return std::make_unique<CheckedSnapshot>(std::move(view), at_once.checksum(), std::move(logger));
}

}  // namespace proa
