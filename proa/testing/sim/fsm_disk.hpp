#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>

namespace proa::testing {

/// The simulated disk of a state machine that has a storage of its own; see Workload::make_fsm_on.
/// It holds named files, and each write replaces one as a whole. After a crash, each file that was
/// not synced has its old or its new content. Threads: one.
class FsmDisk {
 public:
  /// Nothing: there is no such file.
  std::optional<std::string> read(const std::string& name) const {
    const auto found = files_.find(name);
    return found == files_.end() ? std::nullopt : std::optional{found->second};
  }
  void write(const std::string& name, std::string content) {
    unsynced_.try_emplace(name, read(name));
    files_[name] = std::move(content);
  }
  void remove(const std::string& name) {
    unsynced_.try_emplace(name, read(name));
    files_.erase(name);
  }
  /// Makes all earlier changes durable.
  void sync() { unsynced_.clear(); }

 private:
  friend class FsmDisks;

  std::map<std::string, std::string> files_;
  std::map<std::string, std::optional<std::string>> unsynced_;  ///< the durable content, by name
};

}  // namespace proa::testing
