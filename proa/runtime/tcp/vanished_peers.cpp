#include "proa/runtime/tcp/vanished_peers.hpp"

#include <sys/socket.h>

#include <algorithm>
#include <tuple>
#include <utility>

namespace proa::detail {
namespace {

constexpr std::uint32_t kSilentMilliseconds = 60'000;
constexpr unsigned kUnansweredMin = 3;

/// 10,000 connections are checked within 20 s, and the loop is never busy with it for long.
constexpr Duration kPause = std::chrono::seconds{1};
constexpr std::size_t kChecksMax = 512;

void end_if_vanished(TcpConnection& connection) {
  tcp_info info = {};
  socklen_t size = sizeof info;
  if (connection.write_failed) return;
  const int socket = connection.socket.get();
  if (::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) != 0) return;
  if (!has_vanished(info)) return;
  connection.write_failed =
      Error{.code = Errc::peer_unreachable,
            .detail = "the connection with " + connection.remote +
                      " has ended: nothing sent to it was acknowledged for a minute"};
  connection.read_failed = connection.write_failed;
  (void)::shutdown(socket, SHUT_RDWR);  // ends the waits; the connection may have ended already
}

}  // namespace

bool has_vanished(const tcp_info& info) {
  const unsigned unanswered = std::max(info.tcpi_retransmits, info.tcpi_probes);
  return unanswered >= kUnansweredMin && info.tcpi_last_ack_recv >= kSilentMilliseconds;
}

void VanishedPeers::watch(const std::shared_ptr<TcpConnection>& connection) {
  // Connections may end faster than check_some finds them, and each weak_ptr keeps memory.
  if (connections_.size() >= removal_at_) {
    std::erase_if(connections_, [](const auto& known) { return known.expired(); });
    removal_at_ = 2 * connections_.size() + kChecksMax;
  }
  connections_.push_back(connection);
  if (!is_checking_) check_later();
}

void VanishedPeers::stop() {
  runtime_->cancel_timer(timer_);
  is_checking_ = false;
}

void VanishedPeers::check_later() {
  is_checking_ = true;
  timer_ = runtime_->start_timer(runtime_->now() + kPause, [this] { check_some(); });
}

void VanishedPeers::check_some() {
  for (std::size_t checks = std::min(kChecksMax, connections_.size()); checks > 0; --checks) {
    if (next_ >= connections_.size()) next_ = 0;
    if (const auto connection = connections_[next_].lock()) {
      end_if_vanished(*connection);
      ++next_;
    } else {
      connections_[next_] = std::move(connections_.back());
      connections_.pop_back();
    }
  }
  is_checking_ = false;
  if (!connections_.empty()) check_later();
}

}  // namespace proa::detail
