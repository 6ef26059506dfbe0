#include "proa/driver/peers/peer_links.hpp"

#include <algorithm>
#include <utility>

namespace proa::driver {

PeerLink* PeerLinks::to(const core::PeerId& id, const Configuration& latest) {
  const Server* server = latest.find(id);
  const auto known = links_.find(id);
  if (known != links_.end()) {
    std::shared_ptr<PeerLink>& link = known->second;
    if (server == nullptr || server->address == link->address()) return link.get();
    link->close();
    link = connect(*server);
    return link.get();
  }
  if (server == nullptr) return nullptr;
  return links_.emplace(id, connect(*server)).first->second.get();
}

std::shared_ptr<PeerLink> PeerLinks::connect(const Server& server) {
  PeerLinkParts parts = parts_;
  parts.self.address = transport_->local_address();
  return std::make_shared<PeerLink>(std::move(parts), around_, server, transport_->connect(server));
}

/// The leader sends entries to a removed server until it has told it of the commit of its removal.
void PeerLinks::follow(const core::View& view) {
  const ConfigurationAt& latest = view.latest_configuration;
  const ConfigurationAt& committed = view.committed_configuration;
  const bool has_changed = view.configurations_revision != followed_revision_;
  if (!has_changed && !has_links_to_removed_) return;
  if (has_changed) transport_->admit_members(latest);
  followed_revision_ = view.configurations_revision;
  has_links_to_removed_ = false;
  std::erase_if(links_, [&](const auto& at) {
    const auto& [id, link] = at;
    if (const Server* member = latest.configuration.find(id)) {
      if (member->address == link->address()) return false;
    } else {
      if (committed.configuration.is_member(id)) return false;
      has_links_to_removed_ |= !link->is_idle();
      if (!link->is_idle()) return false;
    }
    link->close();
    return true;
  });
}

void PeerLinks::stop_replication() {
  for (const auto& [id, link] : links_)
    link->stop_replication();
}

std::size_t PeerLinks::most_unanswered() const {
  std::size_t most = 0;
  for (const auto& [id, link] : links_)
    most = std::max(most, link->unanswered());
  return most;
}

std::optional<Duration> PeerLinks::longest_silence(const Configuration& latest,
                                                   Duration limit) const {
  const Instant now = parts_.runtime->now();
  std::optional<Duration> longest;
  for (const auto& [id, link] : links_) {
    const Duration silence = now - link->last_reply();
    if (silence <= limit && latest.has_vote(id)) longest = std::max(longest, {silence});
  }
  return longest;
}

void PeerLinks::close_all() {
  for (const auto& [id, link] : std::exchange(links_, {}))
    link->close();
}

}  // namespace proa::driver
