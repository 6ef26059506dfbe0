#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "server/redis/client_observer.hpp"

namespace proa::server {

/// For the sections Commandstats and Errorstats of INFO. Threads: the loop.
class CommandCounts {
 public:
  struct OfCommand {
    const kv::Command* row = nullptr;
    std::uint64_t calls = 0;
    std::uint64_t microseconds = 0;
    std::uint64_t rejected = 0;
    std::uint64_t failed = 0;  ///< of the calls
  };
  using OfErrors = std::map<std::string, std::uint64_t, std::less<>>;  ///< by their first word

  void add(const AnsweredCommand& command) {
    if (!command.error.empty()) add_error(command.error);
    if (command.row == nullptr) return;
    OfCommand& counts = counts_of(*command.row);
    ++(command.has_run ? counts.calls : counts.rejected);
    counts.microseconds += command.microseconds;
    if (command.has_run && !command.error.empty()) ++counts.failed;
  }

  std::vector<OfCommand> commands() const;  ///< those that were sent, by name
  const OfErrors& errors() const { return errors_; }

 private:
  static constexpr std::size_t kSlots = 1024;  ///< more than a kv::CommandTable has rows
  static constexpr std::size_t kKindsOfErrorsMax = 128;

  OfCommand& counts_of(const kv::Command& row) {
    for (std::size_t place = std::hash<const void*>{}(&row) / sizeof row;; ++place) {
      OfCommand& slot = slots_[place % kSlots];
      if (slot.row == nullptr) slot.row = &row;
      if (slot.row == &row) return slot;
    }
  }
  void add_error(std::string_view reply);

  std::vector<OfCommand> slots_ = std::vector<OfCommand>(kSlots);  ///< a hash table
  OfErrors errors_ = {};
};

}  // namespace proa::server
