#include <algorithm>
#include <array>
#include <string>
#include <utility>
#include <vector>

#include "kv/commands/bitmap.hpp"
#include "kv/commands/call.hpp"
#include "kv/commands/families.hpp"
#include "kv/integer.hpp"
#include "kv/limits.hpp"

namespace proa::kv {
namespace {

constexpr std::string_view kInvalidBitOffset = "ERR bit offset is not an integer or out of range";
constexpr std::uint64_t kStringBitsMax = std::uint64_t{kStringBytesMax} * 8;

/// `text` counts steps of `bits_per_step`.
std::optional<std::uint64_t> bit_offset_of(std::string_view text, std::uint64_t bits_per_step = 1) {
  const auto steps = static_cast<std::uint64_t>(parse_integer(text).value_or(-1));
  if (steps >= kStringBitsMax || steps * bits_per_step >= kStringBitsMax) return std::nullopt;
  return steps * bits_per_step;
}

/// Empty for an absent key. Nothing: the error is written.
std::optional<std::string_view> read_bitmap(const Call& call, std::string_view key) {
  const std::optional<const Record*> record = call.keys.read_string(key);
  if (!record) return std::nullopt;
  return *record == nullptr ? "" : (*record)->text();
}

void getbit(Call& call) {
  const std::optional<std::uint64_t> offset = bit_offset_of(call.args[2]);
  if (!offset) return call.reply.error(kInvalidBitOffset);
  if (const auto text = read_bitmap(call, call.args[1]))
    call.reply.integer(bit_at(*text, *offset) ? 1 : 0);
}

std::uint64_t setbit_extends_to(Args args) {
  const auto offset = args.size() > 2 ? bit_offset_of(args[2]) : std::nullopt;
  return offset ? *offset / 8 + 1 : 0;
}

void setbit(Call& call) {
  const std::optional<std::uint64_t> offset = bit_offset_of(call.args[2]);
  if (!offset) return call.reply.error(kInvalidBitOffset);
  const auto value = call.integer_in(3, 0, 1, "ERR bit is not an integer or out of range");
  const auto before = value ? read_bitmap(call, call.args[1]) : std::nullopt;
  if (!before) return;
  const std::int64_t old_value = bit_at(*before, *offset) ? 1 : 0;
  if (old_value != *value || *offset / 8 >= before->size()) {
    const auto text = call.keys.write_string(call.args[1], *offset / 8 + 1, *offset / 8);
    if (!text) return;
    set_bit(*text, *offset, *value == 1);
    call.keys.changed(call.args[1], EventClass::string, "setbit");
  }
  call.reply.integer(old_value);
}

/// The range of BITCOUNT or BITPOS. A negative position counts from the end.
struct BitPositions {
  std::int64_t first = 0;
  std::int64_t last = -1;
  std::uint64_t bits_per_step = 8;

  // These accept an absent argument. False: the error is written.
  static bool parse(const Call& call, std::size_t at, std::int64_t& position) {
    const std::optional<std::int64_t> given = at < call.args.size() ? call.integer(at) : position;
    position = given.value_or(0);
    return given.has_value();
  }
  bool parse_unit(const Call& call, std::size_t at) {
    if (call.is(at, "bit")) bits_per_step = 1;
    if (at >= call.args.size() || call.is(at, "bit") || call.is(at, "byte")) return true;
    call.reply.syntax_error();
    return false;
  }

