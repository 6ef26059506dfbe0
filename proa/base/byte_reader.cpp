#include "proa/base/detail/byte_reader.hpp"

#include <utility>

namespace proa {

template <std::endian kOrder>
Server BasicByteReader<kOrder>::server() {
  Server value;
  const std::uint8_t suffrage = u8();
  if (suffrage > std::to_underlying(Suffrage::staging)) reject("an unknown suffrage");
  value.suffrage = failed() ? Suffrage::nonvoter : static_cast<Suffrage>(suffrage);
  value.id = {text()};
  value.address = {text()};
  return value;
}

template <std::endian kOrder>
Result<void> BasicByteReader<kOrder>::finish(std::string_view what) const {
  if (!failed()) return {};
  return fail(Errc::protocol_error, std::string{what} + " is invalid: " + problem());
}

template <std::endian kOrder>
std::uint64_t BasicByteReader<kOrder>::long_varint() {
  std::uint64_t value = 0;
  for (unsigned shift = 0; shift < 64; shift += 7) {
    if (rest_.empty()) return reject("a number ends early");
    const auto group = std::to_integer<std::uint64_t>(rest_.front());
    const std::uint64_t bits = group & 0x7F;
    if (shift == 63 && bits > 1) break;
    if (group == 0 && shift > 0) return reject("a number with needless zeros");
    value |= bits << shift;
    rest_ = rest_.subspan(1);
    if (group < 0x80) return value;
  }
  return reject("a number of more than 64 bits");
}

template <std::endian kOrder>
std::uint64_t BasicByteReader<kOrder>::reject(const char* problem) {
  if (failed()) return 0;
  problem_ = problem;
  problem_offset_ = input_bytes_ - rest_.size();
  rest_ = {};
  return 0;
}

template <std::endian kOrder>
std::string BasicByteReader<kOrder>::problem() const {
  return std::string{problem_} + " at byte " + std::to_string(problem_offset_) + " of " +
         std::to_string(input_bytes_);
}

template class BasicByteReader<std::endian::little>;
template class BasicByteReader<std::endian::big>;

}  // namespace proa
