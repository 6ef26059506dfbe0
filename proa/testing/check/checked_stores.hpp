#pragma once

#include <memory>
#include <string>

#include "proa/port/log_store.hpp"
#include "proa/port/stable_store.hpp"
#include "proa/testing/check/invariants.hpp"

namespace proa::testing {

/// Reports to the invariants what a log store confirms as durable, and what it holds after a crash.
/// Threads: as the inner store.
class CheckedLogStore final : public LogStore {
 public:
  CheckedLogStore(std::shared_ptr<LogStore> inner, std::shared_ptr<Invariants> invariants,
                  std::size_t server)
      : inner_(std::move(inner)), invariants_(std::move(invariants)), server_(server) {}

  Result<LogSummary> open() override;
  Result<EntryView> read(IndexRange range, std::size_t bytes_max) const override {
    Result<EntryView> entries = inner_->read(range, bytes_max);
    if (entries && invariants_->shadow(server_).corrupted) invariants_->log_read(server_, *entries);
    return entries;
  }
  Result<void> write(const LogBatch& batch) override;
  Result<void> truncate_prefix(LogIndex last_removed) override;
  bool ready_for(std::size_t bytes) const override { return inner_->ready_for(bytes); }
  Result<bool> prepare() override { return inner_->prepare(); }
  std::string log_name() const override { return inner_->log_name(); }
  LogIndex first_within(std::uint64_t bytes) const override { return inner_->first_within(bytes); }
  std::uint64_t bytes() const override { return inner_->bytes(); }
  std::uint64_t disk_bytes() const override { return inner_->disk_bytes(); }
  bool has_space_for(std::uint64_t bytes) const override { return inner_->has_space_for(bytes); }
  bool can_set_aside() const override { return inner_->can_set_aside(); }
  Result<void> set_aside() override { return inner_->set_aside(); }
  std::optional<bool> is_in_place() const override { return inner_->is_in_place(); }

 private:
  std::shared_ptr<LogStore> inner_;
  std::shared_ptr<Invariants> invariants_;
  std::size_t server_;
};

/// Reads term and vote from a stable store, as the node does.
using ReadHardState = Result<HardState> (*)(const StableStore& store);

/// The same for term and vote.
class CheckedStableStore final : public StableStore {
 public:
  CheckedStableStore(std::shared_ptr<StableStore> inner, std::shared_ptr<Invariants> invariants,
                     std::size_t server, ReadHardState read_hard_state)
      : inner_(std::move(inner)),
        invariants_(std::move(invariants)),
        server_(server),
        read_hard_state_(read_hard_state) {}

  Result<void> open() override;
  Result<std::optional<SharedBytes>> get(std::string_view key) const override {
    return inner_->get(key);
  }
  Result<void> set(std::span<const KeyValue> values) override;
  std::optional<bool> is_in_place() const override { return inner_->is_in_place(); }

 private:
  std::shared_ptr<StableStore> inner_;
  std::shared_ptr<Invariants> invariants_;
  std::size_t server_;
  ReadHardState read_hard_state_;
};

}  // namespace proa::testing
