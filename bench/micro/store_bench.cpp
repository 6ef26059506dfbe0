#include <benchmark/benchmark.h>

#include <array>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "proa/runtime/disk_storage.hpp"
#include "proa/runtime/os/temporary_directory.hpp"
#include "proa/store/memory_log_store.hpp"
#include "proa/store/memory_stable_store.hpp"
#include "proa/wire/entry_codec.hpp"

// The cost of each call of a LogStore and a StableStore. To measure stores of your own, return them
// from a function like memory_stores() and add it to the list at the end. The argument is the
// number of entries in a call; each holds a command of 256 bytes.

namespace proa {
namespace {

constexpr std::size_t kCommandBytes = 256;
constexpr std::uint64_t kEntriesKept = 10'000;

struct Opened {
  std::shared_ptr<LogStore> logs = {};
  std::shared_ptr<StableStore> stable = {};
  std::shared_ptr<void> place = {};  ///< removed at the end
};

Opened memory_stores() {
  return {.logs = std::make_shared<MemoryLogStore>(),
          .stable = std::make_shared<MemoryStableStore>()};
}

Opened disk_stores() {
  const auto directory = std::make_shared<detail::TemporaryDirectory>();
  const Storage storage = open_storage(*directory / "data").value();
  return {.logs = storage.logs, .stable = storage.stable, .place = directory};
}

EntryView entries_from(LogIndex first, std::int64_t count) {
  std::vector<NewEntry> entries(static_cast<std::size_t>(count));
  for (NewEntry& entry : entries) {
    entry = {
        .index = first, .term = {1}, .data = SharedBytes::take(std::string(kCommandBytes, 'x'))};
    first = next(first);
  }
  return EntryView{wire::encode_block(entries)};
}

void write(benchmark::State& state, Opened (*open)()) {
  const Opened stores = open();
  LogIndex last = stores.logs->open().value().log.entries.last;
  for (auto _ : state) {
    const EntryView entries = entries_from(next(last), state.range(0));
    stores.logs->write({.entries = entries}).value();
    last = entries.last_index();
    if (last.value % kEntriesKept == 0) stores.logs->truncate_prefix(last).value();
  }
  state.SetItemsProcessed(state.iterations() * state.range(0));
}

void read(benchmark::State& state, Opened (*open)()) {
  const Opened stores = open();
  std::ignore = stores.logs->open().value();
  stores.logs->write({.entries = entries_from({1}, kEntriesKept)}).value();
  const auto count = static_cast<std::uint64_t>(state.range(0));
  std::uint64_t first = 1;
  for (auto _ : state) {
    const IndexRange range{.first = {first}, .last = {first + count - 1}};
    benchmark::DoNotOptimize(stores.logs->read(range, SIZE_MAX).value());
    first = first + 2 * count > kEntriesKept ? 1 : first + count;
  }
  state.SetItemsProcessed(state.iterations() * state.range(0));
}

void truncate(benchmark::State& state, Opened (*open)()) {
  const Opened stores = open();
  std::ignore = stores.logs->open().value();
  LogIndex last = {};
  for (auto _ : state) {
    state.PauseTiming();
    stores.logs->write({.entries = entries_from(next(last), state.range(0))}).value();
    last = last + static_cast<std::uint64_t>(state.range(0));
    state.ResumeTiming();
    stores.logs->truncate_prefix(last).value();
  }
}

void set(benchmark::State& state, Opened (*open)()) {
  const Opened stores = open();
  stores.stable->open().value();
  const std::array values{KeyValue{.key = "CurrentTerm", .value = bytes_of(std::int64_t{7})}};
  for (auto _ : state)
    stores.stable->set(values).value();
}

void get(benchmark::State& state, Opened (*open)()) {
  const Opened stores = open();
  stores.stable->open().value();
  const std::array values{KeyValue{.key = "CurrentTerm", .value = bytes_of(std::int64_t{7})}};
  stores.stable->set(values).value();
  for (auto _ : state)
    benchmark::DoNotOptimize(stores.stable->get("CurrentTerm").value());
}

BENCHMARK_CAPTURE(write, memory, &memory_stores)->Arg(1)->Arg(64);
BENCHMARK_CAPTURE(write, disk, &disk_stores)->Arg(1)->Arg(64);
BENCHMARK_CAPTURE(read, memory, &memory_stores)->Arg(1)->Arg(64);
BENCHMARK_CAPTURE(read, disk, &disk_stores)->Arg(1)->Arg(64);
BENCHMARK_CAPTURE(truncate, memory, &memory_stores)->Arg(64);
BENCHMARK_CAPTURE(truncate, disk, &disk_stores)->Arg(64);
BENCHMARK_CAPTURE(set, memory, &memory_stores);
BENCHMARK_CAPTURE(set, disk, &disk_stores);
BENCHMARK_CAPTURE(get, memory, &memory_stores);
BENCHMARK_CAPTURE(get, disk, &disk_stores);

}  // namespace
}  // namespace proa
