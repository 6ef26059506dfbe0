#include "proa/driver/snapshots/state_copier.hpp"

#include <string>
#include <utility>
#include <vector>

namespace proa::driver {
namespace {

constexpr std::size_t kChunkBytes = std::size_t{256} << 10;

}  // namespace

void StateCopier::start(SnapshotMeta meta, Fn<void(Result<void>)> copied) {
  meta_ = std::move(meta);
  copied_ = std::move(copied);
  snapshot_lane_.post([self = shared_from_this()] { self->next(); });
}

void StateCopier::next() {
  const Result<bool> more = copy_chunk();
  if (!more) return end(fail(more.error()));
  if (!*more) return end({});
  snapshot_lane_.post([self = shared_from_this()] { self->next(); });
}

Result<bool> StateCopier::copy_chunk() {
  if (cancelled_.copy()) return fail(Errc::shutdown, "cancelled");
  if (sink_ == nullptr) {
    PROA_TRY(sink_, parts_.snapshots->create(meta_));
  }
  std::vector<std::byte> chunk(kChunkBytes);
  PROA_TRY(const std::size_t count, parts_.source->read(chunk));
  bytes_ += count;
  if (bytes_ > parts_.size) {
    return fail(Errc::corrupt, "the state has more than the " + std::to_string(parts_.size) +
                                   " bytes that its description says");
  }
  if (count > 0) {
    PROA_TRY(sink_->write(ByteView{chunk}.first(count)));
    return true;
  }
  if (bytes_ == parts_.size) return false;
  return fail(Errc::corrupt, "the state has " + std::to_string(bytes_) +
                                 " bytes, its description says " + std::to_string(parts_.size));
}

void StateCopier::end(Result<void> result) {
  parts_.source.reset();
  if (!result) sink_.reset();
  parts_.runtime->loop().post([self = shared_from_this(), result = std::move(result)]() mutable {
    if (!self->cancelled_.copy()) self->copied_(std::move(result));
  });
}

Result<std::string> StateCopier::close() {
  if (cancelled_.copy()) return refused(Errc::shutdown, "cancelled");
  keeps_old_ = sink_->defer_removal();
  PROA_TRY(sink_->close());
  return sink_->id();
}

void StateCopier::remove_old() {
  snapshot_lane_.post([self = shared_from_this()] {
    if (self->sink_ != nullptr) (void)self->sink_->close();  // a second close does not fail
  });
}

void StateCopier::cancel() {
  cancelled_.with([](bool& cancelled) { cancelled = true; });
  snapshot_lane_.post([self = shared_from_this()] { self->sink_.reset(); });
}

}  // namespace proa::driver
