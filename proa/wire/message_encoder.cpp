#include "proa/wire/message_encoder.hpp"

#include "proa/wire/frame_codec.hpp"

namespace proa::wire {
namespace {

constexpr std::size_t kFramingBytes = 256;  // typical size of a message without entries
constexpr std::size_t kUsualPieces = 3;     // before, within and after the entries

void add_piece(EncodedMessage& message, ByteView piece) {
  if (piece.empty()) return;
  message.bytes += piece.size();
  message.pieces.push_back(piece);
}

}  // namespace

EncodedMessage encode_frame(RequestFrame frame) {
  MsgpackWriter out;
  out.reserve(kFramingBytes);
  EncodedMessage message;
  std::size_t split = 0;  // position of the entries
  const auto write_entries = [&](const EntryList& list) {
    if (!list.is_present) return out.nil();
    out.array_header(list.entries.size());
    split = out.size();
  };
  std::visit(
      [&]<class Frame>(const Frame& request) {
        out.byte(static_cast<unsigned>(Frame::kKind));
        write_frame(out, request, write_entries);
      },
      frame);
  if (auto* const append = std::get_if<AppendEntriesRequestFrame>(&frame)) {
    message.entries = std::move(append->entries.entries);
  }
  message.framing = SharedBytes::take(out.take());
  message.pieces.reserve(kUsualPieces);
  const ByteView framing = message.framing.view();
  if (message.entries.empty()) split = 0;  // the framing is one piece
  add_piece(message, framing.first(split));
  message.entries.for_each_piece([&](ByteView piece) { add_piece(message, piece); });
  add_piece(message, framing.subspan(split));
  return message;
}

EncodedMessage encode_reply_frame(std::string_view error, const std::optional<ReplyFrame>& frame) {
  MsgpackWriter out;
  out.reserve(kFramingBytes);
  out.string(view_of(error));
  if (frame) {
    std::visit([&](const auto& reply) { write_frame(out, reply, [](const EntryList&) {}); },
               *frame);
  } else {
    out.nil();
  }
  EncodedMessage message{.framing = SharedBytes::take(out.take())};
  add_piece(message, message.framing.view());
  return message;
}

}  // namespace proa::wire
