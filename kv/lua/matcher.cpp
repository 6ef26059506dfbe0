#include "kv/lua/matcher.hpp"

#include <algorithm>
#include <utility>

namespace proa::kv::lua {
namespace {

using ByteSet = std::bitset<256>;

ByteSet byte_range(char first, char last) {
  const std::size_t low = static_cast<unsigned char>(first);
  const std::size_t high = static_cast<unsigned char>(last);
  return low > high ? ByteSet{} : ~ByteSet{} >> (255 - (high - low)) << low;
}

ByteSet single_byte(char byte) { return ByteSet{}.set(static_cast<unsigned char>(byte)); }

/// What `%` and this byte stand for, in the locale C.
ByteSet byte_class(char letter) {
  constexpr std::string_view kLetters = "acdlpsuwxzACDLPSUWXZ";
  static const std::array<ByteSet, kLetters.size() / 2> kClasses = [] {
    const ByteSet digits = byte_range('0', '9');
    const ByteSet lower = byte_range('a', 'z');
    const ByteSet upper = byte_range('A', 'Z');
    return std::array{lower | upper,
                      byte_range('\0', '\x1f') | single_byte('\x7f'),
                      digits,
                      lower,
                      byte_range('!', '~') & ~(lower | upper | digits),
                      byte_range('\t', '\r') | single_byte(' '),
                      upper,
                      lower | upper | digits,
                      digits | byte_range('a', 'f') | byte_range('A', 'F'),
                      single_byte('\0')};
  }();
  const std::size_t at = kLetters.find(letter);
  if (at == std::string_view::npos) return single_byte(letter);
  return at < kClasses.size() ? kClasses[at] : ~kClasses[at - kClasses.size()];
}

}  // namespace

Matcher::Matcher(Work& work, std::string_view pattern, std::string_view subject)
    : work_(work),
      pattern_(pattern.substr(0, pattern.find('\0'))),
      subject_(subject),
      items_(&work) {
  work_.count(pattern.size());
  items_.reserve(pattern_.size());
  while (!pattern_.empty() && mistake_ == nullptr) {
    work_.count(Work::kStepsPerValue);
    parse_item();
  }
}

void Matcher::parse_item() {
  const char byte = pattern_.front();
  if (byte == '(' || byte == ')') return parse_parenthesis();
  if (byte == '%') return parse_escape();
  if (byte == '[') return parse_repetition(parse_set());
  pattern_.remove_prefix(1);
  if (byte == '$' && pattern_.empty()) return items_.push_back({.kind = Kind::end});
  parse_repetition(byte == '.' ? ~Bytes{} : single_byte(byte));
}

void Matcher::parse_parenthesis() {
  const auto here = static_cast<std::uint32_t>(items_.size());
  const bool opens = pattern_.front() == '(';
  const bool is_position = pattern_.starts_with("()");
  pattern_.remove_prefix(is_position ? 2 : 1);
  if (opens && capture_count_ == captures_.size()) {
    mistake_ = "too many captures";
    return;
  }
  if (opens) {
    captures_[capture_count_++] = {
        .first = here, .end = here, .is_closed = is_position, .is_position = is_position};
    return;
  }
  for (std::size_t number = capture_count_; number-- > 0;) {
    if (captures_[number].is_closed) continue;
    captures_[number].end = here;
    captures_[number].is_closed = true;
    return;
  }
  mistake_ = "invalid pattern capture";
}

void Matcher::parse_escape() {
  if (pattern_.size() < 2) {
    mistake_ = "malformed pattern (ends with '%')";
    return;
  }
  const char letter = pattern_[1];
  pattern_.remove_prefix(2);
  if (letter == 'b' && pattern_.size() < 2) {
    mistake_ = "unbalanced pattern";
  } else if (letter == 'b') {
    items_.push_back({.kind = Kind::balanced, .first = pattern_[0], .last = pattern_[1]});
    pattern_.remove_prefix(2);
  } else if (letter == 'f' && !pattern_.starts_with('[')) {
    mistake_ = "missing '[' after '%f' in pattern";
  } else if (letter == 'f') {
    const Bytes set = parse_set();
    if (mistake_ == nullptr) items_.push_back({.set = set, .kind = Kind::frontier});
  } else if (letter < '0' || letter > '9') {
    parse_repetition(byte_class(letter));
  } else if (letter == '0' || !captures_[static_cast<std::size_t>(letter - '1')].is_closed) {
    mistake_ = "invalid capture index";
  } else {
    items_.push_back({.kind = Kind::repeated, .first = static_cast<char>(letter - '1')});
  }
}

void Matcher::parse_repetition(const Bytes& set) {
  if (mistake_ != nullptr) return;
  const char sign = pattern_.empty() ? '\0' : pattern_.front();
  const Kind kind = sign == '*' || sign == '+' ? Kind::longest
                    : sign == '-'              ? Kind::shortest
                    : sign == '?'              ? Kind::optional
                                               : Kind::one;
  if (kind != Kind::one) pattern_.remove_prefix(1);
  if (sign == '+') items_.push_back({.set = set});
  items_.push_back({.set = set, .kind = kind});
}

Matcher::Bytes Matcher::parse_set() {
  const bool is_complement = pattern_.starts_with("[^");
  pattern_.remove_prefix(is_complement ? 2 : 1);
  std::size_t end = 0;  // a bracket in the first place is a member
  while (end < pattern_.size() && (end == 0 || pattern_[end] != ']'))
    end += pattern_[end] == '%' ? 2U : 1U;
  if (end >= pattern_.size()) {
    mistake_ = "malformed pattern (missing ']')";
    return {};
  }
  Bytes set;
  for (std::size_t at = 0; at < end; ++at) {
    work_.count(Work::kStepsPerValue);
    if (pattern_[at] == '%') {
      set |= byte_class(pattern_[++at]);
    } else if (at + 2 < end && pattern_[at + 1] == '-') {
      set |= byte_range(pattern_[at], pattern_[at + 2]);
      at += 2;
    } else {
      set |= single_byte(pattern_[at]);
    }
  }
  pattern_.remove_prefix(end + 1);
  return is_complement ? ~set : set;
}

std::optional<Matcher::Match> Matcher::find(std::size_t from, bool is_anchored) {
  for (std::size_t start = from; start <= subject_.size(); ++start) {
    if (match_at(start)) return Match{.begin = start, .end = end_};
    if (is_anchored) break;
  }
  return std::nullopt;
}

bool Matcher::match_at(std::size_t start) {
  work_.count(1);
  std::size_t at = start;
  for (std::size_t index = 0; index < items_.size(); ++index) {
    work_.count(2);  // also for the way back
    items_[index].begin = at;
    std::optional<std::size_t> end = first_end(items_[index]);
    for (; !end; --index) {
      if (index == 0) return false;
      end = other_end(items_[index - 1], items_[index].begin);
    }
    at = *end;
  }
  if (mistake_ != nullptr) raise_error(work_.state(), "%s", mistake_);
  end_ = at;
  return true;
}

bool Matcher::has(const Item& item, std::size_t at) const {
  return at < subject_.size() && item.set[static_cast<unsigned char>(subject_[at])];
}

/// Where the item ends at the first try; nothing if it does not fit.
std::optional<std::size_t> Matcher::first_end(const Item& item) {
  std::size_t at = item.begin;
  const auto end_if = [](bool fits, std::size_t end) {
    return fits ? std::optional{end} : std::nullopt;
  };
  switch (item.kind) {
    case Kind::one:
      return end_if(has(item, at), at + 1);
    case Kind::optional:
      return has(item, at) ? at + 1 : at;
    case Kind::longest:
      while (has(item, at))
        ++at;
      work_.count(at - item.begin);
      return at;
    case Kind::shortest:
      return at;
    case Kind::balanced:
      return balanced_end(item);
    case Kind::frontier: {
      // Zero bytes count as lying around the subject.
      const bool before = at == 0 ? item.set[0] : has(item, at - 1);
      const bool here = at == subject_.size() ? item.set[0] : has(item, at);
      return end_if(!before && here, at);
    }
    case Kind::repeated:
      return repeated_end(item);
    case Kind::end:
      return end_if(at == subject_.size(), at);
  }
  std::unreachable();
}

/// The next try after `end`.
std::optional<std::size_t> Matcher::other_end(const Item& item, std::size_t end) const {
  if (item.kind == Kind::shortest && has(item, end)) return end + 1;
  if ((item.kind == Kind::longest || item.kind == Kind::optional) && end > item.begin)
    return end - 1;
  return std::nullopt;
}

std::optional<std::size_t> Matcher::balanced_end(const Item& item) {
  if (!subject_.substr(item.begin).starts_with(item.first)) return std::nullopt;
  std::size_t open = 1;
  for (std::size_t at = item.begin + 1; at < subject_.size(); ++at) {
    work_.count(1);
    if (subject_[at] == item.last) {
      if (--open == 0) return at + 1;
    } else if (subject_[at] == item.first) {
      ++open;
    }
  }
  return std::nullopt;
}

std::optional<std::size_t> Matcher::repeated_end(const Item& item) {
  const Capture& capture = captures_[static_cast<unsigned char>(item.first)];
  if (capture.is_position) return std::nullopt;
  const std::string_view bytes = bytes_of(capture.first, capture.end);
  work_.count(bytes.size());
  if (!subject_.substr(item.begin).starts_with(bytes)) return std::nullopt;
  return item.begin + bytes.size();
}

std::size_t Matcher::begin_of(std::size_t item) const {
  return item < items_.size() ? items_[item].begin : end_;
}

std::string_view Matcher::bytes_of(std::size_t first_item, std::size_t end_item) const {
  return subject_.substr(begin_of(first_item), begin_of(end_item) - begin_of(first_item));
}

void Matcher::push_capture(std::size_t number) const {
  lua_State* const state = work_.state();
  if (number > 0 && number >= capture_count_) raise_error(state, "invalid capture index");
  const Capture whole{.end = static_cast<std::uint32_t>(items_.size()), .is_closed = true};
  const Capture& capture = capture_count_ == 0 ? whole : captures_[number];
  if (!capture.is_closed) raise_error(state, "unfinished capture");
  if (capture.is_position)
    return lua_pushinteger(state, static_cast<lua_Integer>(begin_of(capture.first)) + 1);
  const std::string_view bytes = bytes_of(capture.first, capture.end);
  work_.count(Work::kStepsPerValue + bytes.size());
  push_string(state, bytes);
}

int Matcher::push_captures() const {
  const std::size_t count = std::max<std::size_t>(capture_count_, 1);
  luaL_checkstack(work_.state(), static_cast<int>(count), "too many captures");
  for (std::size_t number = 0; number < count; ++number)
    push_capture(number);
  return static_cast<int>(count);
}

}  // namespace proa::kv::lua
