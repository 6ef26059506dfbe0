#include "proa/node/stored_configuration.hpp"

#include <array>

#include "proa/core/stored_state.hpp"
#include "proa/driver/log/hard_state.hpp"
#include "proa/model/log_summary.hpp"
#include "proa/model/replaced_log.hpp"
#include "proa/wire/configuration_codec.hpp"

namespace proa {
namespace {

constexpr const char* kAddressKey = "ProaAddress";
constexpr const char* kFilesKey = "ProaFiles";

/// Empty if there is none.
Result<std::string> stored_text(const StableStore& stable, const char* key) {
  PROA_TRY(const std::optional<SharedBytes> stored, stable.get(key));
  return stored ? std::string{text_of(*stored)} : std::string{};
}

Result<void> save_address(StableStore& stable, const ServerAddress& address) {
  return stable.set(
      std::array{KeyValue{.key = kAddressKey, .value = SharedBytes::copy_of(address.value)},
                 KeyValue{.key = kFilesKey}});
}

}  // namespace

Result<ConfigurationAt> stored_configuration(Stores stores) {
  PROA_TRY(const LogSummary log, stores.logs.open());
  PROA_TRY(core::check(log));
  PROA_TRY(stores.snapshots.open());
  PROA_TRY(const std::vector<SnapshotMeta> snapshots, stores.snapshots.list());
  const std::vector<ConfigurationAt>& in_log = log.log.configurations;
  if (snapshots.empty()) return in_log.empty() ? ConfigurationAt{} : in_log.back();
  const SnapshotMeta& newest = snapshots.front();
  if (is_replaced(log.log, newest.last)) return newest.configuration;
  const bool is_later = !in_log.empty() && newest.last.index < in_log.back().index;
  return is_later ? in_log.back() : newest.configuration;
}

Result<void> claim_address(Stores stores, const Server& self, const ServerAddress& moved_from) {
  PROA_TRY(stores.stable.open());
  PROA_TRY(driver::check_server_id(stores.stable, self.id));
  PROA_TRY(driver::check_no_recovery(stores.stable));
  ServerAddress last;
  PROA_TRY(last.value, stored_text(stores.stable, kAddressKey));
  if (last == self.address) return {};
  PROA_TRY(const bool has_state, has_existing_state(stores));
  if (has_state && last.value.empty()) {
    // Raft::create repairs or reports what cannot be read.
    const ConfigurationAt members = stored_configuration(stores).value_or(ConfigurationAt{});
    if (const Server* const listed = members.configuration.find(self.id)) last = listed->address;
  }
  if (!has_state || last.value.empty() || last == self.address || last == moved_from)
    return save_address(stores.stable, self.address);
  return refused(Errc::invalid_config,
                 "the data of " + self.id.value + " was last used at " + last.value + ", not at " +
                     self.address.value +
                     ", so it may be a copy, which must not take the place of that server; if the "
                     "server has moved, and this is its newest data, start it with --moved-from " +
                     last.value + ". To clone a cluster, restore a backup");
}

Result<bool> doubt_if_copied(StableStore& stable, const std::string& files) {
  PROA_TRY(const std::string stored, stored_text(stable, kFilesKey));
  if (stored == files) return false;
  PROA_TRY(HardState state, driver::load_hard_state(stable));
  const bool is_copy = !stored.empty() && state.term != Term{};
  if (is_copy) {
    state.torn_floor = {.term = {UINT64_MAX}, .index = kIndexUnknown};  // its last term is unknown
    PROA_TRY(driver::save(stable, state));
  }
  PROA_TRY(
      stable.set(std::array{KeyValue{.key = kFilesKey, .value = SharedBytes::copy_of(files)}}));
  return is_copy;
}

Result<void> forget_place(StableStore& stable) {
  PROA_TRY(const std::string address, stored_text(stable, kAddressKey));
  PROA_TRY(const std::string files, stored_text(stable, kFilesKey));
  if (address.empty() && files.empty()) return {};
  return save_address(stable, {});
}

SharedBytes encode_configuration(const Configuration& configuration) {
  return wire::encode_configuration(configuration);
}

Result<Configuration> decode_configuration(ByteView bytes) {
  return wire::decode_configuration(bytes);
}

}  // namespace proa
