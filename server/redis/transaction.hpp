#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "kv/batch.hpp"
#include "server/redis/held_commands.hpp"

namespace proa::server {

/// The commands since MULTI.
struct Transaction {
  HeldCommands commands = {};
  std::size_t bytes = 0;     ///< of their requests
  kv::Flags flags = 0;       ///< that any of them has
  kv::Context context = {};  ///< of the next one
  bool has_error = false;    ///< a command was refused, so EXEC will be, too
};

/// The keys since WATCH.
class WatchedKeys {
 public:
  /// `versions`: the store's reply to WATCH. False: it has no version for each key.
  bool add(std::uint8_t database, kv::Args keys, std::string_view versions);
  /// EXEC then replies as if a key had changed.
  void fail() { has_failed_ = true; }

  bool has_failed() const { return has_failed_; }
  std::size_t size() const { return keys_.size(); }
  std::size_t bytes() const { return bytes_; }  ///< at least those that they need in a batch
  std::vector<kv::WatchedKey> views() const;

 private:
  struct Key {
    std::uint8_t database = 0;
    std::string name = {};
    std::int64_t version = 0;
  };

  std::vector<Key> keys_ = {};
  std::size_t bytes_ = 0;
  bool has_failed_ = false;
};

}  // namespace proa::server
