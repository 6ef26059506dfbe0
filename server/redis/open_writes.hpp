#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <utility>

#include "proa/base/fn.hpp"
#include "proa/port/runtime.hpp"

namespace proa::server {

/// Limits the unanswered writes of all connections, so that Raft seldom refuses one and a follower
/// keeps up with its own clients. Beyond the limit the connections add their writes in turn, a
/// share each. Their further requests wait in the sockets. Threads: the loop.
class OpenWrites : public std::enable_shared_from_this<OpenWrites> {
 public:
  struct Amount {
    std::size_t writes = 0;
    std::size_t bytes = 0;

    bool is_below(Amount limit) const { return writes < limit.writes && bytes < limit.bytes; }
    void operator+=(Amount more) { *this = {writes + more.writes, bytes + more.bytes}; }
    void operator-=(Amount less) { *this = {writes - less.writes, bytes - less.bytes}; }
  };

  /// A quarter of the leader's inbox, which also takes the writes that followers forward.
  static constexpr std::size_t kWritesMax = 16384;
  static constexpr std::size_t kBytesMax = std::size_t{64} << 20;
  static constexpr std::size_t kWritesPerShare = 128;
  static constexpr std::size_t kBytesPerShare = std::size_t{64} << 10;

  /// It resumes connections for at most `per_turn` in a turn of the loop, and one at least.
  OpenWrites(std::shared_ptr<Runtime> runtime, Duration per_turn)
      : runtime_(std::move(runtime)), per_turn_(per_turn) {}

  bool may_add() const {
    return has_room() && (waiting_.empty() || lacks_leader_ || open_.is_below(share_end_));
  }
  /// After a refusal, once for a connection: `resume` runs when may_add() is true for it.
  void wait(Fn<void()> resume) { waiting_.push_back(std::move(resume)); }
  void add(Amount begun) { open_ += begun; }
  void remove(Amount answered);
  /// Without a leader there is no limit. Each turn of writes would wait for one anew.
  void set_lacks_leader(bool lacks) { lacks_leader_ = lacks; }
  bool lacks_leader() const { return lacks_leader_; }
  void set_was_last_executed(bool was) { was_last_executed_ = was; }
  bool was_last_executed() const { return was_last_executed_; }  ///< of the answered writes
  std::size_t writes() const { return open_.writes; }

 private:
  bool has_room() const { return lacks_leader_ || open_.is_below({kWritesMax, kBytesMax}); }
  void resume_later();
  void resume_waiting();

  std::shared_ptr<Runtime> runtime_;
  Duration per_turn_;
  std::deque<Fn<void()>> waiting_ = {};
  Amount open_ = {};
  Amount share_end_ = {};  ///< of the connection that is being resumed
  bool will_resume_ = false;
  bool lacks_leader_ = false;
  bool was_last_executed_ = false;
};

}  // namespace proa::server
