#pragma once

#include <memory>

#include "proa/base/guarded.hpp"
#include "proa/port/byte_source.hpp"
#include "proa/port/runtime.hpp"
#include "proa/port/snapshot_store.hpp"

namespace proa::driver {

/// Copies a state from outside into a new snapshot, one chunk in each task of the snapshot lane. An
/// unfinished snapshot leaves nothing behind. Threads: the loop, but for the tasks on the lane.
class StateCopier : public std::enable_shared_from_this<StateCopier> {
 public:
  struct Parts {
    std::shared_ptr<Runtime> runtime = {};
    std::shared_ptr<SnapshotStore> snapshots = {};
    std::unique_ptr<ByteSource> source = {};
    std::uint64_t size = 0;  ///< that the source must have
  };
  /// `snapshot_lane` must outlive the copier's tasks there.
  StateCopier(Parts parts, LaneExecutor& snapshot_lane)
      : parts_(std::move(parts)), snapshot_lane_(snapshot_lane) {}

  /// Calls `copied` once, on the loop. The state is then written, but not yet durable.
  void start(SnapshotMeta meta, Fn<void(Result<void>)> copied);
  /// Makes the copied state durable, unless cancel() came first. On the snapshot lane.
  Result<std::string> close();
  bool keeps_old() const { return keeps_old_; }  ///< whether close() has left the old snapshots
  /// After close(): removes old snapshots, on the lane. Otherwise the next snapshot does that.
  void remove_old();
  /// Removes the written part, on the lane. `copied` is not called after this.
  void cancel();

 private:
  void next();
  Result<bool> copy_chunk();
  void end(Result<void> result);

  Parts parts_;
  LaneExecutor& snapshot_lane_;
  SnapshotMeta meta_ = {};
  Fn<void(Result<void>)> copied_ = {};
  Guarded<bool> cancelled_;
  std::unique_ptr<SnapshotSink> sink_;
  std::uint64_t bytes_ = 0;
  bool keeps_old_ = false;
};

}  // namespace proa::driver
