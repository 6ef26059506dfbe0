#include "proa/driver/turn/errors.hpp"

#include <algorithm>
#include <utility>

namespace proa::driver {

Error shutdown_error(Outcome outcome) {
  const char* detail = outcome == Outcome::not_executed
                           ? "this server has stopped; ask another server"
                           : "this server stopped before it knew the outcome; ask another server "
                             "whether the command was executed";
  return {.code = Errc::shutdown, .outcome = outcome, .detail = detail};
}

Error busy_error(std::string detail) { return refusal(Errc::busy, std::move(detail)); }

Error withdrawn_error() {
  return refusal(Errc::deadline, "the command was withdrawn before it left this server");
}

Error leadership_lost_error(const core::View& view) {
  return {.code = Errc::leadership_lost,
          .outcome = Outcome::unknown,
          .leader = leader_of(view),
          .detail =
              "this server lost its leadership before the entry was committed; the new "
              "leader may still commit it"};
}

Error cannot_apply_error(const core::View& view) {
  return {.code = Errc::leadership_lost,
          .leader = leader_of(view),
          .detail =
              "this server lost its leadership because its disk or state machine hangs, so it "
              "cannot apply what is committed; ask the new leader"};
}

Error hung_disk_error(const core::View& view) {
  return {.code = Errc::io_error,
          .leader = leader_of(view),
          .detail =
              "the disk of this server does not finish a write, so it cannot apply what is "
              "committed; ask the leader, and check the disk"};
}

Error no_state_error(const core::View& view) {
  Error error = refusal(Errc::corrupt, std::string{describe(view.repair)} + ". Ask another server");
  error.leader = leader_of(view);
  return error;
}

Error other_data_error(const std::string& sign) {
  const std::string cause =
      "this server has other data than the leader, after an interrupted restore or a recovery: ";
  return refusal(Errc::corrupt, cause + sign + "; replace this server");
}

std::optional<Server> leader_of(const core::View& view) {
  if (!view.leader) return std::nullopt;
  const std::vector<Server>& servers = view.latest_configuration.configuration.servers;
  const auto known = std::find_if(servers.begin(), servers.end(), [&](const Server& server) {
    // hashicorp/raft before 1.3.7 sends its address only.
    return view.leader->id.value.empty() ? server.address == view.leader->address
                                         : server.id == view.leader->id;
  });
  if (known == servers.end()) return Server{.id = view.leader->id, .address = view.leader->address};
  return Server{.suffrage = known->suffrage, .id = known->id, .address = view.leader->address};
}

}  // namespace proa::driver
