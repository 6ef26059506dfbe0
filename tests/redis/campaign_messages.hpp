#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "tests/redis/campaign_stage.hpp"

namespace proa::redis {

/// Clients publish numbered messages, and each server has a subscriber that comes and goes. A
/// transaction adds each message to a list, which so has the order of the log. A subscription must
/// get a piece of that list without a gap. The piece begins while SUBSCRIBE is under way, and for a
/// connection that is open at the end it reaches the last message. Threads: one.
class CampaignMessages {
 public:
  explicit CampaignMessages(CampaignStage& stage) : stage_(stage) {}

  void start();
  bool finish();  ///< runs the cluster, whose faults have ended. False: a violation

 private:
  struct Times {
    Instant called = {};
    Instant answered = Instant::never();
  };
  struct Subscription {
    SimClient* client = nullptr;
    std::size_t server = 0;
    Times times = {};
    std::vector<std::string> received = {};
    bool is_open = false;
    bool has_answered_at_end = false;
  };

  void publish_later(SimClient& client);
  void publish(SimClient& client);
  void subscribe_later(SimClient& client, std::size_t server);
  void subscribe(Subscription& subscription);
  void listen(Subscription& subscription);
  void end(Subscription& subscription);
  bool is_piece_of(const std::vector<std::string>& log, const Subscription& subscription);

  CampaignStage& stage_;
  std::map<std::string, Times> published_ = {};
  std::deque<Subscription> subscriptions_ = {};
};

}  // namespace proa::redis
