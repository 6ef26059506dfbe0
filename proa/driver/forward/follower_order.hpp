#pragma once

#include <algorithm>
#include <cstdint>
#include <map>

#include "proa/base/ids.hpp"

namespace proa::driver {

/// The commands of one follower, from its start to its end.
struct FollowerSession {
  ServerId follower = {};
  std::uint64_t session = 0;  ///< another one after each start
  friend auto operator<=>(const FollowerSession&, const FollowerSession&) = default;
};

/// Keeps a leader from taking a command of a follower twice, after a refusal, or after a later one.
/// A command can arrive late if the follower has dialled again. A follower that sends a refused
/// command again gives it a new number. Threads: the loop.
class FollowerOrder {
 public:
  static constexpr std::size_t kSessionsMax = 1024;  ///< then the longest silent one is forgotten

  /// False: the leader must refuse the command.
  bool take(const FollowerSession& from, std::uint64_t number) {
    const auto [found, is_new] = last_.try_emplace(from);
    if (!is_new && number <= found->second.number) return false;
    found->second = {.number = number, .taken_as = ++taken_};
    if (last_.size() > kSessionsMax) {
      const auto taken_as = [](const auto& session) { return session.second.taken_as; };
      last_.erase(std::ranges::min_element(last_, {}, taken_as));
    }
    return true;
  }

 private:
  struct Last {
    std::uint64_t number = 0;
    std::uint64_t taken_as = 0;  ///< counted over all sessions
  };
  std::map<FollowerSession, Last> last_;
  std::uint64_t taken_ = 0;
};

}  // namespace proa::driver
