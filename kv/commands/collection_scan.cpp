#include "kv/commands/collection_scan.hpp"
#include "kv/commands/numbers.hpp"

#include <algorithm>

#include <string>

namespace proa::kv {

std::optional<std::uint64_t> parse_scan_cursor(const Call& call, std::size_t at) {
  const std::optional<std::uint64_t> cursor = parse_unsigned(call.args[at]);
  if (!cursor) call.reply.error("ERR invalid cursor");
  return cursor;
}

std::optional<ScanRequest> parse_scan_options(const Call& call, std::size_t at,
                                              std::uint64_t cursor, ScanOption option) {
  ScanRequest request{.cursor = cursor};
  for (; at < call.args.size(); ++at) {
    const bool has_value = at + 1 < call.args.size();
    if (has_value && call.is(at, "count")) {
      const auto count = call.integer(++at);
      if (!count) return std::nullopt;
      if (*count < 1) break;
      request.count = static_cast<std::uint64_t>(*count);
    } else if (has_value && call.is(at, "match")) {
      request.pattern = call.args[++at];
      if (request.pattern == "*") request.pattern.reset();
    } else if (has_value && option == ScanOption::type && call.is(at, "type")) {
      request.type = call.args[++at];
    } else if (!call.is(at, "novalues")) {
      break;
    } else if (option == ScanOption::no_values) {
      request.no_values = true;
    } else {
      call.reply.error("ERR NOVALUES option can only be used in HSCAN");
      return std::nullopt;
    }
  }
  if (at == call.args.size()) return request;
  call.reply.syntax_error();
  return std::nullopt;
}

void begin_scan_reply(ReplyWriter& reply, std::uint64_t next_cursor) {
  reply.array(2);
  reply.bulk(std::to_string(next_cursor));
}

}  // namespace proa::kv
