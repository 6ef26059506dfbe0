#include "kv/store.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "kv/level1/command_format.hpp"
#include "kv/level1/command_runner.hpp"
#include "kv/keys/snapshot_format.hpp"
#include "kv/keys/table_digest.hpp"
#include "kv/level1/table_reader.hpp"
#include "kv/limits.hpp"

namespace proa::kv {
namespace {

class ImageSnapshot final : public Fsm::Snapshot {
 public:
  ImageSnapshot(std::unique_ptr<TableImage> image, std::optional<UnixTime> log_time)
      : image_(std::move(image)), log_time_(log_time) {}
  Result<void> write_to(SnapshotSink& sink) override {
    return write_snapshot(*image_, log_time_, sink);
  }
  bool is_copy() const override { return true; }

 private:
  std::unique_ptr<TableImage> image_;
  std::optional<UnixTime> log_time_;
};

Refusal query_failed(const Error& error) {
  return {"CLUSTERDOWN not executed: this server has stopped: " + error.detail};
}

/// The command is committed, so newer servers execute it.
Refusal command_failed(const Error& error) {
  return {
      "TIMEOUT outcome unknown: the write may or may not have happened: this server has stopped: " +
      error.detail};
}

Error exceeds_memory(const std::string& data, std::uint64_t capacity) {
  return {.code = Errc::invalid_config,
          .detail = data + " needs more than the " + std::to_string(capacity >> 20) +
                    " MiB that this server has for keys and values. No data is lost: start the "
                    "server with more memory, then delete keys. If swap or memory is there, start "
                    "it with --memory-limit off"};
}

bool is_version_2(ByteView command) {
  return static_cast<std::uint8_t>(command.front()) >= kCommandVersion2;
}

/// A search passes empty shards and copies keys. kWorkMax does not count that.
std::size_t work_beside_the_limit(const Query& query, const Reply& reply) {
  const bool is_keys = query.kind == QueryKind::matching;
  if (is_keys && std::holds_alternative<Refusal>(reply)) return kMatchingBytesMax;
  const bool searches =
      is_keys || query.kind == QueryKind::scan || query.kind == QueryKind::random_key;
  return searches ? kShards + encoded_bytes(reply) : 0;
}

/// For a command whose reply is not wanted. A query before a write stays: its work decides
/// whether that write is executed.
void drop_last_queries(Command& command) {
  auto* const transaction = std::get_if<TransactionCommand>(&command);
  if (transaction == nullptr) return;
  std::vector<Step>& steps = transaction->steps;
  while (!steps.empty() && std::holds_alternative<QueryStep>(steps.back()))
    steps.pop_back();
}

std::size_t commands_in(const Result<Command>& entry) {
  const auto* const transaction = entry ? std::get_if<TransactionCommand>(&*entry) : nullptr;
  return transaction == nullptr ? 1 : std::max<std::size_t>(transaction->steps.size(), 1);
}

/// Decodes a few entries from `position` on. Returns how many commands they have in the log.
std::size_t decode_next(std::span<const Committed> batch, std::size_t position,
                        const Responses& responses, std::vector<Result<Command>>& commands) {
  const std::size_t end = std::min(batch.size(), position + Prefetcher::kRequests);
  commands.clear();
  commands.reserve(end - position);
  std::size_t count = 0;
  for (; position < end; ++position) {
    Result<Command>& command = commands.emplace_back(decode_command(batch[position].command));
    count += commands_in(command);
    if (command && !responses.wanted(position)) drop_last_queries(*command);
  }
  return count;
}

}  // namespace

void Store::apply(std::span<const Committed> batch, Responses& responses) {
  std::optional<Error> failure = state_.with([&](State& state) {
    Prefetcher prefetcher{state.table};
    std::vector<Result<Command>> commands;
    for (std::size_t position = 0; position < batch.size();) {
      state.applied.commands += decode_next(batch, position, responses, commands);
      for (const Result<Command>& command : commands)
        if (command) prefetcher.add(*command);
      prefetcher.run();
      for (Result<Command>& command : commands) {
        Reply reply = apply_one(state, batch[position], command);
        if (responses.wanted(position)) responses.set(position, std::move(reply));
        if (state.table.bytes() > capacity_ && !state.failure)
          state.failure = exceeds_memory("the data of the log", capacity_);
        ++position;
      }
    }
    state.applied.entries += batch.size();
    update_figures(state);
    return state.failure;
  });
  if (failure) report(*std::move(failure));
}

void Store::report(Error failure) {
  if (stopped_) std::exchange(stopped_, {})(std::move(failure));
}

Reply Store::apply_one(State& state, const Committed& entry, Result<Command>& command) {
  if (state.failure) return command_failed(*state.failure);
  if (!command && command.error().code == Errc::unsupported_protocol) {
    command.error().detail =
        "entry " + to_string(entry.index) + " of the log is " + command.error().detail;
    state.failure = std::move(command).error();
    return command_failed(*state.failure);
  }
  if (!command) return Refusal{"ERR the command cannot be decoded: " + command.error().detail};
  if (state.time || is_version_2(entry.command)) {
    // At the first command of version 2, since a snapshot of version 1 has no deleted keys.
    if (!state.time) state.table.remember_deletions(previous(entry.index));
    state.time = std::max(state.log_time(), unix_time(entry.appended_at));
  }
  const bool only_expires = std::holds_alternative<ExpireCommand>(*command);
  state.table.free_cleared(only_expires ? kClearedKeysPerExpire : kClearedKeysPerEntry);
  state.table.erase_due(state.log_time(),
                        only_expires ? kDueKeysPerExpireMax : kDueKeysPerEntryMax);
  return CommandRunner{state.table, entry.index, state.log_time()}.run(*command);
}

Result<std::unique_ptr<Fsm::Snapshot>> Store::snapshot() {
  using Made = Result<std::unique_ptr<Snapshot>>;
  return state_.with([](State& state) -> Made {
    if (state.failure) return fail(*state.failure);
    return std::unique_ptr<Snapshot>{
        std::make_unique<ImageSnapshot>(state.table.image(), state.time)};
  });
}

Fsm::DigestTask Store::digest() {
  return state_.with([](State& state) -> DigestTask {
    if (state.failure) return {};
    return [image = state.table.image(), time = state.log_time()]() -> Result<std::uint64_t> {
      return digest_of(*image, time);
    };
  });
}

Result<void> Store::restore(ByteSource& source) {
  PROA_TRY(restore_at(source, kClockMax));
  return {};
}

Result<std::int64_t> Store::restore_at(ByteSource& source, UnixTime time_max, LogIndex changed_at) {
  // An older snapshot would only lead to the same data by the log.
  if (auto why = failure(); why && why->code == Errc::invalid_config) return fail(*std::move(why));
  const std::uint64_t present = std::min(bytes(), capacity_);
  PROA_TRY(StoredState stored, read_snapshot(source, {.time_max = time_max,
                                                      .changed_at = changed_at,
                                                      .bytes_max = capacity_ - present}));
  if (stored.table.bytes() > capacity_ - present) {
    Error why = exceeds_memory(
        present == 0 ? "the snapshot" : "the snapshot together with the present data", capacity_);
    if (present > 0) why.detail += ". Or replace it by an empty server, which needs no second copy";
    state_.with([&](State& state) { state.failure = why; });
    report(why);
    return fail(why);
  }
  State old = {.table = std::move(stored.table), .time = stored.log_time};
  state_.with([&](State& state) {
    std::swap(state, old);
    state.table.add_expired(old.table.expired());
    state.applied = old.applied;
    state.restores = old.restores + 1;
    update_figures(state);
  });
  return stored.milliseconds_back;  // frees the old table outside the lock
}

Reply Store::answer(const Query& query) const {
  return state_.with([&](const State& state) -> Reply {
    if (state.failure) return query_failed(*state.failure);
    const UnixTime now = state.log_time();
    return reply_of(TableReader{state.table, now, now, ++state.answers}.answer(query));
  });
}

std::optional<Reply> Store::answer(const Query& query, WallTime now) const {
  return read([&](Reader reader) { return reader.answer(query, now); });
}

std::optional<Reply> Store::Reader::answer(const Query& query, WallTime now, std::size_t work_max) {
  if (state_.failure) return query_failed(*state_.failure);
  TableReader reader{state_.table, state_.log_time(), unix_time(now), ++state_.answers, work_max};
  Reply reply = reply_of(reader.answer(query));
  if (reader.work_left() > 0) work_ += work_beside_the_limit(query, reply);
  work_ += work_max - reader.work_left() + query.keys.size() * kWorkPerKey;
  if (reader.needs_entry()) return std::nullopt;
  if (query.kind == QueryKind::range) range_copies_.unshare(std::get<SharedBytes>(reply));
  return reply;
}

std::optional<std::size_t> Store::try_value_bytes(ByteView key) const {
  return state_.try_with([&](const State& state) {
    const Item* const item = state.table.find(key).item;
    return item == nullptr ? std::size_t{0} : item->value.size();
  });
}

void Store::update_figures(const State& state) {
  const Table& table = state.table;
  figures_.with([&](Figures& figures) {
    figures = {.keys = table.size(),
               .expiring_keys = table.expiring(),
               .expired_keys = table.expired(),
               .bytes = table.bytes(),
               .next_deadline = table.next_deadline(),
               .log_time = state.log_time(),
               .applied = state.applied,
               .restores = state.restores};
  });
}

std::uint64_t Store::key_count() const { return figures_.copy().keys; }

std::uint64_t Store::expiring_key_count() const { return figures_.copy().expiring_keys; }

std::uint64_t Store::expired_key_count() const { return figures_.copy().expired_keys; }

std::uint64_t Store::bytes() const { return figures_.copy().bytes; }

std::optional<WallTime> Store::next_deadline() const {
  const UnixTime next = figures_.copy().next_deadline;
  if (next == UnixTime{}) return std::nullopt;
  return wall_time(next);
}

UnixTime Store::log_time() const { return figures_.copy().log_time; }

Store::AppliedCounts Store::applied_counts() const { return figures_.copy().applied; }

std::uint64_t Store::restores() const { return figures_.copy().restores; }

std::optional<Error> Store::failure() const {
  return state_.with([](const State& state) { return state.failure; });
}

}  // namespace proa::kv
