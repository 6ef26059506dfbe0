#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "kv/rdb/checksum.hpp"
#include "proa/base/detail/byte_order.hpp"

namespace proa::kv::rdb {

/// The dump with this type and value.
inline std::string framed(std::string body, std::uint16_t version = 9) {
  body += text_of(little_endian(version));
  return body.append(text_of(little_endian(checksum_of(view_of(body)))));
}

/// Ignores spaces.
inline std::string bytes_of_hex(std::string_view hex) {
  std::string bytes;
  for (std::size_t at = hex.find_first_not_of(' '); at < hex.size();
       at = hex.find_first_not_of(' ', at + 2)) {
    bytes += static_cast<char>(std::stoi(std::string(hex.substr(at, 2)), nullptr, 16));
  }
  return bytes;
}

struct Sample {
  std::string_view hex = {};  ///< type and value
  std::uint16_t version = 9;
  std::string_view command = {};  ///< reads the key k
  std::string_view reply = {};

  std::string dump() const { return framed(bytes_of_hex(hex), version); }
};

/// One value in each encoding.
inline constexpr auto kSamples = std::to_array<Sample>({
    {"00 c3 05 0a 0061 e00000", 9, "GET k", "'aaaaaaaaaa'"},
    {"01 02 0161 c1 00ff", 9, "LRANGE k 0 -1", "['a' '-256']"},
    {"02 02 0161 0162", 9, "SMISMEMBER k a b c", "[1 1 0]"},
    {"03 03 0161 03312e35 0162 fe 0163 ff", 9, "ZRANGE k 0 -1", "['c' 'a' 'b']"},
    {"04 01 0161 0162", 9, "HMGET k a", "['b']"},
    {"05 02 0161 0000000000000040 0162 000000000000f83f", 9, "ZRANGE k 0 -1", "['b' 'a']"},
    {"0a 33 33000000 2b000000 0800 000161 03fd 02feff 03c00080 04f0000080 05d000000080"
     "06e00000000000000080 0a800000000162 ff",
     9, "LRANGE k 0 -1",
     "['a' '12' '-1' '-32768' '-8388608' '-2147483648' '-9223372036854775808' 'b']"},
    {"0b 0c 02000000 02000000 ffff 0500", 9, "SMISMEMBER k -1 5 0", "[1 1 0]"},
    {"0c 18 18000000 15000000 0400 000161 0303312e35 050162 03f8 ff", 9, "ZRANGE k 0 -1",
     "['a' 'b']"},
    {"0d 16 16000000 0d000000 ffff 000161 fe03000000400162 ff", 9, "HMGET k a", "['b']"},
    {"0e 02 0e 0e000000 0a000000 0100 000161 ff 0d 0d000000 0a000000 0100 00f1 ff", 9,
     "LRANGE k 0 -1", "['a' '0']"},
    {"0f 01 10 0000000000000001 0000000000000001"
     "1d 1d000000 0a00 0101 0001 0101 816102 0001 0201 0001 0001 816202 0401 ff 01 0101"
     "01 0167 0101 01 0000000000000001 0000000000000001 0100000000000000 01"
     "01 0163 0100000000000000 01 0000000000000001 0000000000000001",
     9, "XPENDING k g", "[1 '1-1' '1-1' [['c' '1']]]"},
    {"10 0d 0d000000 0200 816102 dfff02 ff", 10, "HMGET k a", "['-1']"},
    {"11 0c 0c000000 0200 816102 0701 ff", 10, "ZCOUNT k 7 7", "1"},
    {"12 02 01 0161 02 0a 0a000000 0100 816202 ff", 10, "LRANGE k 0 -1", "['a' 'b']"},
    {"13 00 00 0101 0000 0101 01 01 0167 0101 01 00 00", 10, "XLEN k", "0"},
    {"14 0a 0a000000 0100 816102 ff", 11, "SISMEMBER k a", "1"},
    {"15 00 00 0101 0000 0000 01 01 0167 0101 01 00 01 0163 0100000000000000 ffffffffffffffff 00",
     11, "XGROUP CREATECONSUMER k g c", "0"},
    {"16 02 0161 c001 ffffffffffffffff 0162 c002 00409452a3030000", 80,
     "HPEXPIRETIME k FIELDS 2 a b", "[-1 4000000000000]"},
    {"18 00409452a3030000 02 01 0162 c002 00 0161 c001", 12, "HPEXPIRETIME k FIELDS 2 a b",
     "[-1 4000000000000]"},
    {"19 00409452a3030000 1d 1d000000 0600 816202 0201 f400409452a303000009 816102 0101 0001 ff",
     12, "HPEXPIRETIME k FIELDS 2 a b", "[-1 4000000000000]"},
    {"1a 00 00 0101 0000 0000 01 00 05 05 01 0170 01 016d 81000003a352944000 01 01 00", 13,
     "XADD k IDMP p m * a b", "'4000000000000-1'"},
    {"1b 00 00 0101 0000 0000 01 01 0167 0101 01"
     "01 0000000000000001 0000000000000001 0000000000000000 01 00"
     "01 0000000000000001 0000000000000001 4064 4064 00 00 00",
     14, "XPENDING k g - + 1 c", "[]"},
});

/// Adds the end and the checksum.
inline std::string ended_file(std::string start) {
  start += '\xFF';
  return start.append(text_of(little_endian(checksum_of(view_of(start)))));
}

/// Has each opcode that can be skipped, and the samples of one program. Their keys are letters.
inline std::string sample_file(bool is_valkey) {
  std::string file = is_valkey ? "VALKEY080" : "REDIS0014";
  file += bytes_of_hex(
      "fa 0161 c040"                                         // a field
      "f7 81 b5eb2db72a5ed403 02 02 05 0178 03 00000000 00"  // data of a module
      "f5 0163"                                              // a library
      "fe 03 fb 1f 02 f4 01 02 03"                           // database 3 and sizes
      "fc 00409452a3030000 f8 05 00 0131 0176"               // the key 1
      "fd ffffff7f f9 05 00 0132 0176"                       // the key 2
      "fe 00");
  for (char name = 'A'; const Sample& sample : kSamples) {
    const bool is_shared = sample.version <= 11;
    if (!is_shared && is_valkey != (sample.version == 80)) continue;
    file += bytes_of_hex(sample.hex).insert(1, {'\x01', name++});
  }
  return ended_file(file);
}

}  // namespace proa::kv::rdb
