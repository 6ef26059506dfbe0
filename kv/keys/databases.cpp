#include "kv/keys/databases.hpp"

#include "kv/keys/journal.hpp"

namespace proa::kv {

// Database 0 begins later to remember deletions, since a snapshot of version 1 has none.
Databases::Databases() {
  for (Table& table : std::span{tables_}.subspan(1))
    table.remember_deletions(LogIndex{});
}

void Databases::attach_journal(Table& table) { journal_->attach(table); }

void Databases::tidy() {
  for (Table& table : used()) {
    const std::size_t keys = table.tidy();
    if (keys == 0) continue;
    for (Table& other : used()) {
      if (&other != &table) other.free_cleared(keys);
    }
  }
}

std::uint64_t Databases::bytes() const {
  std::uint64_t sum = definitions.bytes();
  for (const Table& table : used())
    sum += table.bytes();
  return sum;
}

DatabasesImage Databases::image() const {
  DatabasesImage image{static_cast<const StoreFacts&>(*this)};
  for (const Table& table : used())
    image.tables.push_back(table.image());
  return image;
}

}  // namespace proa::kv
