#include "kv/commands/syntax.hpp"

#include <algorithm>

#include "proa/base/detail/ascii.hpp"

namespace proa::kv {
namespace {

class SyntaxParser {
 public:
  explicit SyntaxParser(std::string_view text) : rest_(text) {}

  /// Up to a closing bracket or the end.
  std::vector<SyntaxPart> parts() {
    std::vector<SyntaxPart> found;
    while (!rest_.empty() && rest_.front() != '}' && rest_.front() != ')') {
      found.push_back(part());
      take(' ');
    }
    return found;
  }

 private:
  SyntaxPart part() {
    const std::size_t before = rest_.size();
    SyntaxPart made{.name = word()};
    PROA_ASSERT(rest_.size() < before);
    if (const std::size_t colon = made.name.rfind(':'); colon != std::string_view::npos) {
      made.type = made.name.substr(colon + 1);
      made.name = made.name.substr(0, colon);
    }
    if (take('=')) made.token = token();
    made.is_optional = take('?');
    made.is_repeated = take('*');
    const bool is_choice = take('{');
    if (is_choice || take('(')) {
      made.type = is_choice ? "oneof" : "block";
      made.parts = parts();
      PROA_ASSERT(take(is_choice ? '}' : ')'));
    }
    if (made.type.empty()) made.type = made.token.empty() ? "string" : "pure-token";
    return made;
  }

  /// Its first character may be any, as in `auto-id=*`.
  std::string_view token() { return word(1); }

  std::string_view word(std::size_t from = 0) {
    const std::size_t end = std::min(rest_.find_first_of(" =?*{}()", from), rest_.size());
    const std::string_view found = rest_.substr(0, end);
    rest_.remove_prefix(end);
    return found;
  }

  bool take(char wanted) {
    if (!rest_.starts_with(wanted)) return false;
    rest_.remove_prefix(1);
    return true;
  }

  std::string_view rest_;
};

std::string usage_of_parts(const std::vector<SyntaxPart>& parts, std::string_view separator);

std::string usage_of_part(const SyntaxPart& part) {
  const bool is_choice = part.type == "oneof";
  std::string text{part.type == "pure-token" ? part.token : part.name};
  if (!part.parts.empty()) text = usage_of_parts(part.parts, is_choice ? " | " : " ");
  if (is_choice && (!part.is_optional || !part.token.empty())) text = "<" + text + ">";
  if (part.is_repeated) text += " [" + text + " ...]";
  if (!part.token.empty() && part.type != "pure-token") text = std::string{part.token} + " " + text;
  return part.is_optional ? "[" + text + "]" : text;
}

std::string usage_of_parts(const std::vector<SyntaxPart>& parts, std::string_view separator) {
  std::string text;
  for (const SyntaxPart& part : parts)
    text.append(text.empty() ? "" : separator).append(usage_of_part(part));
  return text;
}

}  // namespace

std::vector<SyntaxPart> parse_syntax(std::string_view syntax) {
  return SyntaxParser{syntax}.parts();
}

std::string usage_of(std::string_view syntax) { return usage_of_parts(parse_syntax(syntax), " "); }

void write_help(ReplyWriter& reply, const Command& help, std::span<const Command* const> rows) {
  const std::string_view prefix = help.name.substr(0, help.name.find('|') + 1);
  const std::size_t mark = reply.mark();
  reply.simple(to_upper(prefix.substr(0, prefix.size() - 1)) +
               " <subcommand> [<arg> [value] [opt] ...]. Subcommands are:");
  std::uint64_t lines = 1;
  for (const Command* const row : rows) {
    if (!row->name.starts_with(prefix)) continue;
    reply.simple(to_upper(row->name.substr(prefix.size())) + (row->syntax.empty() ? "" : " ") +
                 usage_of(row->syntax));
    reply.simple("    " + std::string{row->summary});
    lines += 2;
  }
  reply.before(mark, &ReplyWriter::array, lines);
}

}  // namespace proa::kv
