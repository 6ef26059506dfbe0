#pragma once

#include <string>

#include "proa/base/bytes.hpp"
#include "proa/model/configuration.hpp"
#include "proa/node/bootstrap.hpp"

namespace proa {

/// Reads the latest configuration from the stores of a stopped server, as GetConfiguration of
/// hashicorp/raft. Empty if there is none. Blocking. Errors: those of the stores.
Result<ConfigurationAt> stored_configuration(Stores stores);

/// Stores the address of the server that starts on this data. Data that was last used at another
/// address may be a copy: it would vote and acknowledge entries in the place of the server. So it
/// is refused, unless `moved_from` is that address. Blocking. Errors: invalid_config; those of the
/// stores.
Result<void> claim_address(Stores stores, const Server& self, const ServerAddress& moved_from);
/// Stores `files`, a text that differs for a copy of the data, and returns whether another one was
/// stored. A copy may be older than the server's last acknowledgement, so its vote then counts as
/// after an incomplete last write. Blocking.
Result<bool> doubt_if_copied(StableStore& stable, const std::string& files);
/// For data that an operator has chosen: it is no copy, and its address is that in its
/// configuration.
Result<void> forget_place(StableStore& stable);

/// The data of an entry of EntryKind::configuration, as EncodeConfiguration of hashicorp/raft.
SharedBytes encode_configuration(const Configuration& configuration);
/// Errors: protocol_error.
Result<Configuration> decode_configuration(ByteView bytes);

}  // namespace proa
