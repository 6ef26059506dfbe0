#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "proa/base/result.hpp"

// RDB is the format of the snapshots of Redis and Valkey. Up to version 11 both have the same
// format. Later versions of Valkey begin at 80, and number their new types differently.

namespace proa::kv::rdb {

inline constexpr std::uint16_t kRedis5 = 9;
inline constexpr std::uint16_t kRedis70 = 10;
inline constexpr std::uint16_t kRedis72 = 11;
inline constexpr std::uint16_t kRedis74 = 12;
inline constexpr std::uint16_t kRedis88 = 14;
inline constexpr std::uint16_t kRedisVersionMax = 17;  ///< it only adds types, which are refused
inline constexpr std::uint16_t kValkey9 = 80;

constexpr bool is_known_version(std::uint16_t version) {
  return version <= kRedisVersionMax || version == kValkey9;
}

/// The types of values that Proa reads, with the numbers of Redis.
enum class Encoding : std::uint16_t {
  string = 0,
  list = 1,
  set = 2,
  sorted_set_with_texts = 3,
  hash = 4,
  sorted_set = 5,
  list_ziplist = 10,
  set_intset = 11,
  sorted_set_ziplist = 12,
  hash_ziplist = 13,
  list_of_ziplists = 14,
  stream = 15,
  hash_listpack = 16,
  sorted_set_listpack = 17,
  list_of_listpacks = 18,
  stream_with_history = 19,
  set_listpack = 20,
  stream_with_activity = 21,
  hash_with_deadlines = 24,
  hash_listpack_with_deadlines = 25,
  stream_with_producers = 26,
  stream_with_released = 27,
  valkey_hash_with_deadlines = 256 + 22
};

/// A file has `REDIS` or `VALKEY`, its version up to the ninth byte, and records. Each record
/// begins with one of these, or with the type of a value, which its key and the value follow.
enum class Opcode : std::uint8_t {
  key_metadata = 243,  ///< of modules; in Valkey a migration of slots
  slot_sizes = 244,
  library = 245,
  library_of_candidate = 246,
  module_data = 247,
  idle_time = 248,
  frequency = 249,
  field = 250,  ///< a name and a text about the file
  database_sizes = 251,
  deadline = 252,  ///< of the next key; 8 bytes of milliseconds
  deadline_in_seconds = 253,
  database = 254,
  end = 255  ///< the checksum of all bytes up to here follows; 0: none
};

/// The error names the type. Errors: unsupported_protocol.
Result<Encoding> encoding_of(std::uint8_t type, std::uint16_t version);
/// The first version that has it, but at least kRedis5.
std::uint16_t version_of(Encoding encoding);

// The first byte of a length has it in 6 bits, or is one of these.
inline constexpr std::uint8_t kLength14 = 0x40;  ///< 6 bits and the next byte, the highest first
inline constexpr std::uint8_t kLength32 = 0x80;  ///< the next 4 bytes, the highest first
inline constexpr std::uint8_t kLength64 = 0x81;
// A string begins with its length, or with one of these.
inline constexpr std::uint8_t kInteger8 = 0xC0;
inline constexpr std::uint8_t kInteger16 = 0xC1;
inline constexpr std::uint8_t kInteger32 = 0xC2;
inline constexpr std::uint8_t kCompressed = 0xC3;

inline Failure damaged(std::string_view problem) {
  return fail(Errc::corrupt, std::string(problem));
}

inline Failure too_long(std::uint64_t bytes, std::size_t bytes_max) {
  return damaged("a string has " + std::to_string(bytes) + " bytes, and the limit is " +
                 std::to_string(bytes_max));
}

/// The number in the lowest `bits` bits, in two's complement.
constexpr std::int64_t with_sign(std::uint64_t number, std::size_t bits) {
  return static_cast<std::int64_t>(number << (64 - bits)) >> (64 - bits);
}
constexpr bool fits_bits(std::int64_t number, std::size_t bits) {
  return with_sign(static_cast<std::uint64_t>(number), bits) == number;
}

}  // namespace proa::kv::rdb
