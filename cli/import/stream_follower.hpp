#pragma once

#include <chrono>

#include "cli/import/piece_sender.hpp"
#include "cli/import/stream_pieces.hpp"
#include "cli/import/stream_receiver.hpp"

namespace proa::cli {

/// Passes the stream of the source on to the cluster. Threads: one.
class StreamFollower {
 public:
  /// The receiver begins at the committed progress of the sender, which has no open piece.
  StreamFollower(StreamReceiver& receiver, PieceSender& sender, ImportDisplay& display);

  /// Sends what has arrived, or waits a moment. Errors: those of the receiver and the sender.
  Result<void> step();

 private:
  Result<void> send(const StreamPiece& piece);

  StreamReceiver& receiver_;
  PieceSender& sender_;
  ImportDisplay& display_;
  ImportProgress progress_;  ///< after the last piece that was sent
  StreamPieces pieces_;
  std::chrono::steady_clock::time_point sent_at_ = std::chrono::steady_clock::now();
};

/// Makes this process the one that sends the stream, which `start` continues. Errors: as
/// PieceSender.
Result<void> take_over_stream(PieceSender& sender, const SourceAddress& source,
                              const SyncStart& start);

}  // namespace proa::cli
