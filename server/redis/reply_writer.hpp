#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "kv/level1/reply.hpp"

namespace proa::resp {

enum class Protocol : std::uint8_t { resp2 = 2, resp3 = 3 };

/// Appends encoded replies to a string. In RESP2, types that only RESP3 has are replaced as Redis
/// does: a map by an array, for example.
class ReplyWriter {
 public:
  ReplyWriter(Protocol protocol, std::string& into) : protocol_(protocol), into_(into) {}

  void simple(std::string_view text);  ///< one line
  /// `text` begins with a word like ERR. Line breaks become spaces.
  void error(std::string_view text);
  void integer(std::int64_t value);
  void bulk(std::string_view value);
  void nil();
  void nil_array();                      ///< instead of an array
  void array(std::size_t count);         ///< that many replies follow
  void map(std::size_t count);           ///< that many pairs of replies follow
  void set(std::size_t count);           ///< that many replies follow
  void verbatim(std::string_view text);  ///< text for people
  void reply(const kv::Reply& reply);

 private:
  void head(char type, std::uint64_t number);

  Protocol protocol_;
  std::string& into_;
};

}  // namespace proa::resp
