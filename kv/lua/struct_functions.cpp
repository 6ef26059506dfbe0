#include <algorithm>
#include <bit>
#include <climits>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "kv/lua/binary_numbers.hpp"
#include "kv/lua/functions.hpp"
#include "kv/lua/work.hpp"

// The table `struct`, with the sizes and the byte order of Redis on x86-64.

namespace proa::kv::lua {
namespace {

struct StructField {
  enum class Kind { signed_integer, unsigned_integer, floating, zero, bytes, text };

  Kind kind = Kind::zero;
  std::size_t size = 0;  ///< 0 for `s` and `c0`, whose size depends on the data
};

/// Reads the format in the first argument.
class StructFormat {
 public:
  explicit StructFormat(Work& work) : work_(work), at_(string_at(work.state(), 1).data()) {}

  std::endian order() const { return order_; }

  std::optional<StructField> next() {
    while (*at_ != '\0') {
      work_.count(Work::kStepsPerValue);
      const char letter = *at_++;
      if (letter == '<' || letter == '>') {
        order_ = letter == '<' ? std::endian::little : std::endian::big;
      } else if (letter == '!') {
        alignment_ = read_size(8);
        if (!std::has_single_bit(alignment_))
          raise_error(work_.state(), "alignment %d is not a power of 2",
                      static_cast<int>(alignment_));
      } else if (letter != ' ') {
        return read_field(letter);
      }
    }
    return std::nullopt;
  }

  /// The number of bytes between `offset` and the field.
  std::size_t padding(const StructField& field, std::size_t offset) const {
    if (field.size == 0 || field.kind == StructField::Kind::bytes) return 0;
    const std::size_t unit = std::min(field.size, alignment_);
    return (unit - (offset & (unit - 1))) & (unit - 1);
  }

 private:
  static constexpr int kIntegerSizeMax = 32;

  StructField read_field(char letter) {
    using enum StructField::Kind;
    const StructField::Kind integer = letter >= 'a' ? signed_integer : unsigned_integer;
    // clang-format off
    switch (letter) {
      case 'b': case 'B': return {integer, 1};
      case 'h': case 'H': return {integer, 2};
      case 'i': case 'I': return {integer, read_integer_size()};
      case 'l': case 'L': case 'T': return {integer, 8};
      case 'f': return {floating, 4};
      case 'd': return {floating, 8};
      case 'x': return {zero, 1};
      case 'c': return {bytes, read_size(1)};
      case 's': return {text, 0};
      default: break;
    }
    // clang-format on
    lua_State* const state = work_.state();
    luaL_argerror(state, 1, lua_pushfstring(state, "invalid format option '%c'", letter));
    std::unreachable();
  }

  std::size_t read_size(std::size_t otherwise) {
    const char* const first = at_;
    std::size_t size = 0;
    for (; *at_ >= '0' && *at_ <= '9'; ++at_) {
      work_.count(1);
      size = size * 10 + static_cast<std::size_t>(*at_ - '0');
      if (size > INT_MAX) raise_error(work_.state(), "integral size overflow");
    }
    return at_ == first ? otherwise : size;
  }

  std::size_t read_integer_size() {
    const std::size_t size = read_size(4);
    if (size > kIntegerSizeMax) {
      raise_error(work_.state(), "integral size %d is larger than limit of %d",
                  static_cast<int>(size), kIntegerSizeMax);
    }
    return size;
  }