  BitRange in(std::string_view text) const {
    const auto steps = static_cast<std::int64_t>(text.size() * 8 / bits_per_step);
    const auto from_start = [&](std::int64_t at) {
      return at < 0 ? std::max<std::int64_t>(at + steps, 0) : at;
    };
    const std::int64_t from = from_start(first);
    const std::int64_t to = std::min(from_start(last), steps - 1);
    if (from > to) return {};
    return {static_cast<std::uint64_t>(from) * bits_per_step,
            static_cast<std::uint64_t>(to + 1) * bits_per_step};
  }
};

void bitcount(Call& call) {
  if (call.args.size() == 3 || call.args.size() > 5) return call.reply.syntax_error();
  BitPositions range;
  if (!BitPositions::parse(call, 2, range.first) || !BitPositions::parse(call, 3, range.last) ||
      !range.parse_unit(call, 4)) {
    return;
  }
  const std::optional<std::string_view> text = read_bitmap(call, call.args[1]);
  if (!text) return;
  const bool is_reversed = range.last < range.first && range.first < 0;
  call.reply.count(is_reversed ? 0 : count_bits(*text, range.in(*text)));
}

void bitpos(Call& call) {
  if (!call.integer(2)) return;
  const auto value = call.integer_in(2, 0, 1, "ERR The bit argument must be 1 or 0.");
  if (!value) return;
  if (call.args.size() > 6) return call.reply.syntax_error();
  BitPositions positions;
  if (!BitPositions::parse(call, 3, positions.first) || !positions.parse_unit(call, 5) ||
      !BitPositions::parse(call, 4, positions.last)) {
    return;
  }
  const std::optional<const Record*> record = call.keys.read_string(call.args[1]);
  if (!record) return;
  if (*record == nullptr) return call.reply.integer(*value == 1 ? -1 : 0);
  const std::string_view text = (*record)->text();
  const BitRange range = positions.in(text);
  if (const auto found = find_bit(text, range, *value == 1)) return call.reply.count(*found);
  const bool finds_zero_after_end = *value == 0 && call.args.size() < 5 && range.first < range.end;
  finds_zero_after_end ? call.reply.count(range.end) : call.reply.integer(-1);
}

struct NamedBitOperation {
  std::string_view name = {};
  BitOperation operation = BitOperation::all;
  std::size_t sources_min = 1;
};

constexpr auto kBitOperations = std::to_array<NamedBitOperation>({
    {"AND", BitOperation::all},
    {"OR", BitOperation::any},
    {"XOR", BitOperation::odd},
    {"NOT", BitOperation::none},
    {"DIFF", BitOperation::only_first, 2},
    {"DIFF1", BitOperation::only_others, 2},
    {"ANDOR", BitOperation::first_and_other, 2},
    {"ONE", BitOperation::one},
});

void bitop(Call& call) {
  const auto named = std::ranges::find_if(
      kBitOperations, [&](const NamedBitOperation& one) { return call.is(1, one.name); });
  if (named == kBitOperations.end()) return call.reply.syntax_error();
  const Args keys = call.args.subspan(3);
  if (named->operation == BitOperation::none && keys.size() > 1) {
    return call.reply.error("ERR BITOP NOT must be called with a single source key.");
  }
  if (keys.size() < named->sources_min) {
    return call.reply.error("ERR BITOP " + std::string{named->name} +
                            " must be called with at least two source keys.");
  }
  std::vector<std::string_view> sources;
  std::size_t length = 0;
  for (const std::string_view key : keys) {
    const std::optional<std::string_view> text = read_bitmap(call, key);
    if (!text) return;
    sources.push_back(*text);
    length = std::max(length, text->size());
  }
  if (length > 0) {
    std::string result(length, '\0');
    combine_bits(named->operation, sources, result);
    call.keys.put(call.args[2], std::string_view{result});
    call.keys.changed(call.args[2], EventClass::string, "set");
  } else if (call.keys.erase(call.args[2])) {
    call.keys.changed(call.args[2], EventClass::generic, "del");
  }
  call.reply.count(length);
}

/// In bytes.
std::uint64_t end_of(const BitField& field) { return (field.offset + field.bits + 7) / 8; }

struct BitFieldStep {
  enum class Kind : std::uint8_t { get, set, add };

  Kind kind = Kind::get;
  BitField field = {};
  std::int64_t value = 0;
  BitField::Overflow overflow = BitField::Overflow::wrap;
};

/// Reads the arguments of BITFIELD step by step, so that no list of the steps is needed.
class BitFieldSteps {
 public:
  explicit BitFieldSteps(Args args) : rest_(args.subspan(std::min<std::size_t>(args.size(), 2))) {}

