#include "cli/import/stream_follower.hpp"

#include <utility>
#include <vector>

namespace proa::cli {
namespace {

constexpr std::size_t kStreamStepBytes = std::size_t{512} << 10;
constexpr Duration kStepWaitWhileIdle = std::chrono::milliseconds{100};
constexpr Duration kStepWaitForAnswers = std::chrono::milliseconds{2};
/// So often an idle follower asks whether the import was finished.
constexpr Duration kIdleCheckPause = std::chrono::seconds{1};

kv::UnixTime time_of_system() {
  const auto since_1970 = std::chrono::system_clock::now().time_since_epoch();
  return {std::chrono::duration_cast<std::chrono::milliseconds>(since_1970).count()};
}

}  // namespace

StreamFollower::StreamFollower(StreamReceiver& receiver, PieceSender& sender,
                               ImportDisplay& display)
    : receiver_(receiver),
      sender_(sender),
      display_(display),
      progress_(sender.committed()),
      pieces_(progress_.offset, progress_.database) {}

Result<void> StreamFollower::step() {
  const Result<std::string> bytes = receiver_.take(
      kStreamStepBytes, sender_.is_idle() ? kStepWaitWhileIdle : kStepWaitForAnswers);
  if (!bytes) {
    PROA_TRY(sender_.flush());
    return fail(bytes.error());
  }
  const StreamReceiver::Status source = receiver_.status();
  // After a failover the source continues the same stream under a new id.
  progress_.identity = source.received.id;
  pieces_.add(*bytes, time_of_system());
  while (const std::optional<StreamPiece> piece = pieces_.next())
    PROA_TRY(send(*piece));
  if (!pieces_.problem().empty()) {
    progress_.problem = pieces_.problem();
    PROA_TRY(sender_.send_progress(progress_));
    return sender_.flush();  // fails with the problem
  }
  PROA_TRY(sender_.take_answers());
  if (sender_.is_idle() && std::chrono::steady_clock::now() - sent_at_ >= kIdleCheckPause) {
    PROA_TRY(sender_.check_progress());
    sent_at_ = std::chrono::steady_clock::now();
  }
  const std::uint64_t committed = sender_.committed().offset;
  receiver_.set_committed(committed);
  display_.show_lag(committed, source.received.offset - committed, source.is_connected);
  return {};
}

Result<void> StreamFollower::send(const StreamPiece& piece) {
  progress_.offset = piece.offset;
  progress_.database = piece.database;
  sent_at_ = std::chrono::steady_clock::now();
  return sender_.send(progress_, [&](kv::imports::Move move) {
    if (piece.function.empty()) return writes_batch(move, piece.writes, piece.memory_bytes);
    return function_batch(
        move, std::vector<std::string_view>{piece.function.begin(), piece.function.end()});
  });
}

Result<void> take_over_stream(PieceSender& sender, const SourceAddress& source,
                              const SyncStart& start) {
  ImportProgress progress = sender.committed();
  progress.source = source.url();
  progress.identity = start.position.id;
  PROA_TRY(sender.send_progress(std::move(progress)));
  return sender.flush();
}

}  // namespace proa::cli
