#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "proa/base/guarded.hpp"
#include "server/replica/raft_view.hpp"
#include "server/replica/subscriber_counts.hpp"

namespace proa::server {

// Calls to the leader, only at level 2; see forwarded_messages.hpp.
//
//   report  request  text id of the server; u64 number of the report; u32 number of topics; each
//                    u8 its TopicKind, bytes its name, u32 its subscribers
//           answer   empty
//   count   request  a kv::Batch
//           answer   kv::Replies
//
// Report 0 has all topics of the server. Each later one has those that have changed, and is refused
// unless the leader has the one before.
inline constexpr std::uint8_t kCallReportSubscribers = 35;
inline constexpr std::uint8_t kCallCountSubscribers = 36;

SharedBytes encode_report(const ServerId& server, std::uint64_t number,
                          const ByTopic<std::uint32_t>& counts);

/// What a leader knows of the subscribers of all servers. It begins anew in each term. Scripts
/// get the counts that it has at that moment. Threads: the loop.
class SubscriberCensus : public std::enable_shared_from_this<SubscriberCensus> {
 public:
  /// The subscribers of a server that has sent no report for so long count no more.
  static constexpr Duration kLapse = std::chrono::seconds{4};

  explicit SubscriberCensus(std::shared_ptr<const RaftView> view);

  void follow();  ///< call it after each change of the view
  /// Errors: not_leader; busy, the caller tries again; protocol_error.
  Result<SharedBytes> on_call(std::uint8_t kind, const SharedBytes& body);

 private:
  struct Reporter {
    std::uint64_t next_number = 0;
    Instant heard_at = {};
  };
  Result<SharedBytes> take_report(const SharedBytes& body, SubscriberCounts& counts);
  void drop_silent();
  void drop_silent_later();
  bool has_heard_all() const;

  std::shared_ptr<const RaftView> view_;
  Term term_ = {};  ///< in which this server leads
  Instant began_at_ = {};
  bool is_complete_ = false;
  std::map<ServerId, Reporter> reporters_ = {};
  bool has_timer_ = false;
  /// Scripts read them on the fsm lane. Nothing: this server does not lead.
  using Counts = Guarded<std::optional<SubscriberCounts>>;
  std::shared_ptr<Counts> counts_ = std::make_shared<Counts>();
};

}  // namespace proa::server