  /// nullptr at the end, and after an error.
  const BitFieldStep* next() {
    while (takes("overflow", 1)) {
      if (!read_overflow()) return refuse("ERR Invalid OVERFLOW type specified");
    }
    if (rest_.empty()) return nullptr;
    if (takes("get", 2)) return read_step(BitFieldStep::Kind::get);
    if (takes("set", 3)) return read_step(BitFieldStep::Kind::set);
    if (takes("incrby", 3)) return read_step(BitFieldStep::Kind::add);
    return refuse("ERR syntax error");
  }

  /// Reads all steps, and returns the length that the string needs for those that write.
  std::uint64_t written_bytes() {
    std::uint64_t bytes = 0;
    while (const BitFieldStep* step = next()) {
      if (step->kind == BitFieldStep::Kind::get) continue;
      bytes = std::max(bytes, end_of(step->field));
    }
    if (bytes > kStringBytesMax && error_.empty()) error_ = kInvalidBitOffset;
    return error_.empty() ? bytes : 0;
  }

  std::string_view error() const { return error_; }

 private:
  std::string_view take() { return std::exchange(rest_, rest_.subspan(1)).front(); }
  bool takes(std::string_view word, std::size_t values) {
    if (rest_.size() <= values || !equal_ignoring_case(rest_.front(), word)) return false;
    take();
    return true;
  }
  const BitFieldStep* refuse(std::string_view error) {
    error_ = error;
    return nullptr;
  }

  bool read_overflow() {
    if (takes("wrap", 0)) {
      step_.overflow = BitField::Overflow::wrap;
    } else if (takes("sat", 0)) {
      step_.overflow = BitField::Overflow::saturate;
    } else if (takes("fail", 0)) {
      step_.overflow = BitField::Overflow::fail;
    } else {
      return false;
    }
    return true;
  }

  const BitFieldStep* read_step(BitFieldStep::Kind kind) {
    const std::string_view type = take();
    const bool is_signed = type.starts_with('i');
    const std::int64_t bits =
        is_signed || type.starts_with('u') ? parse_integer(type.substr(1)).value_or(0) : 0;
    if (bits < 1 || bits > (is_signed ? 64 : 63)) {
      return refuse(
          "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not "
          "supported but i64 is.");
    }
    const auto width = static_cast<unsigned>(bits);
    const std::string_view place = take();
    const auto offset =
        place.starts_with('#') ? bit_offset_of(place.substr(1), width) : bit_offset_of(place);
    if (!offset) return refuse(kInvalidBitOffset);
    const std::optional<std::int64_t> value =
        kind == BitFieldStep::Kind::get ? 0 : parse_integer(take());
    if (!value) return refuse("ERR value is not an integer or out of range");
    step_.kind = kind;
    step_.field = {.offset = *offset, .bits = width, .is_signed = is_signed};
    step_.value = *value;
    return &step_;
  }

