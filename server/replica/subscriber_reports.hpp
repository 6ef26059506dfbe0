#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "proa/transport/leader_peer.hpp"
#include "server/replica/cluster_level.hpp"
#include "server/replica/replica.hpp"
#include "server/replica/subscriber_census.hpp"

namespace proa::server {

/// Tells the SubscriberCensus of the leader the subscribers of this server, one report at a time,
/// and asks it for those of the cluster. Without subscribers it sends one report in a term.
/// Threads: the loop.
class SubscriberReports : public std::enable_shared_from_this<SubscriberReports> {
 public:
  static constexpr Duration kRenewal = std::chrono::seconds{1};

  SubscriberReports(std::shared_ptr<const RaftView> view, std::shared_ptr<ClusterLevel> level,
                    std::shared_ptr<CallPort> calls);

  void follow();  ///< call it after each change of the view
  SubscriberCensus& census() { return *census_; }

  // As the functions of Replica.
  void set(TopicKind kind, const std::string& name, std::uint32_t count);
  void confirm(ReplyDone done);
  void count(SharedBytes questions, ReplyDone done);

 private:
  std::optional<Error> obstacle() const;
  void call(std::uint8_t kind, SharedBytes body, CallPeer::Done done);
  void report_after(Duration pause);
  void report();
  void on_reported(const Result<SharedBytes>& answer);

  std::shared_ptr<const RaftView> view_;
  std::shared_ptr<ClusterLevel> level_;
  LeaderPeer leader_;
  std::shared_ptr<SubscriberCensus> census_ = std::make_shared<SubscriberCensus>(view_);
  Term term_ = {};  ///< of the known leader

  ByTopic<std::uint32_t> own_ = {};      ///< none is 0
  ByTopic<std::uint32_t> changed_ = {};  ///< since the last report; empty if the next is the first
  std::uint64_t next_number_ = 0;
  bool is_reporting_ = false;
  std::optional<Instant> due_ = {};  ///< of the next report
  TimerId timer_ = {};
  std::vector<ReplyDone> waiting_ = {};  ///< for the next report
};

}  // namespace proa::server
