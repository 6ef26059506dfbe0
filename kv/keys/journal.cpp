#include "kv/keys/journal.hpp"

#include <algorithm>

namespace proa::kv {
namespace {

constexpr std::size_t kJournalPageBytes = 512;

std::uintptr_t address_in_text(std::span<const char> from) {
  return reinterpret_cast<std::uintptr_t>(from.data());
}

bool is_long_string(const Record& record) {
  return record.type() == Type::string && record.text().size() > Record::kShortTextBytesMax;
}

}  // namespace

TableJournal::TableJournal(Table& table, JournalOwners& owners)
    : table_(table),
      owners_(owners),
      keys_{.home = &table},
      last_change_(table.last_change_),
      swapped_at_(table.swapped_at_),
      expired_(table.expired_),
      deleted_(table.deleted_.begin_saving()),
      cleared_(std::exchange(table.cleared_, {})) {}

bool TableJournal::has(KeyView key) const { return keys_.cleared || keys_.records.contains(key); }

void TableJournal::keep(KeyView key, Shared<Record>& record) {
  if (has(key)) return;
  // An image that shares the record may read the string.
  const bool is_counted = record && is_long_string(*record) && record.is_alone();
  if (is_counted) ++owners_[address_in_text(record->text())];
  keys_.records.emplace(Name{key.hash, std::string{key.text}},
                        Kept{std::exchange(record, {}), is_counted});
}

/// Small ones do not count, so that a script can still change a counter on a full server.
void TableJournal::count_replaced(KeyView key, const Record& record) {
  const std::uint64_t bytes = record.bytes();
  if (bytes > Record::kShortTextBytesMax && !has(key)) *replaced_bytes_ += bytes;
}

std::size_t TableJournal::owners_of(std::string_view text) const {
  const auto found = owners_.find(address_in_text(text));
  return found == owners_.end() ? 0 : found->second;
}

void TableJournal::keep_bytes(std::span<char> text, std::size_t first, std::size_t end) {
  end = std::min(end, text.size());
  if (first >= end || owners_of({text.data(), text.size()}) == 0) return;
  for (std::size_t at = first - first % kJournalPageBytes; at < end; at += kJournalPageBytes) {
    const auto [page, is_new] = pages_->try_emplace(address_in_text(text.subspan(at)));
    if (is_new)
      page->second = {&text[at], {&text[at], std::min(kJournalPageBytes, text.size() - at)}};
  }
}

void TableJournal::keep_all(TableKeys& keys) {
  if (!keys_.cleared) keys_.cleared = std::exchange(keys, {});
}

void TableJournal::keep_deleted(std::uint32_t hash) { table_.deleted_.save_set(hash, deleted_); }

void TableJournal::keep_all_deleted() { table_.deleted_.save_all(deleted_); }

void TableJournal::restore_records() {
  if (keys_.cleared) table_.keys_ = *std::move(keys_.cleared);
  for (auto& [name, kept] : keys_.records) {
    if (kept.is_counted) {
      const auto owners = owners_.find(address_in_text(kept.record->text()));
      if (--owners->second == 0) owners_.erase(owners);
    }
    const KeyView key{name.text, name.hash};
    if (kept.record) {
      table_.keys_.exchange(key, table_.place_of(key), std::move(kept.record));
    } else if (table_.find(key) != nullptr) {
      table_.keys_.remove(key);
    }
  }
}

void TableJournal::restore_history() {
  table_.last_change_ = last_change_;
  table_.swapped_at_ = swapped_at_;
  table_.expired_ = expired_;
  table_.deleted_.restore(std::move(deleted_));
  table_.cleared_ = std::move(cleared_);
}

Journal::Journal(Databases& databases) : databases_(databases) {
  PROA_ASSERT(databases_.journal_ == nullptr);
  databases_.journal_ = this;
  mark();
}

Journal::~Journal() {
  StoreFacts first = std::move(marks_.front().facts);
  for (; !marks_.empty(); marks_.pop_back())
    undo_tables();
  static_cast<StoreFacts&>(databases_) = std::move(first);
  databases_.journal_ = nullptr;
}

void Journal::mark() {
  if (!marks_.empty()) detach();
  marks_.push_back({static_cast<const StoreFacts&>(databases_)});
}

void Journal::attach(Table& table) {
  if (table.journal_ != nullptr) return;
  Mark& last = marks_.back();
  table.journal_ = last.tables.emplace_back(std::make_unique<TableJournal>(table, owners_)).get();
  table.journal_->pages_ = &last.pages;
  table.journal_->replaced_bytes_ = &replaced_bytes_;
}

void Journal::detach() {
  for (const auto& one : marks_.back().tables)
    one->table_.journal_ = nullptr;
}

void Journal::undo() {
  undo_tables();
  static_cast<StoreFacts&>(databases_) = marks_.back().facts;
}

void Journal::undo_tables() {
  detach();
  Mark& last = marks_.back();
  for (const auto& [address, page] : last.pages)
    std::ranges::copy(page.bytes, page.place);
  std::vector<std::pair<Table*, TableKeys>> swapped;
  for (const auto& one : last.tables) {
    one->restore_records();
    one->restore_history();
    if (one->keys_.home != &one->table_)
      swapped.emplace_back(one->keys_.home, std::exchange(one->table_.keys_, {}));
  }
  for (auto& [home, keys] : swapped)
    home->keys_ = std::move(keys);
  last.pages.clear();
  last.tables.clear();
}

}  // namespace proa::kv
