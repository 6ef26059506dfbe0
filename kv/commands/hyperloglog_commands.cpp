#include <algorithm>
#include <array>
#include <string>

#include "kv/commands/call.hpp"
#include "kv/commands/families.hpp"
#include "kv/commands/hyperloglog.hpp"

namespace proa::kv {
namespace {

constexpr std::string_view kDamagedHyperLogLog = "INVALIDOBJ Corrupted HLL object detected";

/// Empty for an absent key. Nothing: the error is written.
std::optional<std::string_view> read_hyperloglog(const Call& call, std::string_view key) {
  const std::optional<const Record*> record = call.keys.read_string(key);
  if (!record) return std::nullopt;
  if (*record == nullptr) return "";
  if (hyperloglog::has_valid_header((*record)->text())) return (*record)->text();
  call.reply.error("WRONGTYPE Key is not a valid HyperLogLog string value.");
  return std::nullopt;
}

struct MergedHyperLogLogs {
  hyperloglog::Registers registers = {};
  bool has_dense = false;

  /// Merges those of all arguments. False: the error is written.
  bool read(const Call& call) {
    return std::ranges::all_of(call.args.subspan(1), [&](std::string_view key) {
      const std::optional<std::string_view> text = read_hyperloglog(call, key);
      if (!text || text->empty()) return text.has_value();
      has_dense = has_dense || hyperloglog::is_dense(*text);
      if (hyperloglog::merge_into(registers, *text)) return true;
      call.reply.error(kDamagedHyperLogLog);
      return false;
    });
  }
};

void store_hyperloglog(Call& call, std::string& text) {
  hyperloglog::make_count_stale(text);
  call.keys.update(call.args[1], text);
  call.keys.changed(call.args[1], EventClass::string, "pfadd");
}

void add_to_dense_hyperloglog(Call& call, std::string_view text) {
  std::optional<std::span<char>> written;
  for (const std::string_view element : call.args.subspan(2)) {
    const hyperloglog::Mark mark = hyperloglog::mark_of(element);
    if (!written && hyperloglog::dense_register(text, mark.index) >= mark.value) continue;
    if (!written) written = call.keys.write_string(call.args[1], text.size(), 0);
    if (!written) return;
    hyperloglog::raise_dense(*written, mark);
  }
  call.reply.integer(written ? 1 : 0);
  if (!written) return;
  hyperloglog::make_count_stale(*written);
  call.keys.changed(call.args[1], EventClass::string, "pfadd");
}

void pfadd(Call& call) {
  const std::optional<std::string_view> before = read_hyperloglog(call, call.args[1]);
  if (!before) return;
  bool has_changed = before->empty();
  if (!has_changed && hyperloglog::is_dense(*before))
    return add_to_dense_hyperloglog(call, *before);
  std::string text = before->empty() ? hyperloglog::empty() : std::string{*before};
  for (const std::string_view element : call.args.subspan(2)) {
    const std::optional<bool> is_raised = hyperloglog::raise(text, hyperloglog::mark_of(element));
    if (!is_raised) return call.reply.error(kDamagedHyperLogLog);
    has_changed = has_changed || *is_raised;
  }
  if (has_changed) store_hyperloglog(call, text);
  call.reply.integer(has_changed ? 1 : 0);
}

void pfcount(Call& call) {
  if (call.args.size() == 2) {
    const std::optional<std::string_view> text = read_hyperloglog(call, call.args[1]);
    if (!text) return;
    if (text->empty()) return call.reply.count(0);
    if (const auto count = hyperloglog::stored_count(*text)) return call.reply.count(*count);
  }
  MergedHyperLogLogs merged;
  if (merged.read(call)) call.reply.count(hyperloglog::estimate(merged.registers));
}

void pfmerge(Call& call) {
  MergedHyperLogLogs merged;
  if (!merged.read(call)) return;
  const Record* before = call.keys.peek(call.args[1]);
  std::string text = before == nullptr ? hyperloglog::empty() : std::string{before->text()};
  // The merge has checked the runs of `text`, so these steps cannot fail.
  if (merged.has_dense) hyperloglog::make_dense(text);
  hyperloglog::raise_all(text, merged.registers);
  store_hyperloglog(call, text);
  call.reply.ok();
}

constexpr auto kHyperLogLogRows = std::to_array<Command>({
    {.name = "pfadd",
     .arity = -2,
     .flags = kWrite | kDenyOom | kFast,
     .keys = kOneKey,
     .access = "RW insert",
     .group = Group::hyperloglog,
     .since = "2.8.9",
     .syntax = "key:key element?*",
     .summary = "Adds elements to a HyperLogLog.",
     .run = pfadd},
    {.name = "pfcount",
     .arity = -2,
     .flags = kReadOnly,
     .keys = kAllKeys,
     .access = "RW access",
     .group = Group::hyperloglog,
     .since = "2.8.9",
     .syntax = "key:key*",
     .summary = "Estimates how many different elements HyperLogLogs have seen together.",
     .run = pfcount},
    {.name = "pfmerge",
     .arity = -2,
     .flags = kWrite | kDenyOom | kCopies,
     .keys = kAllKeys,
     .access = "RW access insert; RO access",
     .group = Group::hyperloglog,
     .since = "2.8.9",
     .syntax = "destkey:key sourcekey:key?*",
     .summary = "Merges HyperLogLogs into the first.",
     .run = pfmerge},
});

}  // namespace

std::span<const Command> hyperloglog_commands() { return kHyperLogLogRows; }

}  // namespace proa::kv
