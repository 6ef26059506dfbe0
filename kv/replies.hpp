#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "proa/base/bytes.hpp"
#include "proa/base/result.hpp"

namespace proa::kv {

enum class Protocol : std::uint8_t { resp2 = 2, resp3 = 3 };

/// Bytes of RESP. Long strings of the store are shared, not copied.
struct ReplyBytes {
  static constexpr std::size_t kSharedBytesMin = std::size_t{16} << 10;
  struct Inserted {
    std::size_t at = 0;  ///< it comes before this byte of `text`
    SharedBytes bytes = {};
  };

  std::string text = {};
  std::vector<Inserted> inserted = {};

  std::size_t size() const;
  std::string joined() const;
};

/// Writes replies. In RESP2, types that only RESP3 has are replaced as Redis does: a map by an
/// array, for example.
class ReplyWriter {
 public:
  /// Without `into` it writes nothing. Nor does it once the text has more than `text_bytes_max`.
  ReplyWriter(Protocol protocol, ReplyBytes* into, std::size_t text_bytes_max = SIZE_MAX)
      : protocol_(protocol), into_(into), text_bytes_max_(text_bytes_max) {}

  bool is_resp3() const { return protocol_ == Protocol::resp3; }
  /// False: a loop that only writes the reply may end. The effect must not depend on it.
  bool is_wanted() const { return into_ != nullptr && into_->text.size() <= text_bytes_max_; }

  void ok() { simple("OK"); }
  void simple(std::string_view text);  ///< one line
  /// `text` begins with a word like ERR. Line breaks become spaces.
  void error(std::string_view text);
  void integer(std::int64_t value);
  void count(std::uint64_t value) { integer(static_cast<std::int64_t>(value)); }
  void bulk(std::string_view value);
  void bulk(const SharedBytes& value);
  void bulk_or_nil(std::optional<std::string_view> value) { value ? bulk(*value) : nil(); }
  void number(double value);             ///< a score; a bulk string in RESP2
  void verbatim(std::string_view text);  ///< text for people
  void raw(std::string_view resp);       ///< a whole reply
  void nil();
  void nil_array();  ///< instead of an array

  // So many replies follow; pairs of them for a map.
  void array(std::uint64_t count);
  void map(std::uint64_t count);
  void set(std::uint64_t count);
  void push(std::uint64_t count);  ///< a message that is no reply

  /// For elements whose number is known only afterwards: take a mark, write them, and call
  /// `before(mark, &ReplyWriter::array, count)`.
  std::size_t mark() const { return into_ == nullptr ? 0 : into_->text.size(); }
  void before(std::size_t mark, void (ReplyWriter::*head_of)(std::uint64_t), std::uint64_t count);

  void syntax_error() { error("ERR syntax error"); }
  void not_an_integer() { error("ERR value is not an integer or out of range"); }
  void not_a_float() { error("ERR value is not a valid float"); }
  void wrong_type() { error("WRONGTYPE Operation against a key holding the wrong kind of value"); }
  void wrong_arity(std::string_view command);

 private:
  void line(char type, std::string_view text);
  template <class Number>
  void head(char type, Number number);

  Protocol protocol_;
  ReplyBytes* into_;
  std::size_t text_bytes_max_;
};

/// A blocking command has found nothing.
struct Wait {
  std::chrono::milliseconds timeout = {};  ///< 0: for ever
  std::vector<std::string> keys = {};      ///< a change of one may end the wait
  /// The command for later attempts, if it differs: XREAD replaces `$` by an id.
  std::vector<std::string> arguments = {};
  std::chrono::milliseconds retry_after = {};  ///< if not 0: try again then, also without a change
};

/// The replies to the first commands of a batch, in their order.
struct Replies {
  enum class End : std::uint8_t {
    done,             ///< a read or a draft may have run only some commands; send the others again
    watched_changed,  ///< no command has run
    out_of_memory,    ///< no command has run: the leader has refused the batch
    waits,            ///< the last command blocks; its reply is that for a timeout
    needs_log,        ///< the next command would change data, so the batch must be an entry
    users_changed     ///< no command has run; see Batch::users_version
  };
  struct One {
    std::size_t end = 0;             ///< in `bytes.text`; no inserted bytes lie at an end
    std::uint32_t microseconds = 0;  ///< that the store needed; 0 if it has no clock
  };

  ReplyBytes bytes = {};
  std::vector<One> all = {};
  End end = End::done;
  std::optional<Wait> wait = {};  ///< with End::waits; not encoded

  /// Without inserted bytes.
  std::string_view text_of(std::size_t reply) const;
  bool is_error(std::size_t reply) const { return text_of(reply).starts_with('-'); }
  /// Ends the reply that was written to `bytes`.
  void close(std::uint32_t microseconds = 0) { all.push_back({bytes.text.size(), microseconds}); }
};

/// For Replies::One.
std::uint32_t whole_microseconds(std::chrono::nanoseconds time);

/// For another server. The first byte is kEncodedReplies, which no reply of level 1 begins with.
inline constexpr std::uint8_t kEncodedReplies = 255;
SharedBytes encode(const Replies& replies);
/// Errors: corrupt.
Result<Replies> decode_replies(const SharedBytes& bytes);

}  // namespace proa::kv
