#pragma once

#include <string_view>

#include "proa/base/result.hpp"
#include "proa/model/configuration.hpp"

namespace proa {

/// Reads the text of a peers.json, from which operators of hashicorp/raft recover a cluster that
/// lost its majority. Pass the result to recover_cluster_with_nonce. Two forms, as in
/// ReadConfigJSON and ReadPeersJSON:
///
///     [{"id": "n1", "address": "10.0.0.1:7401", "non_voter": false}, ...]
///     ["10.0.0.1:7401", ...]     each address is also the id
///
/// Errors: invalid_config.
Result<Configuration> parse_peers_json(std::string_view text);

}  // namespace proa
