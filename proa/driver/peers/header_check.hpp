#pragma once

#include <set>

#include "proa/base/result.hpp"
#include "proa/model/configuration.hpp"
#include "proa/model/messages.hpp"

namespace proa::driver {

MessageHeader& header_of(Request& request);
MessageHeader& header_of(Reply& reply);
const Sender& sender_of(const Request& request);

/// A server and its cluster, 0 if that is not known yet.
struct Membership {
  ServerId server = {};
  ClusterId cluster = {};
};

/// Checks a request before the core gets it. A wrong address in a configuration brings requests for
/// another server or of another cluster here; a vote or an entry of them would mix the two
/// clusters. A sender that does not know its cluster yet must have the address of one of the
/// receiver's `members`. Errors: protocol_error.
Result<void> check_request(const MessageHeader& header, const Sender& from,
                           const Membership& receiver, const Configuration& members);

/// Checks a reply of `peer`, where another server may listen. `ours` is the sender of the request.
/// Errors: protocol_error.
Result<void> check_reply(const MessageHeader& header, const Server& peer, ClusterId ours);

/// Whether `peer` itself replied, and belongs to another cluster.
bool is_in_other_cluster(const MessageHeader& header, const Server& peer, ClusterId ours);

/// Tells which senders were not refused before. Forgets them if there are too many.
class RefusedSenders {
 public:
  static constexpr std::size_t kSendersMax = 64;
  bool is_new(const Sender& sender) {
    if (known_.size() >= kSendersMax) known_.clear();
    return known_.emplace(sender.id, sender.address).second;
  }

 private:
  std::set<std::pair<ServerId, ServerAddress>> known_;
};

}  // namespace proa::driver
