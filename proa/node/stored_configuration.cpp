#include "proa/node/stored_configuration.hpp"

#include "proa/core/stored_state.hpp"
#include "proa/model/replaced_log.hpp"
#include "proa/wire/configuration_codec.hpp"

namespace proa {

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

SharedBytes encode_configuration(const Configuration& configuration) {
  return wire::encode_configuration(configuration);
}

Result<Configuration> decode_configuration(ByteView bytes) {
  return wire::decode_configuration(bytes);
}

}  // namespace proa
