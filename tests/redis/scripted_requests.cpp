#include "tests/redis/scripted_requests.hpp"

#include <array>
#include <utility>

#include "kv/sha.hpp"

namespace proa::redis {
namespace {

using Kind = testing::Operation::Kind;

constexpr std::array<std::uint64_t, 4> kScriptPercents = {0, 5, 15, 40};

const char* const kAnyCommandScript = "return redis.pcall(unpack(ARGV))";
const char* const kIncrementScript = R"(
  local number = tonumber(redis.call('GET', KEYS[1]) or 0) + 1
  redis.call('SET', KEYS[1], number)
  return number)";
/// An empty ARGV[1] stands for no value.
const char* const kCompareAndSetScript = R"(
  if (redis.call('GET', KEYS[1]) or '') ~= ARGV[1] then return 0 end
  redis.call('SET', KEYS[1], ARGV[2])
  return 1)";

}  // namespace

ScriptedRequests::ScriptedRequests(std::uint64_t seed)
    : random_(seed), percent_(kScriptPercents[random_.below(kScriptPercents.size())]) {}

kv::Words ScriptedRequests::command(kv::Words words) {
  return takes_next() ? as_script(std::move(words)) : words;
}

Request ScriptedRequests::request(Request plain, KeyUse use) {
  testing::Operation& operation = plain.operation;
  std::string before;
  if (operation.kind == Kind::write)
    before = std::exchange(last_written_[operation.key], operation.input);
  if (!takes_next()) return plain;
  const bool compares = operation.kind == Kind::compare_and_set ||
                        (operation.kind == Kind::write && random_.percent(70));
  if (operation.kind == Kind::increment) {
    plain.words = call_of(kIncrementScript, operation.key, {}, false);
  } else if (compares && use != KeyUse::expiring) {
    operation.kind = Kind::compare_and_set;
    if (!before.empty()) operation.expected = before;
    plain.words = call_of(kCompareAndSetScript, operation.key, {before, operation.input}, false);
  } else {
    const bool only_reads = operation.kind == Kind::read && random_.percent(70);
    plain.words = call_of(kAnyCommandScript, operation.key, plain.words, only_reads);
  }
  return plain;
}

kv::Words ScriptedRequests::call_of(const std::string& script, const std::string& key,
                                    const kv::Words& arguments, bool only_reads) {
  kv::Words words = random_.percent(50) ? kv::Words{"EVALSHA", kv::sha1_of(script), "1", key}
                                        : kv::Words{"EVAL", script, "1", key};
  if (only_reads) words.front() += "_RO";
  words.append_range(arguments);
  return words;
}

kv::Words as_script(kv::Words command) {
  command.insert(command.begin(), {"EVAL", kAnyCommandScript, "0"});
  return command;
}

bool is_script(const kv::Words& words) { return words.front().starts_with("EVAL"); }

}  // namespace proa::redis
