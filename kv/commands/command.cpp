#include "kv/commands/command.hpp"

#include <algorithm>
#include <iterator>

#include "kv/integer.hpp"

namespace proa::kv {

void Command::find_keys(Args args, std::vector<std::size_t>& positions) const {
  positions.clear();
  const std::int64_t size = std::ssize(args);
  const auto add = [&](std::int64_t first, std::int64_t last, std::int64_t step) {
    for (std::int64_t at = first; at <= last && at < size; at += step)
      positions.push_back(static_cast<std::size_t>(at));
  };
  if (keys.first > 0) add(keys.first, keys.last < 0 ? size + keys.last : keys.last, keys.step);
  if (keys.count_at > 0 && keys.count_at < size) {
    const auto count = parse_integer(args[static_cast<std::size_t>(keys.count_at)]).value_or(0);
    if (count > 0 && count <= (size - keys.count_at - 1) / keys.count_step)
      add(keys.count_at + 1, keys.count_at + count * keys.count_step, keys.count_step);
  }
  if (keys.find != nullptr) keys.find(args, positions);
}

}  // namespace proa::kv
