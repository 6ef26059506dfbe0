#include "server/replica/interests.hpp"

#include "server/replica/forwarded_messages.hpp"

namespace proa::server {
namespace {

bool concerns(const kv::Events& events, kv::Interest interest) {
  const bool changes_keys = !events.changes.empty() || events.replaces_keys;
  return events.has_gap || (interest.messages && !events.messages.empty()) ||
         (changes_keys && (interest.collections || interest.all_keys));
}

}  // namespace

void Interests::set_own(kv::Interest interest) {
  own_ = interest;
  tell_store();
}

void Interests::set_of_follower(const ServerId& follower, kv::Interest interest) {
  if (bits_of(interest) != 0 &&
      view_->status.latest_configuration.configuration.is_member(follower)) {
    followers_[follower] = {.interest = interest, .until = view_->runtime->now() + 3 * kRenewal};
  } else {
    followers_.erase(follower);
  }
  tell_store();
}

void Interests::announce(const kv::Events& events) {
  if ((events.changes_users || events.changes_settings) && view_->leads()) {
    for (const Server& server : view_->status.latest_configuration.configuration.servers)
      if (server.id != view_->self) view_->raft->announce_commit(server.id);
  }
  if (followers_.empty()) return;
  std::erase_if(followers_, [this, now = view_->runtime->now()](const auto& one) {
    return !view_->leads() || one.second.until <= now;
  });
  tell_store();
  for (const auto& [follower, its] : followers_)
    if (concerns(events, its.interest)) view_->raft->announce_commit(follower);
}

void Interests::tell_store() {
  unsigned all = bits_of(own_);
  for (const auto& [follower, its] : followers_)
    all |= bits_of(its.interest);
  if (std::exchange(told_, all) != all) view_->store->set_interest(interest_of(all));
}

}  // namespace proa::server
