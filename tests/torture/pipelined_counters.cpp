#include "tests/torture/pipelined_counters.hpp"

#include <algorithm>

#include "kv/integer.hpp"

namespace proa::torture {
namespace {

using redis::RequestResult;

constexpr std::size_t kRequests = 128;

bool is_increment(std::size_t position) { return position % 3 != 0; }

std::optional<resp::ClientReply> next_reply(cli::RedisClient& client) {
  auto reply = client.receive();
  return reply ? std::optional{*std::move(reply)} : std::nullopt;
}

/// No crash and no pause explains a reply that is not of this form.
bool has_right_form(bool increments, const resp::ClientReply& reply) {
  if (reply.type != resp::ReplyType::error)
    return increments == (reply.type == resp::ReplyType::integer);
  return !reply.text.starts_with("ERR") && !reply.text.contains("does not fit");
}

}  // namespace

void PipelinedCounters::add_counter() {
  counters_.push_back({.key = name_ + ":" + std::to_string(counters_.size())});
}

bool PipelinedCounters::send(cli::RedisClient& client) {
  Counter& counter = counters_.back();
  std::vector<cli::RedisClient::Command> requests;
  requests.reserve(kRequests);
  for (std::size_t at = 0; at < kRequests; ++at)
    requests.push_back({is_increment(at) ? "INCR" : "GET", counter.key});
  const auto sent = client.send_all(requests);
  if (!sent && sent.error().outcome == Outcome::not_executed) return false;
  bool is_connected = sent.has_value();
  bool are_done = true;
  for (std::size_t at = 0; at < kRequests; ++at) {
    // The last replies before a crash count too.
    const auto reply = is_connected ? next_reply(client) : std::nullopt;
    is_connected = reply.has_value();
    if (check(counter, is_increment(at), reply) != RequestResult::done) are_done = false;
  }
  // An increment with an unknown outcome would hide one that is executed twice.
  if (counter.least < counter.most) add_counter();
  return are_done;
}

bool PipelinedCounters::read_all(cli::RedisClient& client) {
  return std::ranges::all_of(counters_, [&](Counter& counter) {
    const auto reply = client.run({"GET", counter.key});
    return reply && check(counter, false, *reply) == RequestResult::done;
  });
}

RequestResult PipelinedCounters::check(Counter& counter, bool increments,
                                       const std::optional<resp::ClientReply>& reply) {
  const auto violated = [&](const std::string& why) {
    if (violation_ || !reply) return;
    violation_ = (increments ? "INCR " : "GET ") + counter.key + " has the reply '" + reply->text +
                 "', " + why;
  };
  if (reply && !has_right_form(increments, *reply)) violated("which is of the wrong kind");
  const RequestResult result = redis::result_of(reply);
  if (increments && result != RequestResult::not_executed) ++counter.most;
  if (!reply || result != RequestResult::done) return result;
  if (increments) {
    ++counter.least;
    ++acknowledged_;
  }
  const std::int64_t value =
      reply->type == resp::ReplyType::nil ? 0 : kv::parse_integer(reply->text).value_or(-1);
  if (value < counter.least || value > counter.most) {
    violated("but the earlier requests allow only " + std::to_string(counter.least) + " to " +
             std::to_string(counter.most));
  }
  counter.least = value;
  return result;
}

}  // namespace proa::torture
