#include "kv/commands/multi_pop.hpp"

namespace proa::kv {

std::optional<MultiPop> parse_multi_pop(const Call& call, std::size_t at, std::string_view front,
                                        std::string_view back) {
  const auto keys = call.integer_in(at, 1, INT64_MAX, "ERR numkeys should be greater than 0");
  if (!keys) return std::nullopt;
  const std::size_t end_at = at + 1 + static_cast<std::size_t>(*keys);
  if (call.is(end_at, front) || call.is(end_at, back)) {
    MultiPop pop{call.args.subspan(at + 1, end_at - at - 1), call.is(end_at, front)};
    std::size_t used = end_at + 1;
    if (call.is(used, "count") && used + 1 < call.args.size()) {
      const auto count =
          call.integer_in(used + 1, 1, INT64_MAX, "ERR count should be greater than 0");
      if (!count) return std::nullopt;
      pop.count = static_cast<std::uint64_t>(*count);
      used += 2;
    }
    if (used == call.args.size()) return pop;
  }
  call.reply.syntax_error();
  return std::nullopt;
}

}  // namespace proa::kv
