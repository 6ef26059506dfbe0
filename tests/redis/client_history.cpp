#include "tests/redis/client_history.hpp"

#include <algorithm>

namespace proa::redis {
namespace {

using resp::ClientReply;
using resp::ReplyType;
using testing::Operation;

/// For one key with some 2000 operations. Each step remembers a bit for each of them.
constexpr testing::SearchLimits kSearch = {.steps_max = 1'000'000};

/// The answer in the terms of testing::Operation. Not for errors.
testing::Value answer_to(Operation::Kind kind, const ClientReply& reply) {
  // EXISTS, DEL, PEXPIRE and PERSIST answer 0 if they find no such key.
  const bool found_none =
      reply.type == ReplyType::nil || (reply.type == ReplyType::integer && reply.text == "0");
  switch (kind) {
    case Operation::Kind::write:
      return std::nullopt;
    case Operation::Kind::compare_and_set:
    case Operation::Kind::remove:
      return found_none ? "no" : "yes";
    case Operation::Kind::read:
    case Operation::Kind::increment:
      break;
  }
  if (found_none) return std::nullopt;
  return reply.text;
}

}  // namespace

RequestResult result_of(const std::optional<ClientReply>& reply) {
  if (!reply) return RequestResult::unknown;
  if (reply->type != ReplyType::error) return RequestResult::done;
  return reply->text.starts_with("TIMEOUT") ? RequestResult::unknown : RequestResult::not_executed;
}

RequestResult ClientHistory::add(Operation operation, const std::optional<ClientReply>& reply,
                                 Instant answered) {
  const RequestResult result = result_of(reply);
  const bool is_read = operation.kind == Operation::Kind::read;
  if (result == RequestResult::not_executed || (is_read && result == RequestResult::unknown))
    return result;
  if (result == RequestResult::done) {
    operation.answer = answer_to(operation.kind, *reply);
    operation.answered = answered;
  }
  keys_[operation.key].push_back(std::move(operation));
  return result;
}

bool ClientHistory::has_change(const std::string& key, Instant from, Instant until) const {
  const auto found = keys_.find(key);
  if (found == keys_.end()) return false;
  return std::ranges::any_of(found->second, [&](const Operation& operation) {
    const bool changes =
        operation.kind != Operation::Kind::read && operation.answer != testing::Value{"no"};
    return changes && operation.called > from && operation.answered && *operation.answered < until;
  });
}

std::vector<std::string> ClientHistory::keys() const {
  std::vector<std::string> keys;
  for (const auto& [key, operations] : keys_)
    keys.push_back(key);
  return keys;
}

std::vector<Operation> ClientHistory::operations() const {
  std::vector<Operation> all;
  for (const auto& [key, operations] : keys_)
    all.append_range(operations);
  return all;
}

std::optional<std::string> ClientHistory::violation(const testing::DataModel& model) const {
  for (const auto& [key, operations] : keys_) {
    const testing::Judgement found = testing::judge(operations, model, kSearch);
    // The search ends early only where it finds an order, so a lost write is the likely cause.
    if (found.verdict == testing::Verdict::undecided)
      return "linearizability: " + key + ": no order is found within the limit of the search";
    if (found.verdict != testing::Verdict::not_linearizable) continue;
    return "linearizability: " + key + ": " + found.drawing;
  }
  return std::nullopt;
}

}  // namespace proa::redis
