#include "proa/driver/peers/header_check.hpp"

#include <algorithm>

namespace proa::driver {
namespace {

/// hashicorp/raft and earlier releases send no identity at all.
bool lacks_cluster(const MessageHeader& header) { return header.cluster == ClusterId{}; }

bool has_address(const Configuration& members, const ServerAddress& address) {
  return std::any_of(members.servers.begin(), members.servers.end(),
                     [&](const Server& member) { return member.address == address; });
}

struct SenderOf {
  const Sender& operator()(const AppendEntriesRequest& request) const { return request.leader; }
  const Sender& operator()(const RequestVoteRequest& request) const { return request.candidate; }
  const Sender& operator()(const RequestPreVoteRequest& request) const { return request.candidate; }
  const Sender& operator()(const TimeoutNowRequest& request) const { return request.leader; }
};

std::string text_of_sender(const Sender& sender) {
  return sender.id.value + " at " + sender.address.value;
}

}  // namespace

MessageHeader& header_of(Request& request) {
  return std::visit([](auto& message) -> MessageHeader& { return message.header; }, request);
}

MessageHeader& header_of(Reply& reply) {
  return std::visit([](auto& message) -> MessageHeader& { return message.header; }, reply);
}

const Sender& sender_of(const Request& request) { return std::visit(SenderOf{}, request); }

Result<void> check_request(const MessageHeader& header, const Sender& from,
                           const Membership& receiver, const Configuration& members) {
  const ClusterId theirs = header.cluster.value_or(ClusterId{});
  if (are_different(theirs, receiver.cluster)) {
    return refused(Errc::protocol_error,
                   "this is " + receiver.server.value + " of cluster " +
                       to_string(receiver.cluster) + ", but " + text_of_sender(from) +
                       " belongs to cluster " + to_string(theirs) +
                       "; its requests are refused. Correct the address in its configuration");
  }
  const bool is_named = receiver.cluster != ClusterId{};
  if (is_named && lacks_cluster(header) && !has_address(members, from.address)) {
    return refused(Errc::protocol_error,
                   "this is " + receiver.server.value + " of cluster " +
                       to_string(receiver.cluster) + ", but " + text_of_sender(from) +
                       " knows no cluster and is no member of this one; its requests are refused. "
                       "Correct the address in its configuration");
  }
  if (header.server.value.empty() || header.server == receiver.server) return {};
  return refused(Errc::protocol_error,
                 "this is " + receiver.server.value + ", but " + text_of_sender(from) +
                     " looks for " + header.server.value +
                     " here; its requests are refused. Correct the address in its configuration");
}

bool is_in_other_cluster(const MessageHeader& header, const Server& peer, ClusterId ours) {
  return header.server == peer.id && are_different(header.cluster.value_or(ClusterId{}), ours);
}

/// As in PeerLink::header, a server that is named by its address may have another id.
Result<void> check_reply(const MessageHeader& header, const Server& peer, ClusterId ours) {
  const bool is_named_by_address = peer.id.value == peer.address.value;
  const bool is_other_cluster = are_different(header.cluster.value_or(ClusterId{}), ours);
  const bool is_other_server =
      !header.server.value.empty() && header.server != peer.id && !is_named_by_address;
  if (!is_other_cluster && !is_other_server) return {};
  const std::string place = "at " + peer.address.value + ", the address of " + peer.id.value + ", ";
  if (!is_other_cluster)
    return refused(Errc::protocol_error, place + header.server.value + " answers");
  return refused(Errc::protocol_error, place + "a server of cluster " + to_string(*header.cluster) +
                                           " answers; this server belongs to cluster " +
                                           to_string(ours));
}

}  // namespace proa::driver
