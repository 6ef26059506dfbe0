#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "proa/base/logger.hpp"

namespace proa {

/// Closes the longest idle connection if `connections_max` are open. Connections to machines that
/// failed without closing them would pile up otherwise. A peer that still needs the connection
/// dials again. Threads: the loop.
template <class Connection, class Context>
void make_room(std::map<std::uint64_t, std::shared_ptr<Connection>>& accepted,
               const Context& context) {
  const std::size_t most = context.options.connections_max;
  if (accepted.empty() || accepted.size() < most) return;
  const auto idlest = std::ranges::min_element(
      accepted, {}, [](const auto& numbered) { return numbered.second->heard_at(); });
  context.log(LogLevel::warn, "connection from " + idlest->second->remote() +
                                  " is closed: it was idle longest and connections_max = " +
                                  std::to_string(most) + " is reached");
  idlest->second->close();
  accepted.erase(idlest);
}

}  // namespace proa
