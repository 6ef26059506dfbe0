#include "proa/store/peers_json.hpp"

#include <algorithm>
#include <boost/json.hpp>
#include <string>
#include <utility>

#include "proa/store/format/json_member.hpp"

namespace proa {
namespace {

namespace json = boost::json;

Failure invalid(const std::string& what) {
  return refused(
      Errc::invalid_config,
      "peers.json: " + what + R"(; write [{"id": "n1", "address": "10.0.0.1:7401"}, ...])");
}

Result<json::value> parse(std::string_view text) {
  constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  json::parser parser;
  boost::system::error_code error;
  const std::size_t taken = parser.write(text.data(), text.size(), error);
  if (!error) return parser.release();
  const auto line = std::ranges::count(text.substr(0, taken), '\n') + 1;
  return invalid("not valid JSON in line " + std::to_string(line) + ": " + error.message());
}

std::string text_of(const json::string& text) { return {text.data(), text.size()}; }

/// Go takes an absent member for an empty one.
Result<std::string> text_in(const json::object& object, const char* name) {
  const json::value* value = store::find_member(object, name);
  if (value == nullptr) return std::string{};
  if (!value->is_string()) return invalid(std::string{name} + " is not a text");
  return text_of(value->get_string());
}

Result<Server> server_of(const json::value& value) {
  if (value.is_string()) {
    const std::string address = text_of(value.get_string());
    return Server{.id = {address}, .address = {address}};
  }
  if (!value.is_object()) return invalid("a server is neither an object nor an address");
  const json::object& object = value.get_object();
  Server server;
  PROA_TRY(server.id.value, text_in(object, "id"));
  PROA_TRY(server.address.value, text_in(object, "address"));
  const json::value* non_voter = store::find_member(object, "non_voter");
  if (non_voter == nullptr) return server;
  if (!non_voter->is_bool()) return invalid("non_voter is neither true nor false");
  if (non_voter->get_bool()) server.suffrage = Suffrage::nonvoter;
  return server;
}

}  // namespace

Result<Configuration> parse_peers_json(std::string_view text) {
  PROA_TRY(const json::value parsed, parse(text));
  if (!parsed.is_array() && !parsed.is_null()) return invalid("not a list of servers");
  Configuration configuration;
  if (parsed.is_array()) {
    for (const json::value& value : parsed.get_array()) {
      PROA_TRY(Server server, server_of(value));
      configuration.servers.push_back(std::move(server));
    }
  }
  PROA_TRY(validate(configuration));
  return configuration;
}

}  // namespace proa
