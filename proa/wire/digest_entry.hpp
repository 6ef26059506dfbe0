#pragma once

#include <optional>

#include "proa/model/entry.hpp"
#include "proa/model/state_digest.hpp"

namespace proa::wire {

/// The payload of a no-op about digests. With index 0 it asks each server for its digest at this
/// entry. Otherwise it tells the digest of a majority. Servers that know no digests ignore it.
SharedBytes encode_digest(const StateDigest& digest);
std::optional<StateDigest> digest_in(const Entry& entry);

}  // namespace proa::wire
