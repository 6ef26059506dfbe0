#include "server/redis/command_counts.hpp"

#include <algorithm>
#include <iterator>

namespace proa::server {

std::vector<CommandCounts::OfCommand> CommandCounts::commands() const {
  std::vector<OfCommand> all;
  std::ranges::copy_if(slots_, std::back_inserter(all),
                       [](const OfCommand& slot) { return slot.row != nullptr; });
  std::ranges::sort(all, {}, [](const OfCommand& one) { return one.row->name; });
  return all;
}

void CommandCounts::add_error(std::string_view reply) {
  const std::string_view word = reply.substr(1, reply.find_first_of(" \r") - 1);
  if (const auto found = errors_.find(word); found != errors_.end()) {
    ++found->second;
  } else if (errors_.size() < kKindsOfErrorsMax) {
    errors_.emplace(word, 1);
  }
}

}  // namespace proa::server
