#pragma once

#include <memory>

#include "proa/base/logger.hpp"
#include "proa/core/effects.hpp"
#include "proa/port/snapshot_store.hpp"
#include "proa/port/transport.hpp"

namespace proa::driver {

struct SnapshotSenderParts {
  std::shared_ptr<Runtime> runtime = {};
  std::shared_ptr<SnapshotStore> snapshots = {};
  std::shared_ptr<Logger> logger = {};
  Sender self = {};
  MessageHeader header = {};
  /// Otherwise damage may show only at the end of the transfer, which then fails.
  bool checks_first = false;
};

/// Sends the newest readable snapshot to one peer, once. The snapshot lane opens it, which may
/// check the whole file. The reader lane reads it in chunks: on the snapshot lane they would wait
/// for whole snapshots that are checked or written, and the peer would give up. It reads only while
/// the pipe has room, so neither its size nor a slow peer delays the loop. Destroying the sender
/// cancels the transfer and calls nothing. Threads: the loop.
class SnapshotSender : public std::enable_shared_from_this<SnapshotSender> {
 public:
  /// `sent` names the end of the snapshot that was sent. The error is snapshot_not_found if no
  /// suitable snapshot can be read.
  using Done = Fn<void(const core::Sent& sent, Result<Reply> reply)>;
  struct Lanes {
    LaneExecutor& snapshot;
    LaneExecutor& reader;
  };

  /// The lanes must outlive the reading, whose last task the destructor posts.
  SnapshotSender(SnapshotSenderParts parts, Lanes lanes)
      : parts_(std::move(parts)), lanes_(lanes) {}
  ~SnapshotSender();
  SnapshotSender(const SnapshotSender&) = delete;
  SnapshotSender& operator=(const SnapshotSender&) = delete;

  /// `peer` must outlive this.
  void start(Peer& peer, const core::SendSnapshot& order, Done done);
  const core::Sent& sent() const { return sent_; }

 private:
  class Reading;
  void on_open(Peer& peer, LogIndex leader_commit, Result<SnapshotMeta> meta);
  void on_reply(Result<Reply> reply);

  SnapshotSenderParts parts_;
  Lanes lanes_;
  core::Sent sent_ = {};
  std::shared_ptr<Reading> reading_;
  Done done_ = {};
};

}  // namespace proa::driver
