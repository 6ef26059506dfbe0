#include "tests/redis/campaign_messages.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

namespace proa::redis {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kPublishers = 2;
constexpr Duration kPublishPauseMax = 1600ms;
constexpr Duration kPublishPatience = 1s;
constexpr Duration kSubscribePauseMax = 500ms;
constexpr Duration kSubscriptionMax = 30s;
constexpr Duration kDelivery = 1s;

}  // namespace

void CampaignMessages::start() {
  for (std::size_t publisher = 0; publisher < kPublishers; ++publisher)
    publish_later(stage_.new_client("publisher"));
  for (std::size_t server = 0; server < stage_.cluster.size(); ++server)
    subscribe_later(stage_.new_client("subscriber"), server);
}

void CampaignMessages::publish_later(SimClient& client) {
  stage_.within(kPublishPauseMax, [this, &client] {
    if (!stage_.is_over) publish(client);
  });
}

void CampaignMessages::publish(SimClient& client) {
  const std::string message = std::to_string(published_.size());
  Times& times = published_[message] = {.called = stage_.now()};
  stage_.send(
      client, stage_.any_server(),
      {{"MULTI"},
       {"RPUSH", "published", message},
       stage_.scripted.command({"PUBLISH", "news", message}),
       {"EXEC"}},
      [this, &client, &times](const MaybeReply& reply) {
        if (client.busy()) return;
        if (reply && reply->type == resp::ReplyType::array) times.answered = stage_.now();
        publish_later(client);
      },
      kPublishPatience);
}

void CampaignMessages::subscribe_later(SimClient& client, std::size_t server) {
  stage_.within(kSubscribePauseMax, [this, &client, server] {
    subscriptions_.push_back(
        {.client = &client, .server = server, .times = {.called = stage_.now()}, .is_open = true});
    subscribe(subscriptions_.back());
  });
}

void CampaignMessages::subscribe(Subscription& subscription) {
  const kv::Words request =
      kv::words_of(stage_.random.percent(50) ? "SUBSCRIBE news" : "PSUBSCRIBE n*");
  stage_.send(*subscription.client, subscription.server, {request},
              [this, &subscription](const MaybeReply& reply) {
                if (!reply || reply->type != resp::ReplyType::array) return end(subscription);
                subscription.times.answered = stage_.now();
                ++stage_.tally.subscriptions;
                listen(subscription);
              });
}

void CampaignMessages::listen(Subscription& subscription) {
  subscription.client->listen([this, &subscription](const MaybeReply& message) {
    if (!message) return end(subscription);
    subscription.received.push_back(message->elements.at(message->elements.size() - 1).text);
    ++stage_.tally.messages_received;
  });
  stage_.within(kSubscriptionMax, [this, &subscription] {
    if (!stage_.is_over) end(subscription);
  });
}

void CampaignMessages::end(Subscription& subscription) {
  if (!std::exchange(subscription.is_open, false)) return;
  subscription.client->disconnect();
  subscribe_later(*subscription.client, subscription.server);
}

bool CampaignMessages::finish() {
  publish(stage_.new_client("publisher"));
  if (!stage_.cluster.run_for(kDelivery)) return false;
  for (Subscription& one : subscriptions_) {
    if (!one.is_open || one.client->busy()) continue;
    stage_.send(*one.client, one.server, {{"PING"}},  // its connection may be half-open
                [&one](const MaybeReply& reply) { one.has_answered_at_end = reply.has_value(); });
  }
  if (!stage_.cluster.run_for(kDelivery)) return false;
  const MaybeReply list = stage_.ask(stage_.any_server(), {"LRANGE", "published", "0", "-1"});
  if (!list) return false;
  std::vector<std::string> log;
  log.reserve(list->elements.size());
  for (const resp::ClientReply& message : list->elements)
    log.push_back(message.text);
  stage_.tally.messages_published += log.size();
  return std::ranges::all_of(subscriptions_,
                             [&](const Subscription& one) { return is_piece_of(log, one); });
}

bool CampaignMessages::is_piece_of(const std::vector<std::string>& log,
                                   const Subscription& subscription) {
  const std::vector<std::string>& received = subscription.received;
  if (received.empty() && !subscription.has_answered_at_end) return true;
  const std::string who = "messages: a subscriber of s" + std::to_string(subscription.server + 1);
  const auto first = received.empty() ? log.end() : std::ranges::find(log, received.front());
  const auto [wrong, due] =
      std::ranges::mismatch(received, std::ranges::subrange{first, log.end()});
  if (wrong != received.end())
    return stage_.violated(who + " got " + *wrong + " against the order of the log");
  const auto missed = std::ranges::find_if(log.begin(), first, [&](const std::string& message) {
    return published_.at(message).called > subscription.times.answered;
  });
  if (missed != first) return stage_.violated(who + " missed " + *missed + " at its start");
  if (subscription.has_answered_at_end && due != log.end())
    return stage_.violated(who + " missed " + *due + " at the end");
  const auto old = std::ranges::find_if(received, [&](const std::string& message) {
    return published_.at(message).answered < subscription.times.called;
  });
  return old == received.end() || stage_.violated(who + " got the earlier message " + *old);
}

}  // namespace proa::redis
