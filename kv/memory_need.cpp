#include "kv/memory_need.hpp"

#include <algorithm>

#include "kv/limits.hpp"
#include "kv/store.hpp"

namespace proa::kv {
namespace {

constexpr std::size_t kKeyWithDeadlineBytes = 200;  ///< beside its name and value
constexpr std::size_t kSumBytesMax = 5120;          ///< `1e4932` is stored with all its digits
constexpr std::size_t kFreeNameBytes = 64;          ///< by which RENAME may always lengthen a name

struct NeedCounter {
  const Store* store = nullptr;
  std::size_t open_value_bytes = 0;
  MemoryNeed need = {};
  bool asks_store = false;

  void operator()(const SetCommand& set) { stores(set.key, set.value.size()); }
  void operator()(const AppendCommand& append) { stores(append.key, append.value.size()); }
  void operator()(const RestoreCommand& restore) { stores(restore.key, restore.value.size()); }
  void operator()(const AddCommand& add) { stores(add.key, 0); }
  void operator()(const AddDecimalCommand& add) { stores(add.key, kSumBytesMax); }
  void operator()(const SetManyCommand& set) {
    for (const auto& [key, value] : set.pairs)
      stores(key, value.size());
  }
  void operator()(const SetRangeCommand& range) {
    const bool fails = range.offset > kValueBytesMax - range.value.size();
    const std::size_t end = fails ? 0 : range.offset + range.value.size();
    stores(range.key, end - std::min(end, bytes_of(range.key).value_or(0)));
    need.value_bytes = std::max(need.value_bytes, end);
  }
  /// The source may be a value that an open command makes. A guess counts for no later command.
  void operator()(const CopyCommand& copy) {
    const std::optional<std::size_t> known = bytes_of(copy.from);
    const std::size_t any =
        store == nullptr ? 0 : std::min<std::uint64_t>(store->bytes(), kValueBytesMax);
    const std::size_t bytes = std::max({known.value_or(any), open_value_bytes, need.value_bytes});
    stores(copy.to, known.value_or(0));
    need.bytes += bytes - known.value_or(0);
  }
  /// The value counts, because a SETRANGE that still sees it under the old name counts nothing.
  void operator()(const RenameCommand& rename) {
    count(rename.to, bytes_of(rename.from).value_or(0));
    (rename.to.size() > rename.from.size() + kFreeNameBytes ? need.stores : need.does_other) = true;
  }
  void operator()(const TransactionCommand& transaction) {
    for (const Step& step : transaction.steps)
      std::visit(*this, step);
  }
  void operator()(const DeleteCommand&) { need.does_other = true; }
  void operator()(const FlushCommand&) { need.does_other = true; }
  void operator()(const ExpireCommand&) { need.does_other = true; }
  void operator()(const SetDeadlineCommand&) { need.does_other = true; }
  void operator()(const QueryStep&) { need.does_other = true; }

  void stores(ByteView key, std::size_t value_bytes) {
    count(key, value_bytes);
    need.stores = true;
  }
  void count(ByteView key, std::size_t value_bytes) {
    need.bytes += kKeyWithDeadlineBytes + key.size() + value_bytes;
    need.value_bytes = std::max(need.value_bytes, value_bytes);
  }
  std::optional<std::size_t> bytes_of(ByteView key) {
    asks_store = true;
    return store == nullptr ? std::nullopt : store->try_value_bytes(key);
  }
};

}  // namespace

MemoryNeed memory_need(const Command& command, const Store& store, std::size_t open_value_bytes) {
  NeedCounter counter{.store = &store, .open_value_bytes = open_value_bytes};
  std::visit(counter, command);
  return counter.need;
}

std::optional<MemoryNeed> plain_memory_need(const Command& command) {
  NeedCounter counter;
  std::visit(counter, command);
  return counter.asks_store ? std::nullopt : std::optional{counter.need};
}

void MemoryNeed::operator+=(const MemoryNeed& more) {
  bytes += more.bytes;
  value_bytes = std::max(value_bytes, more.value_bytes);
  stores = stores || more.stores;
  does_other = does_other || more.does_other;
}

}  // namespace proa::kv
