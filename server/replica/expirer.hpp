#pragma once

#include <cstddef>
#include <memory>
#include <utility>

#include "server/replica/raft_view.hpp"
#include "server/replica/writes.hpp"

namespace proa::server {

/// Removes expired keys that no client reads. On the leader, it appends an entry without commands
/// when the first deadline of the store has passed by the clock or in the log, and further ones
/// while more keys have expired: each entry removes a limited number. Threads: the loop.
class Expirer : public std::enable_shared_from_this<Expirer> {
 public:
  Expirer(std::shared_ptr<const RaftView> view, std::shared_ptr<Writes> writes)
      : view_(std::move(view)), writes_(std::move(writes)) {}

  void follow();  ///< call it after each change of the view

 private:
  void check_later();
  bool is_due() const;
  void append();
  void on_appended(bool is_applied);
  void halve_entries();

  std::shared_ptr<const RaftView> view_;
  std::shared_ptr<Writes> writes_;
  bool is_scheduled_ = false;
  std::size_t entries_ = 1;  ///< of the next append
  std::size_t open_entries_ = 0;
  // Keys, when the open entries were appended.
  std::uint64_t expiring_before_ = 0;
  std::uint64_t expired_before_ = 0;
};

}  // namespace proa::server
