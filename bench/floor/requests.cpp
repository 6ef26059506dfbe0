#include "bench/floor/requests.hpp"

#include <string>
#include <utility>

#include "bench/floor/system.hpp"
#include "proa/base/checksum.hpp"
#include "proa/wire/entry_codec.hpp"
#include "proa/wire/frame_decoder.hpp"
#include "proa/wire/message_encoder.hpp"

namespace proa::bench {

RequestEncoder::RequestEncoder(std::size_t command_bytes)
    : command_(SharedBytes::take(std::string(command_bytes, 'x'))) {}

EntryView RequestEncoder::append_to(std::vector<std::byte>& message, std::size_t commands) {
  constexpr const char* kAddress = "127.0.0.1:7001";
  wire::AppendEntriesRequestFrame request{
      .header = {.protocol_version = 3, .id = "n1", .addr = kAddress},
      .term = 1,
      .leader = kAddress,
      .prev_log_entry = last_.value,
      .prev_log_term = 1,
      .leader_commit_index = last_.value};
  entries_.resize(commands,
                  {.term = {1}, .appended_at = {.unix_seconds = 1'800'000'000}, .data = command_});
  for (NewEntry& entry : entries_)
    entry.index = last_ = next(last_);
  EntryView entries{wire::encode_block(entries_)};
  request.entries = {.is_present = true, .entries = entries};
  const wire::EncodedMessage encoded = wire::encode_frame(std::move(request));
  for (const ByteView piece : encoded.pieces)
    message.insert(message.end(), piece.begin(), piece.end());
  return entries;
}

EntryView decode_request(std::span<const std::byte> request) {
  const auto decoded = wire::RequestFrameDecoder{}.next(SharedBytes{nullptr, request});
  if (!decoded) die("cannot decode a request: " + to_string(decoded.error()));
  if (!*decoded) die("cannot decode a request: it is incomplete");
  return std::get<wire::AppendEntriesRequestFrame>((*decoded)->frame).entries.entries;
}

wire::ShortenedEntries add_to_batch(const EntryView& entries, std::vector<iovec>& batch) {
  constexpr std::size_t kBlockBytes = 4096;
  const std::size_t in_last_block = (entries.encoded_bytes() - 1) % kBlockBytes + 1;
  wire::ShortenedEntries shortened = wire::shorten(entries, in_last_block);
  for (const ByteView piece : shortened.pieces) {
    [[maybe_unused]] const volatile std::uint32_t checksum = crc32c(piece);
    batch.push_back({const_cast<std::byte*>(piece.data()), piece.size()});
  }
  return shortened;
}

}  // namespace proa::bench
