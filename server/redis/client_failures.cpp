#include <utility>

#include "server/redis/client_connection.hpp"
#include "server/redis/error_text.hpp"

// What an error of the cluster means for the rest of a pipeline. go-redis sends a whole pipeline
// again if its first reply is CLUSTERDOWN or TRYAGAIN, or if its replies take more than 5 s.
// A write of the first attempt that is still executed would then happen twice. So the first
// command gets TIMEOUT instead, unless all later requests are taken and their writes refused. A
// pipeline begins when the connection has no open request.

namespace proa::server {
namespace {

/// nullptr unless the reply is known and asks the client to repeat the command.
kv::Refusal* repeatable_refusal(ExpectedReply& expected) {
  auto* const refusal = std::get_if<kv::Refusal>(std::get_if<kv::Reply>(&expected.reply));
  return refusal != nullptr && asks_to_repeat(refusal->text) ? refusal : nullptr;
}

}  // namespace

void ClientConnection::note_failure(std::uint64_t number, const Error& error) {
  const bool lacks_leader = error.code == Errc::not_leader;
  if (lacks_leader && error.outcome == Outcome::not_executed && no_leader_ == nullptr)
    no_leader_ = std::make_unique<Error>(error);
  if (number == pipeline_start_) first_has_failed_ = true;
}

/// Requests that were received and have waited behind a command do not wait for a leader a second
/// time. The next receive() ends this: what is still in the socket may be new.
std::optional<Error> ClientConnection::refusal_of_batches() {
  if (overdue_ != nullptr) return *overdue_;
  if (no_leader_ != nullptr && session_.server->replica->status().leader) no_leader_.reset();
  return no_leader_ == nullptr ? std::nullopt : std::optional{*no_leader_};
}

bool ClientConnection::has_waiting_requests() {
  return !is_finishing_ && (request_ || has_further_input());
}

/// Runs before the replies leave.
void ClientConnection::follow_failures() {
  if (has_waiting_requests()) {
    submit_batches();
    if (wait_is_over()) handle_requests();
  }
  const bool goes_on = has_waiting_requests();
  if (!goes_on) no_leader_.reset();
  if (!std::exchange(first_has_failed_, false)) return;
  kv::Refusal* const first = repeatable_refusal(replies_.at(pipeline_start_));
  if (first != nullptr && (goes_on || has_unrefused_write()))
    first->text = error_text_of_pipeline(first->text);
}

bool ClientConnection::has_unrefused_write() {
  for (std::uint64_t number = pipeline_start_; number < replies_.next_number(); ++number) {
    ExpectedReply& expected = replies_.at(number);
    if (expected.route == Route::write && repeatable_refusal(expected) == nullptr) return true;
  }
  return false;
}

}  // namespace proa::server
