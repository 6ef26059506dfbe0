#include "kv/commands/command_table.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "kv/commands/families.hpp"
#include "proa/base/assert.hpp"
#include "proa/base/detail/ascii.hpp"

namespace proa::kv {
namespace {

constexpr std::size_t kCommandSlots = 2048;
constexpr std::size_t kCommandNameBytesMax = 64;
constexpr auto kLowerLetter = [](char letter) { return to_lower(letter); };

std::vector<const Command*> rows_of_families() {
  std::vector<const Command*> rows;
  for (const auto family : kFamilies) {
    for (const Command& row : family())
      rows.push_back(&row);
  }
  return rows;
}

}  // namespace

CommandTable::CommandTable(std::vector<const Command*> rows)
    : rows_(std::move(rows)), slots_(kCommandSlots) {
  PROA_ASSERT(rows_.size() < kCommandSlots / 2);
  std::ranges::sort(rows_, {}, &Command::name);
  for (const Command* const row : rows_) {
    const Command*& slot = slots_[place_of(row->name)];
    PROA_ASSERT(slot == nullptr);
    slot = row;
  }
}

/// The slot with this name, or an empty one.
std::size_t CommandTable::place_of(std::string_view name) const {
  std::size_t hash = 0;
  for (const char letter : name.substr(0, kCommandNameBytesMax))
    hash = hash * 37 + (static_cast<unsigned char>(letter) | 0x20U);
  for (;; ++hash) {
    const Command* const row = slots_[hash % kCommandSlots];
    if (row == nullptr || std::ranges::equal(row->name, name, {}, {}, kLowerLetter))
      return hash % kCommandSlots;
  }
}

const Command* CommandTable::find(std::string_view name) const { return slots_[place_of(name)]; }

const Command* CommandTable::find(Args args) const {
  if (args.empty()) return nullptr;
  const Command* const command = find(args[0]);
  if (command != nullptr && command->name.contains('|')) return nullptr;
  if (args.size() < 2 || (command != nullptr && command->run != nullptr)) return command;
  if (args[0].size() + args[1].size() >= kCommandNameBytesMax) return command;
  const Command* const subcommand = find(std::string{args[0]}.append("|").append(args[1]));
  return subcommand == nullptr ? command : subcommand;
}

const CommandTable& store_commands() {
  static const CommandTable table{rows_of_families()};
  return table;
}

}  // namespace proa::kv
