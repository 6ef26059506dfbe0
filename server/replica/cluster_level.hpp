#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "server/replica/raft_view.hpp"

namespace proa::server {

/// Tells for which level a write must be encoded. Status::level is 1 also while this server has not
/// heard of the commits, and while a new leader has not raised it yet. Threads: the loop.
class ClusterLevel : public std::enable_shared_from_this<ClusterLevel> {
 public:
  explicit ClusterLevel(std::shared_ptr<const RaftView> view) : view_(std::move(view)) {}

  void follow();  ///< call it after each change of the view
  /// Nothing: the level is not known yet, or it is rising.
  std::optional<std::uint64_t> known();
  Error why_unknown() const;

 private:
  void on_caught_up(const Result<LogIndex>& index);

  std::shared_ptr<const RaftView> view_;
  bool is_newest_ = false;  ///< a level never falls
  bool is_asking_ = false;
  bool has_caught_up_ = false;
  std::optional<Error> last_error_ = {};
};

}  // namespace proa::server
