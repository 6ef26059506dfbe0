#include "cli/import/stream_receiver.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "cli/import/import_state.hpp"

namespace proa::cli {
namespace {

using ReceiverClock = std::chrono::steady_clock;

/// The file is emptied when all of it is taken.
constexpr std::uint64_t kSpoolBytesMax = std::uint64_t{64} << 30;
constexpr std::uint64_t kSpoolBytesKept = std::uint64_t{1} << 20;
/// A new committed offset waits so long for its acknowledgement.
constexpr Duration kReceivePause = std::chrono::milliseconds{20};
constexpr Duration kAcknowledgePause = std::chrono::seconds{1};
constexpr Duration kReconnectPause = std::chrono::milliseconds{250};

}  // namespace

StreamReceiver::StreamReceiver(Parts parts)
    : source_(std::move(parts.source)),
      link_(std::move(parts.link)),
      patience_(parts.patience),
      spool_(std::move(parts.spool)),
      status_{.received = std::move(parts.position)},
      thread_([this](const std::stop_token& stop) {
        Result<void> ended = run(stop);
        link_.reset();
        const std::scoped_lock lock{mutex_};
        if (!ended) failure_ = std::move(ended).error();
        changed_.notify_all();
      }) {}

Result<void> StreamReceiver::run(const std::stop_token& stop) {
  while (true) {
    Result<void> received = receive(stop);
    if (received || received.error().code != Errc::peer_unreachable) return received;
    link_.reset();
    {
      const std::scoped_lock lock{mutex_};
      status_.is_connected = false;
    }
    PROA_TRY(reconnect(stop));
  }
}

/// Until the stop or an error.
Result<void> StreamReceiver::receive(const std::stop_token& stop) {
  std::optional<std::uint64_t> acknowledged;
  ReceiverClock::time_point acknowledged_at;
  while (!stop.stop_requested()) {
    const std::uint64_t committed = committed_;
    if (acknowledged != committed || ReceiverClock::now() - acknowledged_at >= kAcknowledgePause) {
      PROA_TRY(link_->acknowledge(committed));
      acknowledged = committed;
      acknowledged_at = ReceiverClock::now();
    }
    PROA_TRY(const std::string bytes, link_->receive_stream(kReceivePause));
    if (!bytes.empty()) PROA_TRY(store(bytes));
  }
  return {};
}

Result<void> StreamReceiver::store(std::string_view bytes) {
  const std::scoped_lock lock{mutex_};
  if (spool_.bytes() > kSpoolBytesMax) {
    return import_refusal("the cluster has not caught up with " + source_.url() + " within " +
                          mebibytes(kSpoolBytesMax) +
                          " of its writes; import at a time with fewer writes");
  }
  PROA_TRY(spool_.append(bytes));
  status_.received.offset += bytes.size();
  changed_.notify_all();
  return {};
}

Result<void> StreamReceiver::reconnect(const std::stop_token& stop) {
  for (const auto lost_at = ReceiverClock::now(); !stop.stop_requested();) {
    Result<void> connected = connect(stop);
    if (connected || connected.error().code != Errc::peer_unreachable) return connected;
    if (ReceiverClock::now() - lost_at >= patience_) {
      const std::string& why = connected.error().detail;
      return fail(Errc::peer_unreachable,
                  "the source is gone for " + to_string(patience_) + ": " +
                      why.substr(0, why.rfind("; ")) +
                      "; when it is back, run this command again. To use the cluster with the "
                      "data that it has: proa import --abort");
    }
    std::unique_lock lock{mutex_};
    changed_.wait_for(lock, stop, kReconnectPause, [] { return false; });
  }
  return {};
}

Result<void> StreamReceiver::connect(const std::stop_token& stop) {
  PROA_TRY(SourceLink link, SourceLink::open(source_, stop));
  PROA_TRY(SyncStart start, link.sync(status().received));
  if (start.is_full) return needs_full_sync(source_.url());
  link_ = std::move(link);
  const std::scoped_lock lock{mutex_};
  status_ = {.received = std::move(start.position)};
  return {};
}

Result<std::string> StreamReceiver::take(std::size_t bytes_max, Duration wait) {
  std::unique_lock lock{mutex_};
  changed_.wait_for(lock, wait, [&] { return taken_ < spool_.bytes() || failure_; });
  if (taken_ == spool_.bytes() && failure_) return fail(*failure_);
  PROA_TRY(std::string bytes,
           spool_.read(taken_, std::min<std::uint64_t>(bytes_max, spool_.bytes() - taken_)));
  taken_ += bytes.size();
  if (taken_ == spool_.bytes() && taken_ > kSpoolBytesKept) {
    PROA_TRY(spool_.clear());
    taken_ = 0;
  }
  return bytes;
}

StreamReceiver::Status StreamReceiver::status() const {
  const std::scoped_lock lock{mutex_};
  return status_;
}

}  // namespace proa::cli
