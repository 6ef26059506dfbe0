#include "tests/kv/random_requests.hpp"

#include <array>
#include <map>
#include <sstream>
#include <string_view>

#include "kv/rdb/dump.hpp"
#include "proa/base/detail/ascii.hpp"

namespace proa::kv {
namespace {

using Words = std::vector<std::string>;

/// Of values that need each form of a length.
Words dumps() {
  Words all;
  for (const std::string& value :
       {std::string{}, std::string{"-100"}, std::string{"1000"}, std::string{"-100000"},
        std::string{"12345678901"}, std::string{"007"}, std::string(63, 'a'), std::string(64, 'b')})
    all.emplace_back(text_of(dump_of(view_of(value))));
  return all;
}

Words damaged_dumps() {
  Words all = dumps();
  for (std::string& dump : all)
    dump[dump.size() / 2] = static_cast<char>(dump[dump.size() / 2] ^ 1);
  all.insert(all.end(), {"", "0123456789", std::string(12, '\0')});
  return all;
}

// In a request, {name} stands for one of these.
const std::map<std::string, Words, std::less<>>& choices() {
  static const std::map<std::string, Words, std::less<>> all = {
      {"key", {"a", "b", "c", "d", "", "a longer key than the others", "k\r\n\xff*"}},
      {"value",
       {"", "0", "1", "-17", "3.5", "9223372036854775807", "text", "another text", "10e2",
        std::string{"te\0xt", 5}, std::string(50, 'x')}},
      {"integer",
       {"0", "1", "-1", "2", "5", "-3", "100", "x", "", "1.5", "01", " 1", "+1",
        "9223372036854775807", "-9223372036854775808", "9223372036854775808"}},
      {"decimal",
       {"0.1",
        "-0.1",
        "3",
        "1e3",
        "0x10",
        "0x1.8p-3",
        "inf",
        "-INFINITY",
        "nan",
        "x",
        "",
        "1e-20",
        "123456789.123456789",
        "-0",
        "1e25",
        "1e-4950",
        "1.1e4932",
        "+.5",
        "5.",
        "1 ",
        "1e5000",
        "0.333333333333333333333"}},
      {"offset", {"0", "1", "5", "-1", "60", "40000000", "9223372036854775807", "x"}},
      {"seconds", {"32503680000", "4102444800", "4102444801", "1", "-1", "0"}},
      {"milliseconds", {"32503680000000", "4102444800001", "4102444800499", "1", "-1", "0"}},
      {"past", {"0", "-1", "-9223372036854775808"}},
      {"refused", {"0", "-1", "x", "", "9223372036854775807"}},
      {"pattern", {"*", "a*", "?", "[a-c]", "[^a]", "*\\**", "*l*k*", "", "[", "a\\", "**", "[c-"}},
      {"set option",
       {"NX", "XX", "GET", "KEEPTTL", "EXAT {seconds}", "PXAT {milliseconds}", "EX {refused}",
        "PX {refused}", "PXAT", "PERSIST", "none"}},
      {"expire option", {"NX", "XX", "GT", "LT", "XX GT", "none"}},
      {"copy option", {"REPLACE", "DB 0", "DB 99", "DB x", "DB 99999999999", "DB", "none"}},
      {"database", {"0", "99", "x", "99999999999", "-1"}},
      {"ttl", {"0", "0", "x", "-1"}},
      {"dump", dumps()},
      {"damaged dump", damaged_dumps()},
      {"restore option",
       {"REPLACE", "ABSTTL", "IDLETIME 5", "IDLETIME -1", "FREQ 5", "FREQ 256", "FREQ x",
        "FREQ 1 IDLETIME 1", "FREQ", "none"}},
      {"lcs option", {"LEN", "IDX", "WITHMATCHLEN", "MINMATCHLEN 2", "MINMATCHLEN x", "none"}},
      {"scan option",
       {"COUNT 1000", "MATCH {pattern}", "TYPE string", "TYPE hash", "COUNT 0", "COUNT x", "COUNT",
        "none"}},
  };
  return all;
}

constexpr std::array kRequests = {
    "GET {key}",
    "SET {key} {value}",
    "SET {key} {value} {set option}",
    "SET {key} {value} {set option} {set option}",
    "SET {key} {value} {set option} {set option} {set option}",
    "SETNX {key} {value}",
    "SETEX {key} {refused} {value}",
    "PSETEX {key} {refused} {value}",
    "GETSET {key} {value}",
    "GETDEL {key}",
    "GETEX {key}",
    "GETEX {key} PERSIST",
    "GETEX {key} EXAT 4102444800",
    "GETEX {key} PXAT 1",
    "GETEX {key} KEEPTTL",
    "MGET {key} {key} {key}",
    "MSET {key} {value} {key} {value}",
    "MSETNX {key} {value} {key} {value}",
    "APPEND {key} {value}",
    "STRLEN {key}",
    "GETRANGE {key} {integer} {integer}",
    "SUBSTR {key} {integer} {integer}",
    "SETRANGE {key} {offset} {value}",
    "INCR {key}",
    "DECR {key}",
    "INCRBY {key} {integer}",
    "DECRBY {key} {integer}",
    "INCRBYFLOAT {key} {decimal}",
    "INCRBYFLOAT {key} {decimal}",
    "LCS {key} {key}",
    "LCS {key} {key} {lcs option}",
    "LCS {key} {key} IDX {lcs option} {lcs option}",
    "DEL {key} {key}",
    "UNLINK {key}",
    "EXISTS {key} {key}",
    "TOUCH {key} {key}",
    "TYPE {key}",
    "RENAME {key} {key}",
    "RENAMENX {key} {key}",
    "DUMP {key}",
    "RESTORE {key} 0 {dump} {restore option}",
    "RESTORE {key} {ttl} {dump} REPLACE {restore option}",
    "RESTORE {key} {ttl} {damaged dump} REPLACE REPLACE",
    "MOVE {key} {database}",
    "COPY {key} {key}",
    "COPY {key} {key} {copy option}",
    "EXPIREAT {key} {seconds}",
    "EXPIREAT {key} {seconds} {expire option}",
    "PEXPIREAT {key} {milliseconds} {expire option}",
    "EXPIRE {key} {past} {expire option}",
    "PEXPIRE {key} {refused}",
    "PERSIST {key}",
    "EXPIRETIME {key}",
    "PEXPIRETIME {key}",
    "KEYS {pattern}",
    "SCAN 0 COUNT 1000 {scan option}",
    "SCAN x",
    "RANDOMKEY",
    "DBSIZE",
    "FLUSHDB",
    "FLUSHALL ASYNC",
    "FLUSHDB now",
};

void add_words(Random& random, std::string_view form, Words& into);

void add_choice(Random& random, std::string_view name, Words& into) {
  const Words& words = choices().find(name)->second;
  const std::string& chosen = words[random.below(words.size())];
  // An option may consist of several words; keys and values are taken as they are.
  name.ends_with("option") ? add_words(random, chosen, into) : into.push_back(chosen);
}

void add_words(Random& random, std::string_view form, Words& into) {
  while (!form.empty()) {
    const bool chooses = form.front() == '{';
    const std::size_t end = std::min(form.find(chooses ? '}' : ' '), form.size());
    if (chooses) {
      add_choice(random, form.substr(1, end - 1), into);
    } else {
      into.emplace_back(form.substr(0, end));
    }
    form.remove_prefix(std::min(end + (chooses ? 2 : 1), form.size()));
  }
}

}  // namespace

std::vector<std::string> random_request(Random& random) {
  Words words;
  add_words(random, kRequests[random.below(kRequests.size())], words);
  if (random.percent(20)) words.front() = to_lower(words.front());
  if (random.percent(2)) words.pop_back();
  if (words.empty()) words.emplace_back("GET");
  return words;
}

const std::vector<std::string>& all_keys() { return choices().find("key")->second; }

}  // namespace proa::kv
