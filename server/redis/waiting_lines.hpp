#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "kv/events.hpp"
#include "kv/limits.hpp"
#include "proa/base/fn.hpp"

namespace proa::server {

/// Decides which blocked clients look at a key that has changed.
///
/// Clients that compete for the same elements of a key stand in one line. A change wakes the first
/// one. If none of the woken clients finds the key empty, the next round wakes twice as many. So N
/// elements reach N clients in log N rounds, and one element causes one write. Threads: the loop.
class WaitingLines {
  struct Line;

 public:
  /// A client. It must not move while it is in a line.
  struct Member {
    std::uint64_t client = 0;
    std::uint64_t arrival = 0;  ///< lower ones are woken first

    // Set by WaitingLines.
    std::vector<Line*> lines = {};
    Line* woken_by = nullptr;
    bool is_resting = false;
    bool has_missed_change = false;
  };
  enum class Cause : std::uint8_t {
    none,
    passed_on,  ///< the store of this server may still show what other clients have taken
    change
  };
  /// It must not call this object. The member then has to rest or to leave.
  using Wake = Fn<void(std::uint64_t client, Cause cause)>;

  explicit WaitingLines(Wake wake) : wake_(std::move(wake)) {}

  /// Members with the same `kind` compete. Those with an empty one take nothing, so all are woken.
  /// A new member is awake.
  void join(Member& member, std::uint8_t database, std::span<const std::string> keys,
            const std::string& kind);
  /// It has found nothing. It may be woken inside this call.
  void rest(Member& member);
  /// It has found something without being woken. True: it rests, since others came earlier.
  bool give_way(Member& member);
  void leave(Member& member);
  void on_events(const kv::Events& events);

 private:
  using LinesOfKey = std::map<std::string, Line>;  ///< by kind
  using Keys = std::map<std::string, LinesOfKey, std::less<>>;
  struct Line {
    std::uint8_t database = 0;
    const std::string* key = nullptr;
    const std::string* kind = nullptr;
    std::map<std::uint64_t, Member*> members = {};  ///< by arrival
    Cause cause = Cause::none;                      ///< for the next round
    // Of the present or last round.
    std::size_t awake = 0;
    std::size_t served = 0;
    bool was_empty = false;
  };

  static void end_turn(Member& member, bool has_found_nothing);
  void begin_round(Line& line);
  void wake_all(Line& line);
  void erase(const Line& line);

  Wake wake_;
  std::array<Keys, kv::kDatabases> databases_ = {};
};

}  // namespace proa::server
