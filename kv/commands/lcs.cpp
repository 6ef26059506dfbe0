#include "kv/commands/lcs.hpp"

#include <array>

#include "kv/common_subsequence.hpp"

namespace proa::kv {
namespace {

/// Of the product of the lengths, each plus one, as in Redis. LCS then needs 16 MiB.
constexpr std::uint64_t kLcsCellsMax = std::uint64_t{128} << 20;

struct LcsForm {
  bool length = false;
  bool ranges = false;
  bool sizes = false;
  std::int64_t range_bytes_min = 0;
};

std::optional<LcsForm> lcs_form(const Call& call) {
  LcsForm form;
  for (std::size_t at = 3; at < call.args.size(); ++at) {
    if (call.is(at, "LEN")) {
      form.length = true;
    } else if (call.is(at, "IDX")) {
      form.ranges = true;
    } else if (call.is(at, "WITHMATCHLEN")) {
      form.sizes = true;
    } else if (call.is(at, "MINMATCHLEN") && at + 1 < call.args.size()) {
      const auto bytes = call.integer(++at);
      if (!bytes) return std::nullopt;
      form.range_bytes_min = *bytes;
    } else {
      call.reply.syntax_error();
      return std::nullopt;
    }
  }
  return form;
}

void reply_lcs_ranges(ReplyWriter& reply, const CommonSubsequence& found, bool with_sizes) {
  reply.map(2);
  reply.bulk("matches");
  reply.array(found.ranges.size());
  for (const CommonSubsequence::Range& range : found.ranges) {
    reply.array(with_sizes ? 3 : 2);
    for (const std::size_t first : {range.a, range.b}) {
      reply.array(2);
      reply.count(first);
      reply.count(first + range.size - 1);
    }
    if (with_sizes) reply.count(range.size);
  }
  reply.bulk("len");
  reply.count(found.text.size());
}

}  // namespace

void lcs(Call& call) {
  std::array<std::string_view, 2> texts;
  for (std::size_t i = 0; i < texts.size(); ++i) {
    const Record* const record = call.keys.find(call.args[1 + i]);
    if (record != nullptr && record->type() != Type::string)
      return call.reply.error("ERR The specified keys must contain string values");
    if (record != nullptr) texts[i] = record->text();
  }
  const auto form = lcs_form(call);
  if (!form || !call.reply.is_wanted()) return;
  if (form->length && form->ranges)
    return call.reply.error("ERR If you want both the length and indexes, please just use IDX.");
  if ((texts[0].size() + 1) * (texts[1].size() + 1) > kLcsCellsMax) {
    return call.reply.error(
        "ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len");
  }
  const CommonSubsequence found = common_subsequence(texts[0], texts[1], form->range_bytes_min);
  if (form->ranges) return reply_lcs_ranges(call.reply, found, form->sizes);
  form->length ? call.reply.count(found.text.size()) : call.reply.bulk(found.text);
}

}  // namespace proa::kv
