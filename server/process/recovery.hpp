#pragma once

#include <memory>
#include <string>
#include <vector>

#include "proa/base/logger.hpp"
#include "proa/model/configuration.hpp"
#include "proa/store/storage.hpp"
#include "server/admin/identity.hpp"

namespace proa::server {

/// The servers of a peers.json with the ids that `members` has for them: the file may name a server
/// by its id, its name or its address. A whole id need not be in `members`. Errors: invalid_config.
Result<Configuration> with_whole_ids(Configuration listed, const Configuration& members);

/// Makes a new cluster from the data of a stopped server, for a cluster that lost its quorum or all
/// its addresses. Blocking. Threads: one.
class Recovery {
 public:
  /// Reads the directory and changes nothing. Errors: invalid_config, there is no data of a server;
  /// those of load_identity, inspect_storage and load_former_members.
  static Result<Recovery> open(const std::string& data);

  ServerId id() const { return identity_.id(); }
  LogPosition last_log() const { return stored_.last; }
  const Configuration& members() const { return stored_.members; }  ///< as this server knows them
  /// As members(), but those before an earlier recovery if its cluster has had no leader yet.
  const Configuration& former_members() const { return former_; }
  bool is_under_repair() const { return stored_.is_under_repair; }
  /// See SnapshotStore::unlisted.
  const std::vector<std::string>& unlisted_snapshots() const { return stored_.unlisted_snapshots; }

  /// As the function of that name. A name means a former member, or else one of members().
  Result<Configuration> with_whole_ids(Configuration listed) const;

  /// Commits everything in the log and makes `servers` the members. If they are several, each needs
  /// the same call. Can be repeated if it was interrupted. Errors: those of DataDirectory::open and
  /// recover_cluster_with_nonce; busy, the data has changed since open().
  Result<void> run(const Configuration& servers,
                   std::shared_ptr<Logger> logger = std::make_shared<NullLogger>()) const;

 private:
  std::string data_ = {};
  Identity identity_ = {};
  StoredState stored_ = {};
  Configuration former_ = {};
};

}  // namespace proa::server
