#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

// A HyperLogLog is a string in the format of Redis:
//
//     header  "HYLL"; 0 for dense or 1 for sparse; 3 unused bytes; a stored count in 8 bytes, the
//             lowest first, which is stale if its highest bit is set
//     dense   16384 registers of 6 bits, the lowest bit first
//     sparse  runs of equal registers: 00llllll and 01llllll llllllll are l + 1 zeros, and
//             1vvvvvll is l + 1 times v + 1

namespace proa::kv {

/// MurmurHash64A, with the same result on all machines.
std::uint64_t murmur_hash(std::string_view bytes, std::uint64_t seed);

namespace hyperloglog {

inline constexpr std::size_t kRegisters = 16384;
using Registers = std::array<std::uint8_t, kRegisters>;

/// A register and the value that it must at least have.
struct Mark {
  std::size_t index = 0;
  std::uint8_t value = 0;
};
Mark mark_of(std::string_view element);

std::string empty();
/// The functions below need this. Those that return false or nothing have found damaged runs.
bool has_valid_header(std::string_view text);
bool is_dense(std::string_view text);
std::optional<std::uint64_t> stored_count(std::string_view text);  ///< nothing: it is stale
void make_count_stale(std::span<char> text);

bool merge_into(Registers& registers, std::string_view text);
std::uint64_t estimate(const Registers& registers);

bool make_dense(std::string& text);
std::uint8_t dense_register(std::string_view text, std::size_t index);
bool raise_dense(std::span<char> text, Mark mark);  ///< whether the register has changed
/// The same for both forms. A sparse text becomes dense when it does in Redis.
std::optional<bool> raise(std::string& text, Mark mark);
void raise_all(std::string& text, const Registers& registers);  ///< `text` is not damaged

}  // namespace hyperloglog
}  // namespace proa::kv
