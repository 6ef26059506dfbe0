#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "proa/port/runtime.hpp"
#include "server/replica/replica.hpp"

namespace proa::server {

/// Serves Redis clients until Raft runs. Reads and writes wait for that, as they do for a leader,
/// and then go on in their order. Those that wait for too long are refused with the reason.
/// Threads: the loop.
class StartupReplica final : public Replica, public std::enable_shared_from_this<StartupReplica> {
 public:
  /// @param reason  why Raft does not run now
  StartupReplica(std::shared_ptr<Runtime> runtime, ServerId self,
                 std::function<std::string()> reason, WaitingLimits limits = {});

  void write(Write write) override;
  void read(Read read) override;
  void set_listener(Fn<void(const kv::Events&)> listener) override {
    listener_ = std::move(listener);
  }
  void set_interest(kv::Interest interest) override { interest_ = interest; }
  std::shared_ptr<const kv::Settings> settings() const override { return settings_; }
  void withdraw(std::uint64_t client) override;
  Error cause_of_delay() const override { return refusal(Errc::not_leader, reason_()); }
  ReplicaStatus status() const override { return {.self = self_}; }
  void hand_over(Replica& next) override;

 private:
  struct Waiting {
    std::variant<Write, Read> request = {};
    std::size_t bytes = 0;
    Instant deadline = {};
  };
  void wait(Waiting one);
  void refuse(Waiting one, Errc code, std::string why);
  void refuse_overdue();
  Waiting take_first();
  void arm_timer();

  std::shared_ptr<Runtime> runtime_;
  ServerId self_;
  std::function<std::string()> reason_;
  WaitingLimits limits_;
  std::deque<Waiting> waiting_ = {};  ///< in the order of the calls
  std::size_t bytes_ = 0;             ///< in waiting_
  bool has_timer_ = false;
  Fn<void(const kv::Events&)> listener_ = {};
  kv::Interest interest_ = {};
  std::shared_ptr<const kv::Settings> settings_ = std::make_shared<kv::Settings>();
};

}  // namespace proa::server
