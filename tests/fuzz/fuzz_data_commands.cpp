#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "kv/commands/command_table.hpp"
#include "kv/commands/test_support.hpp"
#include "kv/level1/command.hpp"
#include "kv/level1/translation.hpp"

// Commands of Redis clients, from their arguments to the store. A command that ends one server ends
// all of them, and again at each start. Two stores get the same entries, after a draft if they need
// one. The second writes no replies, and is sometimes restored from its snapshot. Their digests
// must be the same.
//
// A request is one byte for its command, one for its number of arguments and for what precedes it,
// and one for each argument.

namespace proa::kv {
namespace {

constexpr std::uint64_t kExtendedBytesMax = std::uint64_t{1} << 20;  ///< more makes a run slow

// clang-format off
constexpr auto kWords = std::to_array<std::string_view>({
    "a", "b", "c", "", "*", "[a-", "[^a]?\\", "string", "-", "+", "$", ">", "~", "(1", "[a", "1-1",
    "1-*", "u8", "i64", "#1", "0", "1", "2", "3", "-1", "-2", "1000", "1800000003", "1800000003000",
    "4294967296", "9223372036854775", "9223372036854775807", "-9223372036854775807",
    "-9223372036854775808", "18446744073709551615", "0.1", "1e308", "-1e4932", "1e-4950", "inf",
    "-inf", "nan"});
// clang-format on

/// The words that follow `=` in the syntax of a command.
Words tokens_of(const Command& command) {
  Words tokens;
  for (std::string_view rest = command.syntax; rest.contains('=');) {
    rest.remove_prefix(rest.find('=') + 1);
    tokens.emplace_back(rest.substr(0, rest.find_first_of(" ?*(){}")));
  }
  return tokens;
}

class TwoStores : Responses {
 public:
  TwoStores() {
    // With some keys, short inputs reach more than the commands for absent keys.
    for (const char* const line : {"SET a 12", "ZADD b 1 a 2 b", "XADD c 1-1 a b"})
      run(words_of(line));
  }

  void run(const Words& words) {
    const std::vector<std::string_view> args{words.begin(), words.end()};
    const Command* const row = store_commands().find(args);
    if (row == nullptr || row->run == nullptr || !row->takes(args.size())) return;
    if (row->extends_to != nullptr && row->extends_to(args) > kExtendedBytesMax) return;
    const SharedBytes batch = first_.batch_of({words});
    PROA_ASSERT(level1::decode_command(level1::Translation::of(batch).value().entry()).has_value());
    const Replies replies = first_.as_entry(batch);
    PROA_ASSERT(replies.all.size() == 1);
    second_.index = next(second_.index);
    const Committed entry{
        .index = second_.index, .appended_at = wall_time(first_.now), .command = first_.last_entry};
    second_.store.apply({&entry, 1}, *this);
    keep_if_bulk(replies.bytes.joined());
  }

  void pass_a_second() { first_.pass(1000); }
  void compare() {
    second_.reload();
    PROA_ASSERT(second_.digest() == first_.digest());
  }

  /// Also the last value that was replied: RESTORE takes only what DUMP has made.
  std::string argument(std::uint8_t choice, const Words& tokens) const {
    const std::size_t place = choice / 4;
    if (choice % 4 == 0) return std::string{kWords[place % 3]};
    if (choice % 4 == 1 && !tokens.empty()) return tokens[place % tokens.size()];
    return place < kWords.size() ? std::string{kWords[place]} : last_value_;
  }

 private:
  bool wanted(std::size_t) const override { return false; }
  void set(std::size_t, std::any) override {}

  void keep_if_bulk(const std::string& resp) {
    const std::size_t begin = resp.find('\n') + 1;
    if (resp.starts_with('$') && begin < resp.size())
      last_value_ = resp.substr(begin, resp.size() - begin - 2);
  }

  TestStore first_;
  TestStore second_;
  std::string last_value_ = {};
};

void test(std::span<const std::uint8_t> input) {
  constexpr unsigned kCountBits = 0x0F, kPasses = 0x10, kCompares = 0xF1;
  TwoStores stores;
  const auto rows = store_commands().rows();
  while (input.size() >= 2) {
    const Command& row = *rows[input[0] % rows.size()];
    if ((input[1] & kPasses) != 0) stores.pass_a_second();
    if ((input[1] & kCompares) == kCompares) stores.compare();
    std::string name{row.name};
    std::ranges::replace(name, '|', ' ');
    Words words = words_of(name);
    const std::size_t wanted =
        row.arity > 0 ? static_cast<std::size_t>(row.arity) - words.size() : input[1] & kCountBits;
    const std::size_t count = std::min(wanted, input.size() - 2);
    const Words tokens = tokens_of(row);
    for (const std::uint8_t choice : input.subspan(2, count))
      words.push_back(stores.argument(choice, tokens));
    input = input.subspan(2 + count);
    stores.run(words);
  }
  stores.compare();
}

}  // namespace
}  // namespace proa::kv

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  proa::kv::test({data, size});
  return 0;
}
