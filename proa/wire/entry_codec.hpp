#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "proa/base/result.hpp"
#include "proa/model/entry.hpp"
#include "proa/model/log_summary.hpp"
#include "proa/wire/configuration_codec.hpp"

namespace proa::wire {

class MsgpackReader;

/// Payloads of this size or more are not copied into the encoded form.
inline constexpr std::size_t kDataApartMin = 2048;

/// Size of the shortest entry with all fields.
inline constexpr std::size_t kEntryBytesMin = 65;

/// Encodes each entry once, as an element of the Entries array of AppendEntries. Payloads must be
/// shorter than 4 GiB.
std::shared_ptr<const EntryBlock> encode_block(std::span<const NewEntry> entries);

/// Encodes entries that a user's transport or log store has filled in without their encoded form.
EntryView with_encoded_form(EntryView entries);

/// The payload of a no-op that names the cluster. hashicorp/raft ignores the payload of a no-op.
SharedBytes encode_cluster(ClusterId cluster);
/// 0: the entry does not name the cluster.
ClusterId cluster_in(const Entry& entry);

struct DecodedBlock {
  std::shared_ptr<const EntryBlock> block = {};
  std::size_t bytes = 0;  ///< of the chunk that were decoded
};

/// Decodes `count` entries from the start of `chunk`, without a copy of the payloads. Nothing: more
/// bytes are needed. Errors: protocol_error, also for indexes that are not consecutive.
Result<std::optional<DecodedBlock>> decode_block(const SharedBytes& chunk, std::size_t count);

/// Decodes one entry and appends it. Its views point into the reader's input or into bytes that the
/// reader owns. Refuses a nil element, which crashes a hashicorp/raft server.
bool read_entry(MsgpackReader& in, std::vector<Entry>& entries);

/// The facts of an entry for the core. Errors: protocol_error, if its configuration cannot be
/// decoded.
Result<EntryInfo> describe(const Entry& entry);

/// The facts of entries for the core. `previous` is the last index before them.
Result<EntriesSummary> summarize(const EntryView& entries, LogIndex previous);

}  // namespace proa::wire
