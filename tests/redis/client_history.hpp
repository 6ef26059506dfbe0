#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "proa/testing/check/linearizability.hpp"
#include "server/redis/reply_parser.hpp"

namespace proa::redis {

/// What a client knows after a request.
enum class RequestResult : std::uint8_t { done, not_executed, unknown };
/// Every error but TIMEOUT says that the server did not execute the request.
RequestResult result_of(const std::optional<resp::ClientReply>& reply);

/// The requests of all Redis clients and their replies, by key. Threads: one at a time.
class ClientHistory {
 public:
  /// Adds a request, with or without a reply. Leaves out reads without an answer and refused
  /// writes, so that a later read of a refused write is a violation.
  RequestResult add(testing::Operation operation, const std::optional<resp::ClientReply>& reply,
                    Instant answered);
  /// Adds an operation that is no request of a client.
  void add(const testing::Operation& operation) { keys_[operation.key].push_back(operation); }

  /// Whether a request that changed the key was sent after `from` and answered before `until`.
  bool has_change(const std::string& key, Instant from, Instant until) const;

  std::vector<std::string> keys() const;
  std::vector<testing::Operation> operations() const;  ///< of all keys, one after the other
  /// The first key whose history is not linearizable, with a drawing.
  std::optional<std::string> violation(
      const testing::DataModel& model = testing::KeyValueModel{}) const;

 private:
  std::map<std::string, std::vector<testing::Operation>> keys_ = {};
};

}  // namespace proa::redis
