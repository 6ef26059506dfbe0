#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "proa/base/bytes.hpp"
#include "proa/base/result.hpp"

namespace proa::resp {

/// A request beyond `argument_bytes` or `request_bytes` is skipped and refused. Beyond the other
/// limits it is a protocol error, which closes the connection.
struct RequestLimits {
  std::size_t arguments = std::size_t{1} << 20;
  std::size_t argument_bytes = std::size_t{32} << 20;
  std::size_t request_bytes = std::size_t{48} << 20;
  std::size_t line_bytes = std::size_t{64} << 10;      ///< of an inline command, or of a length
  std::size_t skipped_bytes = std::size_t{512} << 20;  ///< of a request that is too large
};

struct Request {
  std::size_t bytes = 0;  ///< its length in the input
  /// Empty: an empty line or a piece of a skipped request, which get no reply.
  /// The span is valid until the parser is used again.
  std::span<const std::string_view> arguments = {};
  std::shared_ptr<const void> owner = {};  ///< of arguments that do not point into the input
  std::string refusal = {};                ///< the error for a request that was skipped
  bool skips_watch = false;                ///< that request was a WATCH
};

/// Parses the requests of a client: arrays of bulk strings, or lines of words with Redis's quoting
/// (inline commands). Reads each byte once, even if they arrive one by one. Allocates nothing for a
/// length that is announced, only for bytes that have arrived. Not usable after an error.
class RequestParser {
 public:
  explicit RequestParser(RequestLimits limits = {}) : limits_(limits) {}

  /// Returns the request at the start of `unread`, with arguments that point into it. One that is
  /// too large is returned in pieces without arguments; the last piece has the refusal.
  /// std::nullopt: more bytes are needed. The next call must pass the same bytes and more; they may
  /// have moved in memory. Errors: protocol_error, with Redis's text for the client.
  Result<std::optional<Request>> next(ByteView unread);
  /// The last result was a piece of a request that is too large; more pieces follow.
  bool is_skipping() const { return !refusal_.empty(); }
  /// After std::nullopt: the request that is arriving has at least so many bytes.
  std::size_t announced_bytes() const {
    return is_skipping() ? 0 : at_ + argument_bytes_.value_or(0);
  }
  ByteView name(ByteView unread) const;  ///< of that request; empty until it has arrived
  /// Skips that request as one that is too large. Its announced_bytes() must not be 0.
  void refuse(ByteView unread, std::string error);
  /// While set, Redis's small limits hold for a client that has not logged in.
  void set_before_login(bool is_before) { is_before_login_ = is_before; }
  /// Frees the memory of a long request.
  void shrink();

 private:
  using Outcome = Result<std::optional<Request>>;
  struct Piece {
    std::size_t offset = 0;
    std::size_t bytes = 0;
  };

  Outcome inline_command(ByteView unread);
  Outcome array(ByteView unread);
  Result<bool> read_count(ByteView unread);
  Result<bool> read_argument(ByteView unread);
  Result<bool> read_argument_length(ByteView unread);
  bool is_command(ByteView unread, std::string_view command) const;
  std::size_t argument_bytes_max(ByteView unread) const;
  Result<std::optional<std::string_view>> line(ByteView unread, const char* too_big);
  Request finish(ByteView unread);
  Outcome skip(ByteView unread);
  void reset();

  RequestLimits limits_;
  bool is_before_login_ = false;
  std::size_t at_ = 0;       ///< everything before it is parsed
  std::size_t scanned_ = 0;  ///< there is no end of line between at_ and this
  std::optional<std::size_t> count_ = {};
  std::optional<std::size_t> argument_bytes_ = {};  ///< of the argument that begins at at_
  std::vector<Piece> arguments_ = {};
  std::vector<std::string_view> views_ = {};  ///< of the last request

  /// Set while a request is skipped; argument_bytes_ then counts down, with the end of the
  /// argument.
  std::string refusal_ = {};
  bool skips_watch_ = false;
  std::size_t arguments_left_ = 0;
  std::size_t skipped_bytes_ = 0;
};

/// The words of a line, with Redis's quoting: "..." with escapes, '...' with \'. std::nullopt: a
/// quote is not closed, or not followed by a space.
std::optional<std::vector<std::string>> split_words(std::string_view line);

}  // namespace proa::resp
