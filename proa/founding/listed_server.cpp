#include "proa/founding/listed_server.hpp"

namespace proa::founding {

std::string to_string(const std::vector<ListedServer>& cluster) {
  std::string text;
  for (const ListedServer& server : cluster) {
    text += (text.empty() ? "" : ",") + server.name + "=" + server.address.value;
    if (server.suffrage != Suffrage::voter) text += " (nonvoter)";
  }
  return text;
}

std::string_view name_of(const ServerId& id) {
  return std::string_view{id.value}.substr(0, id.value.find('#'));
}

}  // namespace proa::founding
