#include "server/redis/request_parser.hpp"

#include <algorithm>
#include <utility>

#include "kv/integer.hpp"
#include "kv/limits.hpp"
#include "proa/base/detail/ascii.hpp"

namespace proa::resp {
namespace {

constexpr std::size_t kEndBytes = 2;            // of \r\n after an argument
constexpr std::size_t kKeptArgumentsMax = 256;  // room for them stays between two requests
constexpr std::int64_t kArgumentsBeforeLoginMax = 10;
constexpr std::int64_t kArgumentBytesBeforeLoginMax = 16384;

Failure malformed(std::string what) {
  return refused(Errc::protocol_error, "Protocol error: " + std::move(what));
}

/// The number after the type byte of a line.
std::optional<std::int64_t> number_in(std::string_view line) {
  return kv::parse_integer(line.substr(1));
}

}  // namespace

Result<std::optional<Request>> RequestParser::next(ByteView unread) {
  if (unread.empty()) return std::nullopt;
  if (!refusal_.empty()) return skip(unread);
  return unread[0] == std::byte{'*'} ? array(unread) : inline_command(unread);
}

/// The line at at_, without its end. std::nullopt: it is not complete.
Result<std::optional<std::string_view>> RequestParser::line(ByteView unread, const char* too_big) {
  const std::size_t from = std::max(at_, scanned_);
  const std::size_t until = std::min(unread.size(), at_ + limits_.line_bytes);
  std::size_t end = from;
  while (end < until && unread[end] != std::byte{'\n'})  // most lines are too short for memchr
    ++end;
  if (end >= until) {
    if (unread.size() - at_ >= limits_.line_bytes) return malformed(too_big);
    scanned_ = unread.size();
    return std::nullopt;
  }
  std::string_view text = text_of(unread.subspan(at_, end - at_));
  if (text.ends_with('\r')) text.remove_suffix(1);
  at_ = end + 1;
  return text;
}

RequestParser::Outcome RequestParser::inline_command(ByteView unread) {
  PROA_TRY(const auto text, line(unread, "too big inline request"));
  if (!text) return std::nullopt;
  auto words = split_words(*text);
  if (!words) return malformed("unbalanced quotes in request");
  Request request = finish(unread);
  auto owner = std::make_shared<const std::vector<std::string>>(*std::move(words));
  views_.assign(owner->begin(), owner->end());
  request.arguments = views_;
  request.owner = std::move(owner);
  return request;
}

// Each request comes here, and the calls of the steps would take longer than their work.
[[gnu::flatten]] RequestParser::Outcome RequestParser::array(ByteView unread) {
  PROA_TRY(const bool counted, read_count(unread));
  if (!counted) return std::nullopt;
  while (arguments_.size() < *count_) {
    PROA_TRY(const bool complete, read_argument(unread));
    if (!refusal_.empty()) return skip(unread);
    if (!complete) return std::nullopt;
  }
  return finish(unread);
}

Result<bool> RequestParser::read_count(ByteView unread) {
  if (count_) return true;
  PROA_TRY(const auto text, line(unread, "too big mbulk count string"));
  if (!text) return false;
  const auto count = number_in(*text);
  const auto max = static_cast<std::int64_t>(limits_.arguments);
  if (!count || *count > max) return malformed("invalid multibulk length");
  if (is_before_login_ && *count > kArgumentsBeforeLoginMax)
    return malformed("unauthenticated multibulk length");
  count_ = static_cast<std::size_t>(std::max<std::int64_t>(*count, 0));
  return true;
}

Result<bool> RequestParser::read_argument_length(ByteView unread) {
  if (argument_bytes_) return true;
  if (at_ < unread.size() && unread[at_] != std::byte{'$'}) {
    const char got = static_cast<char>(unread[at_]);
    const bool printable = got >= ' ' && got <= '~';
    return malformed(std::string{"expected '$', got '"} + (printable ? got : ' ') + "'");
  }
  PROA_TRY(const auto text, line(unread, "too big bulk count string"));
  if (!text) return false;
  const auto bytes = number_in(*text);
  const auto max = static_cast<std::int64_t>(limits_.skipped_bytes - skipped_bytes_);
  if (!bytes || *bytes < 0 || *bytes > max) return malformed("invalid bulk length");
  if (is_before_login_ && *bytes > kArgumentBytesBeforeLoginMax)
    return malformed("unauthenticated bulk length");
  argument_bytes_ = static_cast<std::size_t>(*bytes);
  return true;
}

ByteView RequestParser::name(ByteView unread) const {
  if (arguments_.empty()) return {};
  return unread.subspan(arguments_.front().offset, arguments_.front().bytes);
}

bool RequestParser::is_command(ByteView unread, std::string_view command) const {
  return equal_ignoring_case(text_of(name(unread)), command);
}

void RequestParser::refuse(ByteView unread, std::string error) {
  refusal_ = std::move(error);
  skips_watch_ = is_command(unread, "WATCH");
  arguments_left_ = count_.value() - arguments_.size();
  if (!argument_bytes_) return;
  skipped_bytes_ = *argument_bytes_;
  *argument_bytes_ += kEndBytes;
}

/// For the next argument. The dump in `RESTORE key ttl dump` is longer than its value.
std::size_t RequestParser::argument_bytes_max(ByteView unread) const {
  const bool is_dump = arguments_.size() == 3 && is_command(unread, "RESTORE");
  return limits_.argument_bytes + (is_dump ? kv::kDumpFramingBytesMax : 0);
}

Result<bool> RequestParser::read_argument(ByteView unread) {
  PROA_TRY(const bool has_length, read_argument_length(unread));
  if (!has_length) return false;
  if (*argument_bytes_ > limits_.argument_bytes && *argument_bytes_ > argument_bytes_max(unread)) {
    refuse(unread, "ERR string exceeds maximum allowed size (proto-max-bulk-len): it has " +
                       std::to_string(*argument_bytes_) + " bytes, allowed are " +
                       std::to_string(argument_bytes_max(unread)));
  } else if (at_ + *argument_bytes_ > limits_.request_bytes) {
    refuse(unread, "ERR the request is longer than " + std::to_string(limits_.request_bytes) +
                       " bytes; send several");
  }
  if (is_skipping()) return false;
  const std::size_t end = at_ + *argument_bytes_;
  if (unread.size() < end + kEndBytes) return false;
  if (text_of(unread.subspan(end, kEndBytes)) != "\r\n") {
    return malformed("a bulk string without its end");
  }
  arguments_.push_back({.offset = at_, .bytes = *argument_bytes_});
  argument_bytes_.reset();
  at_ = end + kEndBytes;
  return true;
}

/// Takes what has arrived of a request that is too large.
RequestParser::Outcome RequestParser::skip(ByteView unread) {
  while (arguments_left_ > 0) {
    const bool is_new = !argument_bytes_;
    PROA_TRY(const bool has_length, read_argument_length(unread));
    if (!has_length) break;
    if (is_new) {
      skipped_bytes_ += *argument_bytes_;
      *argument_bytes_ += kEndBytes;
    }
    const std::size_t arrived = std::min(*argument_bytes_, unread.size() - at_);
    at_ += arrived;
    *argument_bytes_ -= arrived;
    if (*argument_bytes_ > 0) break;
    argument_bytes_.reset();
    --arguments_left_;
  }
  Request request{.bytes = at_};
  if (arguments_left_ == 0) {
    request.refusal = std::move(refusal_);
    request.skips_watch = skips_watch_;
    reset();
  } else if (at_ == 0) {
    return std::nullopt;
  }
  scanned_ -= std::min(scanned_, at_);
  at_ = 0;
  return request;
}

Request RequestParser::finish(ByteView unread) {
  views_.clear();
  for (const Piece& piece : arguments_)
    views_.push_back(text_of(unread.subspan(piece.offset, piece.bytes)));
  Request request{.bytes = at_, .arguments = views_};
  reset();
  return request;
}

void RequestParser::shrink() {
  views_.clear();
  if (views_.capacity() > kKeptArgumentsMax) views_.shrink_to_fit();
}

void RequestParser::reset() {
  at_ = scanned_ = 0;
  count_.reset();
  argument_bytes_.reset();
  arguments_.clear();
  if (arguments_.capacity() > kKeptArgumentsMax) arguments_.shrink_to_fit();
  refusal_.clear();
  skipped_bytes_ = 0;
}

}  // namespace proa::resp
