#include "proa/driver/log/hard_state.hpp"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "proa/base/checksum.hpp"
#include "proa/base/detail/byte_order.hpp"
#include "proa/core/term_index.hpp"
#include "proa/model/damage_advice.hpp"
#include "proa/wire/configuration_codec.hpp"

namespace proa::driver {
namespace {

constexpr std::size_t kNumberBytes = 8;

KeyValue number(const char* key, std::uint64_t value) {
  return {.key = key, .value = SharedBytes::copy_of(ByteView{big_endian(value)})};
}

KeyValue text(const char* key, std::string_view value) {
  return {.key = key, .value = SharedBytes::copy_of(value)};
}

KeyValue term_and_index(const char* key, const std::optional<LogPosition>& position) {
  std::string bytes;
  if (position) {
    bytes += text_of(big_endian(position->term.value));
    bytes += text_of(big_endian(position->index.value));
  }
  return {.key = key, .value = SharedBytes::take(std::move(bytes))};
}

Failure malformed(const char* key, std::size_t size) {
  return fail(Errc::corrupt, std::string{"the stable store holds "} + std::to_string(size) +
                                 " bytes under " + key + ", a size that no server saves there" +
                                 kDamageAdvice);
}

Result<std::uint64_t> load_number(const StableStore& store, const char* key) {
  PROA_TRY(const std::optional<SharedBytes> value, store.get(key));
  if (!value || value->empty()) return std::uint64_t{0};
  if (value->size() != kNumberBytes) return malformed(key, value->size());
  return from_big_endian(value->view());
}

Result<std::string> load_text(const StableStore& store, const char* key) {
  PROA_TRY(const std::optional<SharedBytes> value, store.get(key));
  return value ? std::string{text_of(*value)} : std::string{};
}

Result<std::optional<LogPosition>> load_position(const StableStore& store, const char* key) {
  PROA_TRY(const std::optional<SharedBytes> value, store.get(key));
  if (!value || value->empty()) return std::optional<LogPosition>{};
  if (value->size() != 2 * kNumberBytes) return malformed(key, value->size());
  return std::optional{LogPosition{.term = {from_big_endian(value->view().first(kNumberBytes))},
                                   .index = {from_big_endian(value->view().last(kNumberBytes))}}};
}

}  // namespace

Result<void> save(StableStore& store, const HardState& state) {
  std::vector<KeyValue> values;
  values.push_back(number(kCurrentTermKey, state.term.value));
  values.push_back(term_and_index(kRepairFloorKey, state.repair_floor));
  values.push_back(term_and_index(kTornFloorKey, state.torn_floor));
  values.push_back(number(kCatchUpKey, state.catch_up_to.value));
  values.push_back(number(kDivergedKey, state.diverged_at.value));
  if (state.vote) {
    values.push_back(number(kLastVoteTermKey, state.term.value));
    values.push_back(text(kLastVoteAddressKey, state.vote->address.value));
    values.push_back(text(kLastVoteIdKey, state.vote->id.value));
  }
  if (state.cluster != ClusterId{}) values.push_back(number(kClusterKey, state.cluster.value));
  return store.set(values);
}

Result<HardState> load_hard_state(const StableStore& store) {
  PROA_TRY(const std::uint64_t term, load_number(store, kCurrentTermKey));
  PROA_TRY(const std::uint64_t vote_term, load_number(store, kLastVoteTermKey));
  PROA_TRY(std::optional<LogPosition> repair_floor, load_position(store, kRepairFloorKey));
  PROA_TRY(std::optional<LogPosition> torn_floor, load_position(store, kTornFloorKey));
  PROA_TRY(const std::uint64_t cluster, load_number(store, kClusterKey));
  PROA_TRY(const std::uint64_t catch_up_to, load_number(store, kCatchUpKey));
  PROA_TRY(const std::uint64_t diverged_at, load_number(store, kDivergedKey));
  HardState state{.term = {term},
                  .repair_floor = repair_floor,
                  .torn_floor = torn_floor,
                  .cluster = {cluster},
                  .catch_up_to = {catch_up_to},
                  .diverged_at = {diverged_at}};
  if (term == 0 || vote_term != term) return state;
  PROA_TRY(std::string id, load_text(store, kLastVoteIdKey));
  PROA_TRY(std::string address, load_text(store, kLastVoteAddressKey));
  state.vote = Candidate{.id = {std::move(id)}, .address = {std::move(address)}};
  return state;
}

Result<void> check_server_id(const StableStore& store, const ServerId& id) {
  PROA_TRY(const std::string stored, load_text(store, kServerIdKey));
  if (stored.empty() || stored == id.value) return {};
  return fail(Errc::invalid_config, "local_id is " + id.value + " but the data is that of server " +
                                        stored +
                                        "; a server must never use another server's data: give "
                                        "it its own directory or its own id");
}

Result<void> save_server_id(StableStore& store, const ServerId& id, std::uint64_t owner) {
  PROA_TRY(const std::string stored, load_text(store, kServerIdKey));
  PROA_TRY(const std::uint64_t stored_owner, storage_owner(store));
  if (stored_owner != 0) owner = stored_owner;
  if (stored == id.value && stored_owner == owner) return {};
  return store.set(std::array{text(kServerIdKey, id.value), number(kStorageOwnerKey, owner)});
}

Result<std::uint64_t> storage_owner(const StableStore& store) {
  return load_number(store, kStorageOwnerKey);
}

ClusterId cluster_of(const Configuration& configuration) {
  Configuration sorted = configuration;
  std::sort(sorted.servers.begin(), sorted.servers.end(),
            [](const Server& a, const Server& b) { return a.id < b.id; });
  return {std::max<std::uint64_t>(crc64(wire::encode_configuration(sorted)), 1)};
}

Result<void> renew_cluster(StableStore& store, const Configuration& configuration, LogIndex last,
                           ClusterId in_data, std::uint64_t nonce) {
  PROA_TRY(std::uint64_t before, load_number(store, kClusterBeforeKey));
  PROA_TRY(const std::uint64_t recovered_at, load_number(store, kRecoveredAtKey));
  if (before == 0) {
    const bool repeats = recovered_at != 0 && recovered_at == last.value;
    PROA_TRY(before, load_number(store, repeats ? kRecoveredFromKey : kClusterKey));
  }
  if (before == 0) before = in_data.value;
  if (before == 0) return {};
  const std::uint64_t renewed = crc64(big_endian(before), cluster_of(configuration).value) ^ nonce;
  return store.set(std::array{number(kClusterKey, std::max<std::uint64_t>(renewed, 1)),
                              number(kClusterBeforeKey, before), number(kRecoveredFromKey, before),
                              number(kRecoveredAtKey, last.value)});
}

Result<void> settle_cluster(StableStore& store, HardState& state, bool has_data) {
  PROA_TRY(const std::uint64_t before, load_number(store, kClusterBeforeKey));
  const bool is_left_over = !has_data && state.cluster != ClusterId{};
  if (is_left_over) state.cluster = {};
  if (before == 0 && !is_left_over) return {};
  return store.set(
      std::array{number(kClusterKey, state.cluster.value), number(kClusterBeforeKey, 0)});
}

/// The mark holds until a later term: an older release does not remove it when it runs the server.
Result<void> begin_recovery(StableStore& store, Term last) {
  PROA_TRY(const std::uint64_t term, load_number(store, kCurrentTermKey));
  return store.set(std::array{number(kRecoveringKey, std::max(term, last.value) + 1)});
}

Result<void> end_recovery(StableStore& store) {
  return store.set(std::array{number(kRecoveringKey, 0), number(kOtherVoterKey, 0)});
}

Result<void> check_no_recovery(const StableStore& store) {
  PROA_TRY(const std::uint64_t term, load_number(store, kCurrentTermKey));
  PROA_TRY(const std::uint64_t mark, load_number(store, kRecoveringKey));
  if (mark <= term) return {};
  return fail(Errc::invalid_config,
              "a recovery of this data has not finished; run it again, then start the server");
}

bool is_untouched(const LogSummary& log) {
  return log.log.entries.empty() && log.log.entries.first <= LogIndex{1} && !log.rot_cut;
}

Result<void> check_log(const StableStore& store, const LogSummary& log) {
  PROA_TRY(const std::uint64_t begun, load_number(store, kLogBegunKey));
  if (begun == 0 || !is_untouched(log)) return {};
  return fail(
      Errc::corrupt,
      std::string{
          "the log of this server is missing: its stable store says that it had one, and the "
          "log store was never written to. If the log has a disk of its own, mount it. Otherwise "
          "entries that it acknowledged may be lost"} +
          kDamageAdvice);
}

bool has_other_voter(const Configuration& configuration, const ServerId& self) {
  return configuration.voters() > (configuration.has_vote(self) ? 1U : 0U);
}

Result<void> note_log(StableStore& store, std::optional<bool> other_voter) {
  PROA_TRY(const std::uint64_t begun, load_number(store, kLogBegunKey));
  PROA_TRY(const std::uint64_t noted, load_number(store, kOtherVoterKey));
  const std::uint64_t other = other_voter.value_or(noted != 0) ? 1 : 0;
  if (begun != 0 && other == noted) return {};
  return store.set(std::array{number(kLogBegunKey, 1), number(kOtherVoterKey, other)});
}

Result<bool> has_other_voter(const StableStore& store) {
  PROA_TRY(const std::uint64_t noted, load_number(store, kOtherVoterKey));
  PROA_TRY(const std::optional<LogPosition> floor, load_position(store, kRepairFloorKey));
  return noted != 0 || floor.has_value();
}

Result<void> raise_repair_floor(StableStore& store, LogPosition floor) {
  PROA_TRY(const std::optional<LogPosition> before, load_position(store, kRepairFloorKey));
  return store.set(
      std::array{term_and_index(kRepairFloorKey, std::max(before, std::optional{floor})),
                 number(kLogBegunKey, 0)});
}

Result<bool> had_log(const StableStore& store) {
  PROA_TRY(const std::uint64_t begun, load_number(store, kLogBegunKey));
  PROA_TRY(const std::optional<LogPosition> floor, load_position(store, kRepairFloorKey));
  return begun != 0 || floor.has_value();
}

Result<void> note_log_end(StableStore& store, LogPosition last) {
  return store.set(std::array{term_and_index(kLogEndKey, last)});
}

Result<std::optional<LogPosition>> noted_log_end(const StableStore& store) {
  return load_position(store, kLogEndKey);
}

/// A later term is enough, as in an election: an older release keeps the note when it runs the
/// server.
Result<std::optional<std::string>> loss_since_stop(const StableStore& store, const LogSummary& log,
                                                   const std::optional<SnapshotMeta>& snapshot) {
  PROA_TRY(const std::optional<LogPosition> noted, load_position(store, kLogEndKey));
  PROA_TRY(const std::optional<LogPosition> floor, load_position(store, kRepairFloorKey));
  LogPosition last = snapshot ? snapshot->last : LogPosition{};
  if (!log.log.entries.empty()) last = std::max(last, core::TermIndex{log.log}.last());
  if (noted <= floor || *noted <= last || log.rot_cut) return std::optional<std::string>{};
  return std::optional{"the log ended at " + to_string(*noted) +
                       " (term/index) when this server stopped, and now ends at " +
                       to_string(last) + ": entries that it acknowledged may be damaged or lost"};
}

Result<void> forget_log_end(StableStore& store) {
  PROA_TRY(const std::optional<LogPosition> noted, load_position(store, kLogEndKey));
  if (!noted) return {};
  return store.set(std::array{term_and_index(kLogEndKey, std::nullopt)});
}

}  // namespace proa::driver
