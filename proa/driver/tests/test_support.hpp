#pragma once

#include <initializer_list>
#include <memory>
#include <string>
#include <vector>

#include "proa/model/entry.hpp"
#include "proa/wire/entry_codec.hpp"

namespace proa::driver {

/// Commands with consecutive indexes, one for each term.
inline EntryView entries_at(std::uint64_t first, std::initializer_list<std::uint64_t> terms,
                            EntryKind kind = EntryKind::command) {
  std::vector<NewEntry> entries;
  for (const std::uint64_t term : terms) {
    const LogIndex index{first + entries.size()};
    const bool has_data = kind == EntryKind::command;
    entries.push_back(
        {.index = index,
         .term = {term},
         .kind = kind,
         .data = has_data ? SharedBytes::copy_of("c" + to_string(index)) : SharedBytes{}});
  }
  return EntryView{wire::encode_block(entries)};
}

/// The same entries without their encoded form, as a user's transport or log store may give them.
inline EntryView fields_of(const EntryView& entries) {
  auto block = std::make_shared<EntryBlock>();
  entries.for_each([&](Entry entry) {
    if (!entry.data.empty())
      entry.data = block->owners.emplace_back(SharedBytes::copy_of(entry.data));
    entry.head = entry.tail = entry.extensions = {};
    entry.data_apart = false;
    block->entries.push_back(entry);
  });
  return EntryView{std::move(block)};
}

}  // namespace proa::driver
