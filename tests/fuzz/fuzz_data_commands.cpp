#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "kv/level1/test_support.hpp"
#include "server/redis/command_table.hpp"

// Commands of Redis clients, from their arguments to the store. A command that ends one server ends
// all of them, and again at each start. Two stores get the same commands, and PING restores one of
// them from its snapshot. Both must reply the same, and write the same snapshots.
//
// A request is one byte for its command, one for its number of arguments, and one for each of them.

namespace proa::server {
namespace {

constexpr std::size_t kArgumentsMax = 8;
constexpr std::int64_t kStartSeconds = 2'000'000'000;

// clang-format off
constexpr auto kWords = std::to_array<std::string_view>({
    "a", "b", "", "*", "[a-", "[^a]?\\", "string",
    "0", "1", "2", "-1", "-2", "1000", "2000000003", "2000000003000", "33554433", "4294967296",
    "9223372036854775", "9223372036854775807", "-9223372036854775807", "-9223372036854775808",
    "18446744073709551615", "0.1", "1e308", "-1e4932", "1e-4950", "inf", "nan",
    "ABSTTL", "ASYNC", "COUNT", "DB", "EX", "EXAT", "FREQ", "GET", "GT", "IDLETIME", "IDX", "IFEQ",
    "IFNE", "KEEPTTL", "LEN", "LT", "MATCH", "MINMATCHLEN", "NX", "PERSIST", "PX", "PXAT",
    "REPLACE", "SAMPLES", "TYPE", "WITHMATCHLEN", "XX", "ENCODING", "USAGE"});
// clang-format on

bool depends_on_table(kv::QueryKind kind) {
  using enum kv::QueryKind;
  return kind == scan || kind == matching || kind == random_key || kind == memory;
}

class TwoStores {
 public:
  void apply(const kv::Command& command) {
    PROA_ASSERT(kv::decode_command(kv::encode_command(command)).has_value());
    index_ = next(index_);
    const WallTime time{.unix_seconds = kStartSeconds + static_cast<std::int64_t>(index_.value)};
    const kv::Reply reply = kv::apply(first_, command, index_, time);
    PROA_ASSERT(kv::apply(second_, command, index_, time) == reply);
    keep(reply);
  }

  void answer(const kv::Query& query) {
    const kv::Reply reply = first_.answer(query);
    const kv::Reply forwarded = second_.answer(kv::decode_query(kv::encode_query(query)).value());
    PROA_ASSERT(depends_on_table(query.kind) || forwarded == reply);
    keep(reply);
  }

  void restore_second() {
    const std::string snapshot = kv::snapshot_of(second_);
    kv::StringSource source{snapshot};
    PROA_ASSERT(second_.restore(source).has_value());
    PROA_ASSERT(kv::snapshot_of(second_) == kv::snapshot_of(first_));
  }

  /// A word, or the last value that was replied: RESTORE takes only what DUMP has made.
  SharedBytes argument(std::size_t choice) const {
    choice %= kWords.size() + 1;
    return choice < kWords.size() ? SharedBytes::copy_of(kWords[choice]) : last_value_;
  }

 private:
  void keep(const kv::Reply& reply) {
    const SharedBytes encoded = kv::encode_reply(reply);
    PROA_ASSERT(encoded.size() <= kv::encoded_bytes(reply));
    PROA_ASSERT(kv::decode_reply(encoded).value() == reply);
    if (const auto* const value = std::get_if<SharedBytes>(&reply)) last_value_ = *value;
  }

  kv::Store first_;
  kv::Store second_;
  LogIndex index_ = {};
  SharedBytes last_value_ = SharedBytes::copy_of("");
};

void run(TwoStores& stores, Arguments arguments) {
  const ChosenCommand chosen = choose_command(arguments);
  if (!chosen.error.empty()) return;
  if (chosen.command->name == "ping") return stores.restore_second();
  const auto* const parse = std::get_if<DataCommand>(&chosen.command->run);
  if (parse == nullptr) return;
  const DataRequest request = (*parse)(arguments);
  if (const auto* const command = std::get_if<kv::Command>(&request)) stores.apply(*command);
  if (const auto* const query = std::get_if<kv::Query>(&request)) stores.answer(*query);
}

void test(std::span<const std::uint8_t> input) {
  TwoStores stores;
  const std::span<const CommandSpec> commands = all_commands();
  while (input.size() >= 2) {
    std::vector<SharedBytes> arguments = {
        SharedBytes::copy_of(commands[input[0] % commands.size()].name)};
    const std::size_t count = std::min(input[1] % (kArgumentsMax + 1), input.size() - 2);
    for (const std::uint8_t choice : input.subspan(2, count))
      arguments.push_back(stores.argument(choice));
    input = input.subspan(2 + count);
    run(stores, arguments);
  }
  stores.restore_second();
}

}  // namespace
}  // namespace proa::server

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  proa::server::test({data, size});
  return 0;
}
