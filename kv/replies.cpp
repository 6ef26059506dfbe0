#include "kv/replies.hpp"

#include <algorithm>
#include <charconv>
#include <ranges>
#include <utility>

#include "kv/floating.hpp"
#include "kv/integer.hpp"
#include "proa/base/detail/byte_reader.hpp"
#include "proa/base/detail/byte_writer.hpp"

namespace proa::kv {
namespace {

constexpr std::size_t kHeadBytesMax = 1 + kIntegerBytesMax + 2;

char* put_line_end(char* at) {
  at[0] = '\r';
  at[1] = '\n';
  return at + 2;
}

char* put_head(char* at, char type, auto number) {
  *at = type;
  return put_line_end(std::to_chars(at + 1, at + 1 + kIntegerBytesMax, number).ptr);
}

/// `put` gets the end of the text, and returns the new one. That is faster than several appends.
void extend(std::string& text, std::size_t bytes_max, const auto& put) {
  const std::size_t size = text.size();
  text.resize_and_overwrite(size + bytes_max, [&](char* begin, std::size_t) {
    return static_cast<std::size_t>(put(begin + size) - begin);
  });
}

}  // namespace

std::size_t ReplyBytes::size() const {
  std::size_t bytes = text.size();
  for (const Inserted& one : inserted)
    bytes += one.bytes.size();
  return bytes;
}

std::string ReplyBytes::joined() const {
  std::string all;
  std::size_t at = 0;
  for (const Inserted& one : inserted) {
    all.append(text, at, one.at - at).append(text_of(one.bytes));
    at = one.at;
  }
  return all.append(text, at);
}

void ReplyWriter::line(char type, std::string_view text) {
  if (!is_wanted()) return;
  into_->text += type;
  into_->text.append(text).append("\r\n");
}

template <class Number>
void ReplyWriter::head(char type, Number number) {
  if (!is_wanted()) return;
  extend(into_->text, kHeadBytesMax, [&](char* at) { return put_head(at, type, number); });
}

void ReplyWriter::simple(std::string_view text) { line('+', text); }

void ReplyWriter::error(std::string_view text) {
  std::string one_line{text};
  std::ranges::replace_if(one_line, [](char byte) { return byte == '\r' || byte == '\n'; }, ' ');
  line('-', one_line);
}

void ReplyWriter::wrong_arity(std::string_view command) {
  error("ERR wrong number of arguments for '" + std::string{command} + "' command");
}

void ReplyWriter::integer(std::int64_t value) { head(':', value); }

void ReplyWriter::bulk(std::string_view value) {
  if (!is_wanted()) return;
  extend(into_->text, kHeadBytesMax + value.size() + 2, [&](char* at) {
    return put_line_end(std::ranges::copy(value, put_head(at, '$', value.size())).out);
  });
}

void ReplyWriter::bulk(const SharedBytes& value) {
  if (value.size() < ReplyBytes::kSharedBytesMin) return bulk(text_of(value));
  if (!is_wanted()) return;
  head('$', value.size());
  into_->inserted.push_back({.at = into_->text.size(), .bytes = value});
  into_->text.append("\r\n");
}

void ReplyWriter::number(double value) {
  if (!is_wanted()) return;
  const std::string text = text_of_double(value);
  is_resp3() ? line(',', text) : bulk(text);
}

void ReplyWriter::verbatim(std::string_view text) {
  if (!is_resp3()) return bulk(text);
  constexpr std::string_view kFormat = "txt:";
  if (!is_wanted()) return;
  head('=', kFormat.size() + text.size());
  into_->text.append(kFormat).append(text).append("\r\n");
}

void ReplyWriter::raw(std::string_view resp) {
  if (is_wanted()) into_->text.append(resp);
}

void ReplyWriter::nil() { is_resp3() ? line('_', "") : line('$', "-1"); }

void ReplyWriter::nil_array() { is_resp3() ? line('_', "") : line('*', "-1"); }

void ReplyWriter::array(std::uint64_t count) { head('*', count); }

void ReplyWriter::map(std::uint64_t count) { is_resp3() ? head('%', count) : array(2 * count); }

void ReplyWriter::set(std::uint64_t count) { head(is_resp3() ? '~' : '*', count); }

void ReplyWriter::push(std::uint64_t count) { head(is_resp3() ? '>' : '*', count); }

void ReplyWriter::before(std::size_t mark, void (ReplyWriter::*head_of)(std::uint64_t),
                         std::uint64_t count) {
  if (!is_wanted()) return;
  ReplyBytes first;
  ReplyWriter writer{protocol_, &first};
  (writer.*head_of)(count);
  into_->text.insert(mark, first.text);
  for (ReplyBytes::Inserted& one : into_->inserted | std::views::reverse) {
    if (one.at < mark) break;
    one.at += first.text.size();
  }
}

std::string_view Replies::text_of(std::size_t reply) const {
  const std::size_t begin = reply == 0 ? 0 : all[reply - 1].end;
  return std::string_view{bytes.text}.substr(begin, all[reply].end - begin);
}

std::uint32_t whole_microseconds(std::chrono::nanoseconds time) {
  const auto rounded = std::chrono::round<std::chrono::microseconds>(time);
  return static_cast<std::uint32_t>(std::clamp<std::int64_t>(rounded.count(), 0, UINT32_MAX));
}

// The first byte; End; the text; the number of replies, each with its length and time; the number
// of inserted strings, each with its distance from the one before and its bytes.
SharedBytes encode(const Replies& replies) {
  ByteWriter into;
  into.u8(kEncodedReplies).u8(std::to_underlying(replies.end));
  into.varbytes(view_of(replies.bytes.text)).varint(replies.all.size());
  for (std::size_t end = 0; const Replies::One& one : replies.all)
    into.varint(one.end - std::exchange(end, one.end)).varint(one.microseconds);
  into.varint(replies.bytes.inserted.size());
  for (std::size_t at = 0; const ReplyBytes::Inserted& one : replies.bytes.inserted)
    into.varint(one.at - std::exchange(at, one.at)).varbytes(one.bytes);
  return into.take();
}

Result<Replies> decode_replies(const SharedBytes& bytes) {
  ByteReader from{bytes};
  const std::uint8_t first = from.u8();
  const std::uint8_t end = from.u8();
  if (first != kEncodedReplies || end > std::to_underlying(Replies::End::users_changed))
    return fail(Errc::corrupt, "the replies of another server begin with unknown bytes");
  Replies replies{.bytes = {.text = std::string{text_of(from.varbytes(SIZE_MAX))}},
                  .end = static_cast<Replies::End>(end)};
  const std::size_t size = replies.bytes.text.size();
  std::size_t at = 0;
  for (std::uint64_t left = from.varint(size); left > 0 && !from.failed(); --left) {
    at += from.varint(size - at);
    replies.all.push_back({at, static_cast<std::uint32_t>(from.varint(UINT32_MAX))});
  }
  at = 0;
  for (std::uint64_t left = from.varint(size); left > 0 && !from.failed(); --left) {
    at += from.varint(size - at);
    replies.bytes.inserted.push_back({at, {bytes.owner(), from.varbytes(SIZE_MAX)}});
  }
  from.expect_end();
  PROA_TRY(from.finish_stored());
  return replies;
}

}  // namespace proa::kv
