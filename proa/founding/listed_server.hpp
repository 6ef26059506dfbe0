#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "proa/base/ids.hpp"

namespace proa::founding {

/// A server of the list given with `--cluster`.
struct ListedServer {
  std::string name = {};
  ServerAddress address = {};  ///< for other servers
  Suffrage suffrage = Suffrage::voter;
  friend bool operator==(const ListedServer&, const ListedServer&) = default;
};

/// `n1=h1:7401,n2=h2:7401`, as it is given with `--cluster`.
std::string to_string(const std::vector<ListedServer>& cluster);

/// The name in an id of `proa serve`: the part before the `#`, which its incarnation follows.
std::string_view name_of(const ServerId& id);

}  // namespace proa::founding
