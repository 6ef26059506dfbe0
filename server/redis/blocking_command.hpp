#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "kv/batch.hpp"

namespace proa::server {

/// A command with kv::kBlocking outside a transaction.
struct BlockingCommand {
  const kv::Command* row = nullptr;
  kv::Context context = {};
  std::vector<std::string> args = {};

  /// A batch with TYPE for each of `typed_keys`, and then this command.
  SharedBytes encode(std::uint64_t origin, std::uint64_t users_version,
                     std::span<const std::string> typed_keys) const;
  /// Removes the replies to TYPE from those to such a batch. True: a key has the command's type.
  bool take_types(kv::Replies& replies) const;
  /// See WaitingLines::join. `keys`: for how many the command waits.
  std::string kind(std::size_t keys) const;
  /// It then goes on waiting while its keys have other types, as in Redis.
  bool waits_for_its_type() const { return row->group != kv::Group::stream || !row->is_entry(); }
};

}  // namespace proa::server
