#pragma once

#include <cstddef>
#include <memory>
#include <optional>

#include "proa/base/logger.hpp"
#include "proa/port/runtime.hpp"
#include "proa/port/stream_layer.hpp"

namespace proa {

struct SplitOptions {
  std::size_t undecided_max = 64;  ///< connections without a first byte; the oldest is closed
  Duration first_byte_limit = std::chrono::seconds{10};
  std::shared_ptr<Logger> logger = std::make_shared<NullLogger>();
  std::optional<std::byte> first_byte = {};  ///< of calls(); nothing: that of Proa's own protocol
};

/// Lets two protocols share one port. The first byte of a connection decides: connections of Proa's
/// own protocol go to calls(), all others to raft(). If that layer does not
/// listen, the connection is closed. Both layers dial through the shared port and keep it alive.
/// Threads: the loop.
class SplitStreams {
 public:
  SplitStreams(std::shared_ptr<Runtime> runtime, std::shared_ptr<StreamLayer> port,
               SplitOptions options = {});

  std::shared_ptr<StreamLayer> raft() const;
  std::shared_ptr<StreamLayer> calls() const;

 private:
  struct Inner;
  std::shared_ptr<Inner> inner_;
};

}  // namespace proa
