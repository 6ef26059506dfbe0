#include "proa/wire/digest_entry.hpp"

#include <string>
#include <string_view>

#include "proa/base/detail/byte_order.hpp"

namespace proa::wire {
namespace {

constexpr std::string_view kDigestMark = "ProaDigest";
constexpr std::size_t kDigestNumberBytes = 8;

}  // namespace

SharedBytes encode_digest(const StateDigest& digest) {
  std::string bytes{kDigestMark};
  bytes += text_of(ByteView{big_endian(digest.index.value)});
  bytes += text_of(ByteView{big_endian(digest.value)});
  return SharedBytes::take(std::move(bytes));
}

std::optional<StateDigest> digest_in(const Entry& entry) {
  const bool is_digest = entry.kind == EntryKind::noop &&
                         entry.data.size() == kDigestMark.size() + 2 * kDigestNumberBytes &&
                         text_of(entry.data).starts_with(kDigestMark);
  if (!is_digest) return std::nullopt;
  const ByteView numbers = entry.data.subspan(kDigestMark.size());
  return StateDigest{.index = {from_big_endian(numbers.first(kDigestNumberBytes))},
                     .value = from_big_endian(numbers.last(kDigestNumberBytes))};
}

}  // namespace proa::wire
