#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>

#include "proa/port/byte_pipe.hpp"

namespace proa {

/// Moves the bytes of a snapshot, which follow an InstallSnapshot request, from the connection into
/// a pipe. After the receiver refused the snapshot they are still read and dropped, because the
/// next request follows them on the connection. Threads: the loop.
class SnapshotBody {
 public:
  SnapshotBody(std::shared_ptr<BytePipe> pipe, std::uint64_t bytes);
  ~SnapshotBody();  ///< if the body is not complete, the pipe ends with an error
  SnapshotBody(const SnapshotBody&) = delete;
  SnapshotBody& operator=(const SnapshotBody&) = delete;

  bool complete() const { return missing_ == 0 && filled_ == 0; }
  /// Memory for the next bytes. Empty: the body is complete, or the pipe is full; see when_room.
  std::span<std::byte> space();
  void received(std::size_t bytes);                      ///< the read filled this much of `space`
  void when_room(Executor& where, Fn<void()> callback);  ///< once; also after a refusal
  void drop_rest();  ///< the request is answered before its last byte

 private:
  bool chunk_is_due() const { return filled_ > 0 && (filled_ == chunk_bytes_ || missing_ == 0); }
  void push();

  std::shared_ptr<BytePipe> pipe_;  ///< nullptr: received bytes are dropped
  std::uint64_t missing_;           ///< bytes that have not been received
  std::shared_ptr<std::byte[]> chunk_ = {};
  std::size_t chunk_bytes_ = 0;
  std::size_t filled_ = 0;  ///< of the chunk: received and not yet pushed
};

}  // namespace proa