  Args rest_;
  BitFieldStep step_ = {};
  std::string_view error_ = {};
};

std::uint64_t bitfield_extends_to(Args args) { return BitFieldSteps{args}.written_bytes(); }

/// If a step writes, `text` is from Keyspace::write_string and long enough, so it does not move.
void run_bitfield_steps(Call& call, std::string_view text, bool has_grown) {
  const std::size_t mark = call.reply.mark();
  std::uint64_t count = 0;
  bool has_changed = false;
  for (BitFieldSteps steps{call.args}; const BitFieldStep* step = steps.next(); ++count) {
    const std::int64_t before = step->field.read(text);
    const bool adds = step->kind == BitFieldStep::Kind::add;
    std::optional<std::int64_t> after = before;
    if (adds) after = step->field.add(before, step->value, step->overflow);
    if (step->kind == BitFieldStep::Kind::set) after = step->field.fit(step->value, step->overflow);
    after ? call.reply.integer(adds ? *after : before) : call.reply.nil();
    if (!after || step->kind == BitFieldStep::Kind::get) continue;
    const BitField& field = step->field;
    const auto written = call.keys.write_string(call.args[1], end_of(field), field.offset / 8);
    if (written) field.write(*written, *after);
    has_changed = has_changed || has_grown || *after != before;
  }
  call.reply.before(mark, &ReplyWriter::array, count);
  if (has_changed) call.keys.changed(call.args[1], EventClass::string, "setbit");
}

void bitfield(Call& call) {
  BitFieldSteps steps{call.args};
  const std::uint64_t length = steps.written_bytes();
  if (!steps.error().empty()) return call.reply.error(steps.error());
  if (length > 0 && !call.command.has(kWrite)) {
    return call.reply.error("ERR BITFIELD_RO only supports the GET subcommand");
  }
  const std::optional<std::string_view> before = read_bitmap(call, call.args[1]);
  if (!before) return;
  if (length == 0) return run_bitfield_steps(call, *before, /*has_grown=*/false);
  const auto text = call.keys.write_string(call.args[1], length, length);
  if (text) run_bitfield_steps(call, {text->data(), text->size()}, before->size() < length);
}

constexpr auto kBitmapRows = std::to_array<Command>({
    {.name = "getbit",
     .arity = 3,
     .flags = kReadOnly | kFast,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::bitmap,
     .since = "2.2.0",
     .syntax = "key:key offset:integer",
     .summary = "Returns a bit of a string.",
     .run = getbit},
    {.name = "setbit",
     .arity = 4,
     .flags = kWrite | kDenyOom,
     .keys = kOneKey,
     .access = "RW access update",
     .group = Group::bitmap,
     .since = "2.2.0",
     .syntax = "key:key offset:integer value:integer",
     .summary = "Sets a bit of a string and returns the old one.",
     .extends_to = setbit_extends_to,
     .run = setbit},
    {.name = "bitcount",
     .arity = -2,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::bitmap,
     .since = "2.6.0",
     .syntax = "key:key range?(start:integer end:integer unit?{byte=BYTE bit=BIT})",
     .summary = "Counts the set bits of a string.",
     .run = bitcount},
    {.name = "bitpos",
     .arity = -3,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::bitmap,
     .since = "2.8.7",
     .syntax = "key:key bit:integer range?(start:integer end-unit-block?(end:integer "
               "unit?{byte=BYTE bit=BIT}))",
     .summary = "Finds the first set or clear bit of a string.",
     .run = bitpos},
    {.name = "bitop",
     .arity = -4,
     .flags = kWrite | kDenyOom | kCopies,
     .keys = {2, -1, 1},
     .access = "OW update; RO access",
     .group = Group::bitmap,
     .since = "2.6.0",
     .syntax = "operation{and=AND or=OR xor=XOR not=NOT diff=DIFF diff1=DIFF1 andor=ANDOR "
               "one=ONE} destkey:key key:key*",
     .summary = "Combines strings bit by bit and stores the result.",
     .run = bitop},
    {.name = "bitfield",
     .arity = -2,
     .flags = kWrite | kDenyOom,
     .keys = kOneKey,
     .access = "RW access update variable_flags",
     .group = Group::bitmap,
     .since = "3.2.0",
     .syntax = "key:key operation?*{get-block=GET(encoding offset:integer) "
               "write(overflow-block=OVERFLOW?{wrap=WRAP sat=SAT fail=FAIL} "
               "write-operation{set-block=SET(encoding offset:integer value:integer) "
               "incrby-block=INCRBY(encoding offset:integer increment:integer)})}",
     .summary = "Reads, sets and increases integers of any width inside a string.",
     .extends_to = bitfield_extends_to,
     .run = bitfield},
    {.name = "bitfield_ro",
     .arity = -2,
     .flags = kReadOnly | kFast,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::bitmap,
     .since = "6.0.0",
     .syntax = "key:key get-block=GET?*(encoding offset:integer)",
     .summary = "Reads integers of any width inside a string.",
     .run = bitfield},
});

}  // namespace

std::span<const Command> bitmap_commands() { return kBitmapRows; }

}  // namespace proa::kv
