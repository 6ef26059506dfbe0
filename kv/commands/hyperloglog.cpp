#include "kv/commands/hyperloglog.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <limits>

namespace proa::kv {
namespace {

std::uint64_t lowest_byte_first(std::string_view bytes) {
  std::uint64_t value = 0;
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    value |= std::uint64_t{static_cast<std::uint8_t>(bytes[at])} << (8 * at);
  }
  return value;
}

}  // namespace

std::uint64_t murmur_hash(std::string_view bytes, std::uint64_t seed) {
  constexpr std::uint64_t kFactor = 0xc6a4a7935bd1e995;
  const auto folded = [](std::uint64_t value) { return value ^ (value >> 47U); };
  std::uint64_t hash = seed ^ (bytes.size() * kFactor);
  for (; bytes.size() >= 8; bytes.remove_prefix(8)) {
    hash = (hash ^ (folded(lowest_byte_first(bytes.substr(0, 8)) * kFactor) * kFactor)) * kFactor;
  }
  if (!bytes.empty()) hash = (hash ^ lowest_byte_first(bytes)) * kFactor;
  return folded(folded(hash) * kFactor);
}

namespace hyperloglog {
namespace {

constexpr std::size_t kFormAt = 4;
constexpr std::size_t kCountAt = 8;
constexpr std::size_t kHeaderBytes = 16;
constexpr unsigned kIndexBits = 14;
constexpr unsigned kRankBits = 64 - kIndexBits;
constexpr std::size_t kRegisterBits = 6;
constexpr unsigned kRegisterMax = 63;
constexpr std::size_t kDenseBytes = kHeaderBytes + kRegisters * kRegisterBits / 8;
constexpr std::size_t kSparseBytesMax = 3000;  ///< the default of Redis's hll-sparse-max-bytes
constexpr std::uint8_t kSparseValueMax = 32;
constexpr std::size_t kValueRunMax = 4;
constexpr std::size_t kShortZeroRunMax = 64;

struct Run {
  std::uint8_t value = 0;
  std::size_t length = 0;
  std::size_t bytes = 1;
};

/// A run that the text cuts short gets a zero as its second byte.
Run run_at(std::string_view text, std::size_t at) {
  const unsigned first = static_cast<std::uint8_t>(text[at]);
  if (first >= 0x80) return {static_cast<std::uint8_t>((first >> 2U) % 32 + 1), first % 4 + 1};
  if (first < 0x40) return {0, first + 1};
  return {0, first % 0x40 * 256 + lowest_byte_first(text.substr(at + 1, 1)) + 1, 2};
}

std::string encoded_run(std::uint8_t value, std::size_t length) {
  if (length == 0) return {};
  const std::size_t rest = length - 1;
  if (value > 0) return {static_cast<char>(0x80 + (value - 1U) * 4 + rest)};
  if (length <= kShortZeroRunMax) return {static_cast<char>(rest)};
  return {static_cast<char>(0x40 + rest / 256), static_cast<char>(rest)};
}

/// Redis looks at five runs after a change. Doing the same gives the same bytes.
void join_runs(std::string& text, std::size_t at) {
  for (int left = 5; left > 0 && at + 1 < text.size(); --left) {
    const Run run = run_at(text, at);
    const Run next = run_at(text, at + 1);
    if (run.value > 0 && run.value == next.value && run.length + next.length <= kValueRunMax) {
      text.replace(at, 2, encoded_run(run.value, run.length + next.length));
    } else {
      at += run.bytes;
    }
  }
}

std::optional<bool> raise_as_dense(std::string& text, Mark mark) {
  if (!make_dense(text)) return std::nullopt;
  return raise_dense(text, mark);
}

struct RunPlace {
  std::size_t at = kHeaderBytes;
  std::size_t first = 0;  ///< register
};

/// The search begins at `previous`, which then is the run before that of the mark. So ascending
/// marks read the text only once.
std::optional<bool> raise_from(std::string& text, Mark mark, RunPlace& previous) {
  if (is_dense(text) || mark.value > kSparseValueMax) return raise_as_dense(text, mark);
  if (previous.first > 0 && mark.index < previous.first + run_at(text, previous.at).length)
    previous = {};
  for (RunPlace place = previous; place.at < text.size();) {
    const Run run = run_at(text, place.at);
    if (place.first + run.length <= mark.index) {
      previous = place;
      place = {place.at + run.bytes, place.first + run.length};
      continue;
    }
    if (run.value >= mark.value) return false;
    const std::size_t before = mark.index - place.first;
    const std::string runs = encoded_run(run.value, before) + encoded_run(mark.value, 1) +
                             encoded_run(run.value, run.length - before - 1);
    if (runs.size() > run.bytes && text.size() + runs.size() - run.bytes > kSparseBytesMax) {
      return raise_as_dense(text, mark);
    }
    text.replace(place.at, run.bytes, runs);
    join_runs(text, previous.at);
    return true;
  }
  return std::nullopt;
}

// The two series of Otmar Ertl, "New cardinality estimation algorithms for HyperLogLog sketches".

double sigma(double x) {
  if (x == 1) return std::numeric_limits<double>::infinity();
  double sum = x;
  double before = -1;
  double weight = 1;
  while (sum != before) {
    before = sum;
    x *= x;
    sum += x * weight;
    weight *= 2;
  }
  return sum;
}

double tau(double x) {
  if (x == 0 || x == 1) return 0;
  double sum = 1 - x;
  double before = -1;
  double weight = 1;
  while (sum != before) {
    before = sum;
    x = std::sqrt(x);
    weight /= 2;
    sum -= (1 - x) * (1 - x) * weight;
  }
  return sum / 3;
}

}  // namespace

Mark mark_of(std::string_view element) {
  const std::uint64_t hash = murmur_hash(element, 0xadc83b19);
  const int zeros = std::countr_zero((hash >> kIndexBits) | (std::uint64_t{1} << kRankBits));
  return {hash % kRegisters, static_cast<std::uint8_t>(zeros + 1)};
}

std::string empty() {
  std::string text = "HYLL\1";
  text.resize(kHeaderBytes);
  return text + encoded_run(0, kRegisters);
}

bool has_valid_header(std::string_view text) {
  if (text.size() < kHeaderBytes || !text.starts_with("HYLL")) return false;
  return is_dense(text) ? text.size() == kDenseBytes : text[kFormAt] == 1;
}

bool is_dense(std::string_view text) { return text[kFormAt] == 0; }

std::optional<std::uint64_t> stored_count(std::string_view text) {
  const std::uint64_t count = lowest_byte_first(text.substr(kCountAt, 8));
  if (count > INT64_MAX) return std::nullopt;
  return count;
}

void make_count_stale(std::span<char> text) { text[kHeaderBytes - 1] |= '\x80'; }

bool merge_into(Registers& registers, std::string_view text) {
  std::size_t index = 0;
  if (is_dense(text)) {
    for (std::size_t at = kHeaderBytes; at < kDenseBytes; at += 3) {
      std::uint64_t four = lowest_byte_first({text.data() + at, 3});
      for (const std::size_t end = index + 4; index < end; four >>= kRegisterBits, ++index)
        registers[index] =
            std::max(registers[index], static_cast<std::uint8_t>(four & kRegisterMax));
    }
    return true;
  }
  for (std::size_t at = kHeaderBytes; at < text.size();) {
    const Run run = run_at(text, at);
    if (index + run.length > kRegisters) return false;
    for (std::uint8_t& value :
         std::span{registers}.subspan(index, run.value > 0 ? run.length : 0)) {
      value = std::max(value, run.value);
    }
    index += run.length;
    at += run.bytes;
  }
  return index == kRegisters;
}

std::uint64_t estimate(const Registers& registers) {
  constexpr double kAll = kRegisters;
  constexpr double kAlpha = 0.721347520444481703680;  // 1 / (2 ln 2)
  std::array<std::uint32_t, kRegisterMax + 1> having = {};
  for (const std::uint8_t value : registers)
    ++having[value];
  double sum = kAll * tau((kAll - having[kRankBits + 1]) / kAll);
  for (std::size_t value = kRankBits; value > 0; --value)
    sum = (sum + having[value]) / 2;
  sum += kAll * sigma(having[0] / kAll);
  const double count = sum > 0 ? std::round(kAlpha * kAll * kAll / sum) : 0x1p63;
  return count < 0x1p63 ? static_cast<std::uint64_t>(count) : INT64_MAX;
}

bool make_dense(std::string& text) {
  if (is_dense(text)) return true;
  Registers registers = {};
  if (!merge_into(registers, text)) return false;
  text.resize(kHeaderBytes);
  text.resize(kDenseBytes);
  text[kFormAt] = 0;
  for (std::size_t index = 0; index < kRegisters; ++index) {
    if (registers[index] > 0) raise_dense(text, {index, registers[index]});
  }
  return true;
}

std::uint8_t dense_register(std::string_view text, std::size_t index) {
  const std::size_t bit = index * kRegisterBits;
  const std::uint64_t bytes = lowest_byte_first(text.substr(kHeaderBytes + bit / 8, 2));
  return static_cast<std::uint8_t>((bytes >> (bit % 8)) & kRegisterMax);
}

bool raise_dense(std::span<char> text, Mark mark) {
  const unsigned before = dense_register({text.data(), text.size()}, mark.index);
  if (mark.value <= before) return false;
  const std::size_t bit = mark.index * kRegisterBits;
  std::size_t at = kHeaderBytes + bit / 8;
  for (unsigned flipped = (before ^ mark.value) << (bit % 8); flipped != 0; flipped >>= 8U) {
    text[at++] ^= static_cast<char>(flipped);
  }
  return true;
}

std::optional<bool> raise(std::string& text, Mark mark) {
  if (text.size() > kHeaderBytes + 2 * kRegisters) return std::nullopt;  // more runs than registers
  RunPlace start;
  return raise_from(text, mark, start);
}

void raise_all(std::string& text, const Registers& registers) {
  RunPlace start;
  for (std::size_t index = 0; index < kRegisters; ++index) {
    if (registers[index] > 0) raise_from(text, {index, registers[index]}, start);
  }
}

}  // namespace hyperloglog
}  // namespace proa::kv
