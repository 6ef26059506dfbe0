#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kv/keys/databases.hpp"

namespace proa::kv {

/// For each long string, by the address of its bytes: how many of its owners are in the journal.
using JournalOwners = std::map<std::uintptr_t, std::size_t>;

/// What one table had at a mark of the Journal, as far as it has changed since. The table reports
/// each change before it makes it. Only the first one of a key needs memory.
class TableJournal {
 public:
  TableJournal(Table& table, JournalOwners& owners);

  /// Whether the present record of the key is newer than the mark, so that it may change in place.
  bool has(KeyView key) const;
  /// `record` leaves the table; it is empty for a new key. Takes it unless has(key).
  void keep(KeyView key, Shared<Record>& record);
  /// `record` is about to be replaced by a value that shares nothing with it.
  void count_replaced(KeyView key, const Record& record);
  /// Of the long string `text`. They do not hinder a change in place after keep_bytes.
  std::size_t owners_of(std::string_view text) const;
  /// The bytes from `first` to before `end` are about to change.
  void keep_bytes(std::span<char> text, std::size_t first, std::size_t end);
  /// The table is being cleared. Takes its keys unless they are newer than the mark.
  void keep_all(TableKeys& keys);
  void swap_keys(TableJournal& other) { std::swap(keys_, other.keys_); }
  void keep_deleted(std::uint32_t hash);  ///< before DeletedKeys::add
  void keep_all_deleted();                ///< before DeletedKeys::forget

 private:
  friend class Journal;

  struct Name {
    std::uint32_t hash = 0;
    std::string text = {};
  };
  struct NameOrder {
    using is_transparent = void;  // NOLINT(readability-identifier-naming): std::map asks for it
    bool operator()(const auto& a, const auto& b) const {
      return KeyView{a.text, a.hash} < KeyView{b.text, b.hash};
    }
  };
  struct Kept {
    Shared<Record> record = {};  ///< empty: the key was absent
    bool is_counted = false;     ///< in JournalOwners
  };
  /// It follows the keys through SWAPDB.
  struct Keys {
    Table* home = nullptr;  ///< which had them at the mark
    std::map<Name, Kept, NameOrder> records = {};
    std::optional<TableKeys> cleared = {};  ///< `records` has the changes before it
  };
  struct Page {
    char* place = nullptr;
    std::string bytes = {};
  };

  void restore_records();
  void restore_history();

  Table& table_;
  JournalOwners& owners_;
  Keys keys_;
  /// By their addresses. They belong to the mark, since a string may move to another table.
  std::map<std::uintptr_t, Page>* pages_ = nullptr;
  std::uint64_t* replaced_bytes_ = nullptr;  ///< of the Journal
  LogIndex last_change_;
  LogIndex swapped_at_;
  std::uint64_t expired_;
  DeletedKeys::Saved deleted_;
  /// It waits outside. Garbage of a draft shares nodes with the old values, and must not stay.
  ClearedKeys cleared_;
};

/// Takes back changes of the replicated state. Time and memory grow with the changed keys, not with
/// the size of their values or of the table. Threads: as Databases; older images stay valid.
class Journal {
 public:
  /// Sets the first mark. No collection is open, here and in the other functions.
  explicit Journal(Databases& databases);
  Journal(const Journal&) = delete;
  Journal& operator=(const Journal&) = delete;
  ~Journal();  ///< takes back all changes

  void mark();
  void undo();  ///< takes back the changes since the last mark, which stays

  /// Of the large values that were overwritten and that it holds. `undo` does not lower it.
  std::uint64_t replaced_bytes() const { return replaced_bytes_; }

  void attach(Table& table);  ///< Databases calls it before each change

 private:
  struct Mark {
    StoreFacts facts;
    std::vector<std::unique_ptr<TableJournal>> tables = {};
    std::map<std::uintptr_t, TableJournal::Page> pages = {};
  };

  void detach();
  void undo_tables();

  Databases& databases_;
  JournalOwners owners_ = {};
  std::deque<Mark> marks_ = {};
  std::uint64_t replaced_bytes_ = 0;
};

}  // namespace proa::kv
