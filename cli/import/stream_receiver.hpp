#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>

#include "cli/import/source_link.hpp"

namespace proa::cli {

/// Receives the stream of replication into a file, on a thread of its own. So the source keeps its
/// replica while the cluster loads the snapshot, is slow or has no leader. After a lost connection
/// it continues the stream with a new one. Threads: any.
class StreamReceiver {
 public:
  struct Parts {
    SourceAddress source;
    SourceLink link;          ///< its stream begins
    SourcePosition position;  ///< here
    ImportFile spool;
    Duration patience;  ///< for a new connection
  };
  struct Status {
    SourcePosition received = {};
    bool is_connected = true;
  };

  explicit StreamReceiver(Parts parts);

  /// The next bytes; empty if none have come within `wait`. An error comes after all bytes: those
  /// of SourceLink; io_error.
  Result<std::string> take(std::size_t bytes_max, Duration wait);
  /// The source learns only of offsets that the cluster has committed, so WAIT can rely on it.
  void set_committed(std::uint64_t offset) { committed_ = offset; }
  Status status() const;

 private:
  Result<void> run(const std::stop_token& stop);
  Result<void> receive(const std::stop_token& stop);
  Result<void> reconnect(const std::stop_token& stop);
  Result<void> connect(const std::stop_token& stop);
  Result<void> store(std::string_view bytes);

  // Used only by the thread.
  SourceAddress source_;
  std::optional<SourceLink> link_;
  Duration patience_;

  std::atomic<std::uint64_t> committed_ = 0;

  mutable std::mutex mutex_ = {};  ///< guards the members below
  std::condition_variable_any changed_ = {};
  ImportFile spool_;
  std::uint64_t taken_ = 0;  ///< of `spool_`
  Status status_;
  std::optional<Error> failure_ = {};

  std::jthread thread_;  ///< ends first
};

}  // namespace proa::cli
