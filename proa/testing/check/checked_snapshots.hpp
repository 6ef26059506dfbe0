#pragma once

#include <functional>
#include <memory>

#include "proa/port/snapshot_store.hpp"
#include "proa/testing/check/invariants.hpp"

namespace proa::testing {

/// Called before a snapshot becomes durable.
struct SnapshotHooks {
  std::function<void()> installs = {};  ///< the snapshot comes from a leader
  /// The snapshot comes from a user's restore. False makes the store fail.
  std::function<bool(LogIndex last)> restores = {};
  bool states_are_equal = true;          ///< equal states give equal bytes
  std::function<void()> keeps_old = {};  ///< the old snapshots are removed later
};

/// Reports to the invariants which snapshots a store confirms as durable, and which ones it has
/// after a crash. Calls the hooks before a snapshot from a leader or a user becomes durable.
/// Threads: as the inner store.
class CheckedSnapshotStore final : public SnapshotStore {
 public:
  CheckedSnapshotStore(std::shared_ptr<SnapshotStore> inner, std::shared_ptr<Invariants> invariants,
                       std::size_t server, SnapshotHooks hooks)
      : inner_(std::move(inner)),
        invariants_(std::move(invariants)),
        server_(server),
        hooks_(std::move(hooks)) {}

  Result<void> open() override { return inner_->open(); }
  Result<std::unique_ptr<SnapshotSink>> create(const SnapshotMeta& meta) override;
  Result<std::vector<SnapshotMeta>> list() const override;
  Result<OpenSnapshot> open(const std::string& id) const override;
  Result<OpenSnapshot> open_with_late_check(const std::string& id) const override;
  Result<void> remove(const std::string& id) override;
  Result<void> set_aside(const std::string& id) override;
  Result<std::vector<std::string>> unlisted() const override { return inner_->unlisted(); }

 private:
  std::shared_ptr<SnapshotStore> inner_;
  std::shared_ptr<Invariants> invariants_;
  std::size_t server_;
  SnapshotHooks hooks_;
};

}  // namespace proa::testing
