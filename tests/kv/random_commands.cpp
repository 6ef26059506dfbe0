#include "tests/kv/random_commands.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "kv/commands/command_table.hpp"

namespace proa::kv {
namespace {

constexpr std::uint64_t kKeyGroups = std::to_underlying(Group::geo);  // from Group::string on
constexpr std::uint64_t kFillingElements = 600;

bool is_count_of_next(const SyntaxPart& part) {
  return part.name == "numkeys" || part.name == "numfields" || part.name == "numids";
}

std::vector<const Command*> find_rows_of_group(Group group) {
  std::vector<const Command*> rows;
  for (const Command* const row : store_commands().rows()) {
    const bool is_on_keys = row->has(kWrite | kReadOnly) && !row->has(kInternal);
    const bool is_of_group =
        row->group == group || (row->group == Group::server && group == Group::generic);
    if (!is_on_keys || !is_of_group || row->run == nullptr) continue;
    // More often those that add data.
    rows.insert(rows.end(), row->has(kDenyOom) ? 3 : 1, row);
  }
  return rows;
}

const std::vector<const Command*>& rows_of_group(Group group) {
  static const auto kRows = [] {
    std::array<std::vector<const Command*>, std::to_underlying(Group::server) + 1> all;
    for (std::size_t at = 0; at < all.size(); ++at)
      all[at] = find_rows_of_group(static_cast<Group>(at));
    return all;
  }();
  const std::vector<const Command*>& rows = kRows[std::to_underlying(group)];
  return rows.empty() ? kRows[std::to_underlying(Group::generic)] : rows;
}

}  // namespace

Words RandomCommands::next(Group group) {
  const bool is_other = group == Group::generic || random_.percent(4);
  group_ = is_other ? static_cast<Group>(random_.between(1, kKeyGroups)) : group;
  const bool is_generic = random_.percent(group == Group::generic ? 60 : 3);
  const auto& rows = rows_of_group(is_generic ? Group::generic : group_);
  const Command* row = rows[random_.below(rows.size())];
  const bool removes_all = row->name.starts_with("flush") || row->name == "swapdb";
  if (removes_all) row = rows[random_.below(rows.size())];
  return of(*row);
}

Words RandomCommands::of(const Command& row) {
  row_ = &row;
  if (row.group != Group::generic && row.group <= Group::geo) group_ = row.group;
  is_by_member_ = row.name.contains("lex");
  streams_ = 0;
  std::string name{row.name};
  std::ranges::replace(name, '|', ' ');
  Words words = words_of(name);
  const std::size_t name_words = words.size();
  add(parse_syntax(row.syntax), words);
  if (words.size() > name_words && random_.percent(6)) spoil(words);
  return words;
}

Words RandomCommands::filling(Group group) {
  group_ = group;
  Words words;
  if (group == Group::list) words = {"rpush", key()};
  if (group == Group::set) words = {"sadd", key()};
  if (group == Group::sorted_set) words = {"zadd", key()};
  if (group == Group::hash) words = {"hset", key()};
  if (group == Group::hyperloglog) words = {"pfadd", key()};
  for (std::uint64_t added = 0; !words.empty() && added < kFillingElements; ++added) {
    if (group == Group::sorted_set || group == Group::hash)
      words.push_back(std::to_string(random_.below(10 * kFillingElements)));
    words.push_back(std::to_string(random_.below(10 * kFillingElements)));
  }
  return words;
}

std::string RandomCommands::one_of(std::initializer_list<std::string_view> texts) {
  return std::string{texts.begin()[random_.below(texts.size())]};
}

/// No argument moves, so that no small number becomes a deadline.
void RandomCommands::spoil(Words& words) {
  const std::string odd = one_of({"", "x", "-1", "1.5", "nan", "9223372036854775808", "(", "01"});
  const std::uint64_t how = random_.below(4);
  if (how == 0) return words.pop_back();
  if (how == 1) return words.push_back(odd);
  words[random_.between(row_->name.contains('|') ? 2 : 1, words.size() - 1)] = odd;
}

void RandomCommands::add(const std::vector<SyntaxPart>& parts, Words& words) {
  std::uint64_t counted = 0;
  for (const SyntaxPart& part : parts) {
    if (part.is_optional && !random_.percent(35)) continue;
    if (!part.token.empty()) words.emplace_back(part.token);
    if (part.token == "BYLEX") is_by_member_ = true;
    if (is_count_of_next(part)) {
      counted = random_.between(1, 3);
      words.push_back(std::to_string(counted));
      continue;
    }
    std::uint64_t times = part.is_repeated ? random_.between(1, 3) : 1;
    if (part.is_repeated && counted > 0) times = counted;
    if (part.is_repeated && streams_ > 0) times = streams_;
    if (part.is_repeated && part.type == "key" && row_->group == Group::stream) streams_ = times;
    for (; times > 0; --times) {
      add_once(part, words);
      if (times > 1 && part.token == "GET") words.emplace_back(part.token);
    }
  }
}

void RandomCommands::add_once(const SyntaxPart& part, Words& words) {
  if (part.type == "block") return add(part.parts, words);
  if (part.type == "oneof") return add({part.parts[random_.below(part.parts.size())]}, words);
  if (part.type == "pure-token") return;
  const bool is_bound = row_->group == Group::sorted_set &&
                        (part.name == "min" || part.name == "max" ||
                         (part.type == "string" && (part.name == "start" || part.name == "stop")));
  if (is_bound) return words.push_back(bound());
  if (part.type == "key") return words.push_back(key());
  if (part.type == "integer" || part.type == "unix-time") return words.push_back(integer(part));
  if (part.type == "double") return words.push_back(number(part.name));
  if (part.type == "pattern")
    return words.push_back(
        one_of({"*", "a*", "?", "[a-c]", "k1*", "#", "k1:*", "k5:*->a", "none"}));
  words.push_back(text(part.name));
}

std::string RandomCommands::key() {
  const std::uint64_t group =
      random_.percent(5) ? random_.between(1, kKeyGroups) : std::to_underlying(group_);
  return "k" + std::to_string(group) + ":" + std::to_string(random_.below(3));
}

std::string RandomCommands::time(std::string_view name, bool is_absolute) {
  if (random_.percent(8)) return one_of({"0", "-1", "9223372036854775807"});
  const auto hours = static_cast<std::int64_t>(random_.between(10, 1'000'000));
  const std::int64_t milliseconds = hours * 3'600'000 + (is_absolute ? now_.milliseconds : 0);
  return std::to_string(name.contains("milli") ? milliseconds : milliseconds / 1000);
}

std::string RandomCommands::integer(const SyntaxPart& part) {
  const std::string_view name = part.name;
  if (row_->group == Group::stream && (name.contains("idle") || name == "ms"))
    return one_of({"0", "0", "3600000"});
  if (name.contains("seconds") && !row_->has(kBlocking)) return time(name, part.type != "integer");
  if (name == "cursor") return "0";
  if (name == "bit" || (row_->name == "setbit" && name == "value")) return one_of({"0", "1"});
  if (name == "db" || name.ends_with("-db") || name == "index1" || name == "index2")
    return one_of({"0", "0", "1", "16"});
  if (name == "offset" && group_ == Group::bitmap) return std::to_string(random_.below(100));
  if (random_.percent(3) && !row_->name.contains("rand"))
    return one_of({"9223372036854775807", "-9223372036854775808", "1000"});
  return std::to_string(static_cast<std::int64_t>(random_.below(10)) -
                        (random_.percent(40) ? 5 : 0));
}

std::string RandomCommands::number(std::string_view name) {
  const auto decimal = [&](std::uint64_t low, std::uint64_t high) {
    std::string whole = std::to_string(random_.between(low, high));
    return whole + "." + std::to_string(random_.below(1'000'000));
  };
  if (name == "longitude" || name == "latitude") {
    if (random_.percent(90)) return decimal(12, 14);
    std::string sign = one_of({"", "-"});
    return sign + decimal(0, name == "latitude" ? 86 : 180);
  }
  if (group_ == Group::geo) return one_of({"0", "100", "200", "350.5", "20000", "200000"});
  if (name == "timeout") return one_of({"0", "0.5", "1"});
  if (random_.percent(10)) return one_of({"inf", "-inf", "0", "1e20", "0.1", "1e-7", "-2.5e3"});
  return random_.percent(20) ? decimal(0, 5) : std::to_string(random_.below(6));
}

std::string RandomCommands::bound() {
  const bool has_any_form = row_->name == "zrange" || row_->name == "zrangestore";
  if (is_by_member_ || (has_any_form && random_.percent(15)))
    return one_of({"-", "+", "[a", "(a", "[c", "(d", "[", "[1"});
  if (has_any_form && random_.percent(70)) return one_of({"0", "1", "2", "5", "-1", "-2"});
  std::string open = one_of({"", "", "("});
  return open + number("score");
}

std::string RandomCommands::stream_id(std::string_view name) {
  if (row_->name == "xadd" && random_.percent(90)) {
    std::string time = std::to_string(last_id_ += random_.below(2));
    return time + one_of({"-*", "-*", "-1", ""});
  }
  if (row_->name == "xreadgroup" && random_.percent(70)) return ">";
  if (name == "start" && random_.percent(50)) return "-";
  if (name == "end" && random_.percent(50)) return "+";
  if (random_.percent(20)) return one_of({"0", "0", "0-0", "$", "+", "-", "(1-0", "1-x"});
  std::string time =
      std::to_string(last_id_ - random_.below(std::min<std::uint64_t>(last_id_, 8) + 1));
  return time + one_of({"", "-0", "-0", "-1"});
}

std::string RandomCommands::text(std::string_view name) {
  if (row_->group == Group::stream) {
    if (name == "group" || name == "consumer") return one_of({"g", "g", "g", "h"});
    if (name.contains("idle")) return one_of({"0", "0", "3600000"});
    if (name == "threshold") return one_of({"0", "3", "8", "20", "50"});
    if (name != "field" && name != "value") return stream_id(name);
  }
  if (name == "encoding") return one_of({"u8", "i8", "u1", "i5", "i64", "u63", "u16", "u64"});
  if (name == "type") return one_of({"string", "list", "set", "zset", "hash", "stream"});
  if (random_.percent(2)) return std::string(random_.between(60, 3000), 'z');
  return one_of({"a", "b", "c", "d", "e", "", "1", "2", "-7", "10", "2.5", "9223372036854775807"});
}

}  // namespace proa::kv
