#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "proa/port/fsm.hpp"

namespace proa::testing {

/// Compares the commands that servers apply with the drafts of their leaders. It knows a command by
/// its bytes, so it passes over a replacement that a client has sent as an unmarked command too.
/// Threads: one.
class DraftChecker {
 public:
  /// A leader has asked Fsm::needs_draft.
  void asked(ByteView command, bool is_marked);
  /// What the draft of one command has seen and made.
  struct Draft {
    Committed entry = {};  ///< with the replacement
    /// The entries before the round that the state machine had not applied, as far as it knows.
    IndexRange unapplied = {};
  };
  void drafted(const Draft& draft);

  bool is_drafted(const Committed& entry) const { return known(entry.command) != nullptr; }
  /// What is wrong if a server applies this entry. `is_command` tells of committed entries.
  std::optional<std::string> check(const Committed& entry,
                                   const std::function<bool(LogIndex)>& is_command) const;

 private:
  struct Place {
    WallTime time = {};
    IndexRange unapplied = {};
  };
  struct Known {
    bool may_lack_draft = false;
    std::map<LogPosition, Place> places = {};  ///< of the latest draft for each
  };
  const Known* known(ByteView command) const;

  std::map<std::uint64_t, Known> commands_;  ///< by hash
};

}  // namespace proa::testing