  Work& work_;
  const char* at_;
  std::endian order_ = std::endian::little;
  std::size_t alignment_ = 1;
};

/// Beyond the range, the results are those of the instructions of x86-64.
std::uint64_t struct_integer_bits(double number) {
  if (number >= 0x1p64) return 0;
  if (number >= 0) return static_cast<std::uint64_t>(number);
  if (number >= -0x1p63) return static_cast<std::uint64_t>(static_cast<std::int64_t>(number));
  return std::uint64_t{1} << 63;
}

int struct_pack(lua_State* state) {
  using enum StructField::Kind;
  Work work{state};
  StructFormat format{work};
  std::pmr::string out{&work};
  lua_pushnil(state);  // Redis names a missing argument nil
  int argument = 1;
  while (const std::optional<StructField> field = format.next()) {
    out.append(format.padding(*field, out.size()), '\0');
    if (field->kind == floating) {
      append_floating(out, luaL_checknumber(state, ++argument), field->size, format.order());
    } else if (field->kind == signed_integer || field->kind == unsigned_integer) {
      const std::uint64_t bits = struct_integer_bits(luaL_checknumber(state, ++argument));
      append_bits(out, bits, field->size, format.order());
    } else if (field->kind != zero) {
      const std::string_view value = string_at(state, ++argument);
      luaL_argcheck(state, value.size() >= field->size, argument + 1, "string too short");
      work.count(value.size());
      out += field->size == 0 ? value : value.substr(0, field->size);
    }
    if (field->kind == zero || field->kind == text) out += '\0';
  }
  push_string(state, out);
  return 1;
}

/// The size of a field `s` or `c0` at the start of `rest`. The latter takes the last result.
std::size_t struct_variable_size(lua_State* state, const StructField& field, std::string_view rest,
                                 int& results) {
  if (field.kind == StructField::Kind::text) {
    const std::size_t end = rest.find('\0');
    if (end == std::string_view::npos) raise_error(state, "unfinished string in data");
    return end + 1;
  }
  if (results == 0 || lua_isnumber(state, -1) == 0)
    raise_error(state, "format 'c0' needs a previous size");
  const std::size_t size = struct_integer_bits(lua_tonumber(state, -1));
  lua_pop(state, 1);
  --results;
  return size;
}

void push_struct_field(lua_State* state, StructField::Kind kind, std::string_view data,
                       std::endian order) {
  using enum StructField::Kind;
  if (kind == bytes) return push_string(state, data);
  if (kind == text) return push_string(state, data.substr(0, data.size() - 1));
  if (kind == floating) return lua_pushnumber(state, floating_of(data, order));
  lua_pushnumber(state, kind == signed_integer ? static_cast<double>(signed_of(data, order))
                                               : static_cast<double>(bits_of(data, order)));
}

int struct_unpack(lua_State* state) {
  using enum StructField::Kind;
  constexpr const char* kTooShort = "data string too short";
  Work work{state};
  StructFormat format{work};
  const std::string_view data = string_at(state, 2);
  const lua_Integer first = luaL_optinteger(state, 3, 1);
  luaL_argcheck(state, first != 0, 3, "offset must be 1 or greater");
  luaL_argcheck(state, first > 0, 2, kTooShort);
  auto offset = static_cast<std::size_t>(first) - 1;
  int results = 0;
  while (const std::optional<StructField> field = format.next()) {
    offset += format.padding(*field, offset);
    luaL_argcheck(state, offset <= data.size(), 2, kTooShort);
    const std::string_view rest = data.substr(offset);
    const bool is_variable = field->kind == text || (field->kind == bytes && field->size == 0);
    const std::size_t size =
        is_variable ? struct_variable_size(state, *field, rest, results) : field->size;
    luaL_argcheck(state, size <= rest.size(), 2, kTooShort);
    work.count(size);
    offset += size;
    if (field->kind == zero) continue;
    luaL_checkstack(state, 2, "too many results");
    push_struct_field(state, field->kind, rest.substr(0, size), format.order());
    ++results;
  }
  lua_pushnumber(state, static_cast<double>(offset + 1));
  return results + 1;
}

int struct_size(lua_State* state) {
  using enum StructField::Kind;
  Work work{state};
  StructFormat format{work};
  std::size_t size = 0;
  while (const std::optional<StructField> field = format.next()) {
    luaL_argcheck(state, field->kind != text, 1, "option 's' has no fixed size");
    luaL_argcheck(state, field->kind != bytes || field->size > 0, 1,
                  "option 'c0' has no fixed size");
    size += format.padding(*field, size) + field->size;
  }
  lua_pushnumber(state, static_cast<double>(size));
  return 1;
}

}  // namespace

void fill_struct(lua_State* state) {
  set_functions(state, {{"pack", struct_pack}, {"unpack", struct_unpack}, {"size", struct_size}});
}

}  // namespace proa::kv::lua
