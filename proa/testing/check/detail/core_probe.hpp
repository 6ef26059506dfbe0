#pragma once

#include <memory>
#include <utility>

#include "proa/driver/turn/probe.hpp"
#include "proa/testing/check/invariants.hpp"

namespace proa::testing {

/// Reports the state of the protocol core to the invariants after each step, before its effects are
/// carried out.
class CoreProbe final : public driver::Probe {
 public:
  struct Hooks {
    Fn<void()> stepped = {};
    Fn<void(const driver::ResourceUse&)> held = {};
  };
  CoreProbe(std::shared_ptr<Invariants> invariants, std::size_t server, Hooks hooks,
            bool small_rounds)
      : invariants_(std::move(invariants)),
        server_(server),
        hooks_(std::move(hooks)),
        small_rounds_(small_rounds) {}

  driver::RoundSizes round_sizes() const override {
    if (!small_rounds_) return {};
    return {.round_commands = 2,
            .round_bytes = 16 << 10,
            .large_write_bytes = 512,
            .undurable_bytes = 16 << 10,
            .replay_part_bytes = 512};
  }
  void taken(const core::Effects&, const core::View& view) override {
    Invariants::CoreState state{
        .leads = view.role == core::Role::leader,
        .asks_for_votes = view.role == core::Role::candidate,
        .term = view.term,
        .commit = view.commit_index,
        .snapshot = view.snapshot.index,
        .last = view.last_log.index,
        .catch_up_to = view.catch_up_to,
        .cluster = view.cluster,
        .snapshot_term = view.snapshot.term,
        .repair = view.repair,
        .durable = view.durable_index,
    };
    if (revision_ != view.configurations_revision) {
      revision_ = view.configurations_revision;
      state.latest = &view.latest_configuration.configuration;
      state.committed = &view.committed_configuration.configuration;
    }
    if (Journal* journal = invariants_->journal()) {
      journal->set_state(server_, state_of(view.role), view.term, view.commit_index);
    }
    invariants_->core_state(server_, state);
    hooks_.stepped();
  }
  void held(const driver::ResourceUse& held) override { hooks_.held(held); }
  void applied(const EntryView& entries) override {
    invariants_->runs_up_to(server_, entries.last_index());
  }

 private:
  static ServerState state_of(core::Role role) {
    if (role == core::Role::leader) return ServerState::leader;
    return role == core::Role::candidate ? ServerState::candidate : ServerState::follower;
  }

  std::shared_ptr<Invariants> invariants_;
  std::size_t server_;
  Hooks hooks_;
  bool small_rounds_;           ///< SimClusterOptions::small_rounds
  std::uint64_t revision_ = 0;  ///< of the configurations that were reported last
};

}  // namespace proa::testing
