#include "kv/commands/stream_addition.hpp"

#include <string>

#include "kv/commands/stream_parts.hpp"

namespace proa::kv {
namespace {

/// `~` trims as exactly as `=` does, but without LIMIT at most so many entries.
constexpr std::int64_t kApproximateDeletionsMax = 10000;

/// A function that returns false has written the error.
class StreamOptionParser {
 public:
  explicit StreamOptionParser(const Call& call) : call_(call) {}

  std::optional<StreamAddition> addition() {
    while (left() > 0 && (is_trim_option() || is_addition_option())) {
      if (!(is_trim_option() ? read_trim_option() : read_addition_option())) return std::nullopt;
    }
    if ((left() > 0 && !read_id()) || !finish_trim()) return std::nullopt;
    parsed_.fields = call_.args.subspan(at_);
    return parsed_;
  }

  std::optional<StreamTrim> trim() {
    while (left() > 0) {
      if (!(is_trim_option() ? read_trim_option() : refuse(""))) return std::nullopt;
    }
    if (!parsed_.trim && limit_.value_or(0) == 0) {
      refuse(", XTRIM must be called with a trimming strategy");
      return std::nullopt;
    }
    return finish_trim() ? parsed_.trim : std::nullopt;
  }

 private:
  std::size_t left() const { return call_.args.size() - at_; }
  bool is(std::string_view word, std::size_t values) const {
    return left() > values && call_.is(at_, word);
  }
  std::string_view take() { return call_.args[at_++]; }
  bool refuse(std::string_view reason) const {
    call_.reply.error("ERR syntax error" + std::string{reason});
    return false;
  }

  bool is_trim_option() const {
    return is("maxlen", 1) || is("minid", 1) || is("limit", 1) ||
           (!references_ && stream_references_of(call_.args[at_]));
  }
  bool is_addition_option() const {
    return is("nomkstream", 0) || is("idmpauto", 1) || is("idmp", 2);
  }

  bool read_trim_option() {
    if (is("maxlen", 1) || is("minid", 1)) return read_threshold();
    if (is("limit", 1)) {
      ++at_;
      limit_ = read_count("ERR The LIMIT argument must be >= 0.");
      return limit_.has_value();
    }
    references_ = stream_references_of(take());
    return true;
  }

  std::optional<std::uint64_t> read_count(std::string_view error_if_negative) {
    const std::optional<std::int64_t> count = call_.integer(at_++);
    if (count && *count >= 0) return static_cast<std::uint64_t>(*count);
    if (count) call_.reply.error(error_if_negative);
    return std::nullopt;
  }

  bool read_threshold() {
    if (parsed_.trim)
      return refuse(", MAXLEN and MINID options at the same time are not compatible");
    const bool is_length = call_.is(at_++, "maxlen");
    is_approximate_ = is("~", 1);
    if (is_approximate_ || is("=", 1)) ++at_;
    if (is_length) {
      const auto length = read_count("ERR The MAXLEN argument must be >= 0.");
      if (length) parsed_.trim = StreamTrim{.length_max = *length};
    } else if (const auto id = parse_stream_id(call_, take())) {
      parsed_.trim = StreamTrim{.id_min = *id};
    }
    return parsed_.trim.has_value();
  }

  bool read_addition_option() {
    const bool has_name = is("idmp", 2);
    if (call_.is(at_++, "nomkstream")) {
      parsed_.creates = false;
      return true;
    }
    if (parsed_.message) return refuse(", IDMP/IDMPAUTO specified multiple times");
    parsed_.message = {.producer = take(), .name = has_name ? take() : ""};
    if (parsed_.message->producer.empty()) {
      return refuse(has_name ? ", IDMP requires a non-empty producer ID"
                             : ", IDMPAUTO requires a non-empty producer ID");
    }
    return !has_name || !parsed_.message->name.empty() ||
           refuse(", IDMP requires a non-empty idempotent ID");
  }

  bool read_id() {
    std::string_view text = take();
    if (text == "*") return true;
    const bool has_sequence = !text.ends_with("-*") || text.find('-') != text.size() - 2;
    if (!has_sequence) text.remove_suffix(2);
    const std::optional<StreamId> id = parse_stream_id(call_, text);
    if (!id) return false;
    // A primary sends its replicas the id that it has chosen.
    if (parsed_.message && !call_.keys.is_following())
      return refuse(", IDMP/IDMPAUTO can be used only with auto-generated IDs");
    parsed_.milliseconds = id->milliseconds;
    if (has_sequence) parsed_.sequence = id->sequence;
    return true;
  }

  bool finish_trim() {
    if (limit_.value_or(0) != 0 && !parsed_.trim) {
      return refuse(", LIMIT cannot be used without specifying a trimming strategy");
    }
    // A primary turns `~` into `=` for its replicas, and leaves LIMIT.
    if (limit_ && !is_approximate_ && !call_.keys.is_following()) {
      return refuse(", LIMIT cannot be used without the special ~ option");
    }
    if (!parsed_.trim) return true;
    parsed_.trim->references = references_.value_or(StreamReferences::keep);
    const std::uint64_t limit = limit_.value_or(kApproximateDeletionsMax);
    if (is_approximate_ && limit != 0) parsed_.trim->deletions_max = limit;
    return true;
  }

  const Call& call_;
  std::size_t at_ = 2;
  StreamAddition parsed_ = {};
  std::optional<StreamReferences> references_ = {};
  std::optional<std::uint64_t> limit_ = {};
  bool is_approximate_ = false;
};

}  // namespace

std::optional<StreamAddition> parse_stream_addition(const Call& call) {
  return StreamOptionParser{call}.addition();
}

std::optional<StreamTrim> parse_stream_trim(const Call& call) {
  return StreamOptionParser{call}.trim();
}

}  // namespace proa::kv
