#include <algorithm>
#include <bit>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "kv/lua/array_shape.hpp"
#include "kv/lua/binary_numbers.hpp"
#include "kv/lua/functions.hpp"
#include "kv/lua/work.hpp"

// The table `cmsgpack`. As in Redis, it knows neither the binary type of MessagePack nor
// extensions.

namespace proa::kv::lua {
namespace {

/// The first byte of a value. Forms with twice the width have the following codes.
struct Msgpack {
  static constexpr unsigned kShortMap = 0x80;  ///< plus the size, as the next two
  static constexpr unsigned kShortArray = 0x90;
  static constexpr unsigned kShortString = 0xa0;
  static constexpr unsigned kNil = 0xc0;
  static constexpr unsigned kFalse = 0xc2;
  static constexpr unsigned kTrue = 0xc3;
  static constexpr unsigned kFloat32 = 0xca;
  static constexpr unsigned kUnsigned8 = 0xcc;
  static constexpr unsigned kSigned8 = 0xd0;
  static constexpr unsigned kExtension = 0xd4;
  static constexpr unsigned kString8 = 0xd9;
  static constexpr unsigned kArray16 = 0xdc;
  static constexpr unsigned kMap16 = 0xde;
  static constexpr unsigned kShortNegative = 0xe0;
};

class MsgpackWriter {
 public:
  explicit MsgpackWriter(Work& work) : work_(work), state_(work.state()), bytes_(&work) {
    bytes_.reserve(kFirstBufferBytes);
  }

  std::string_view bytes() const { return bytes_; }

  /// Writes the value on top of the stack, and pops it.
  void write_value(int depth) {
    work_.count(Work::kStepsPerValue);
    const int type = lua_type(state_, -1);
    if (type == LUA_TSTRING) {
      write_string(string_at(state_, -1));
    } else if (type == LUA_TNUMBER) {
      write_number(lua_tonumber(state_, -1));
    } else if (type == LUA_TBOOLEAN) {
      write_code(lua_toboolean(state_, -1) != 0 ? Msgpack::kTrue : Msgpack::kFalse);
    } else if (type == LUA_TTABLE && depth < kDepthMax) {
      write_table(depth + 1);
    } else {
      write_code(Msgpack::kNil);
    }
    lua_pop(state_, 1);
  }

 private:
  static constexpr int kDepthMax = 16;  ///< Redis writes nil for a deeper table

  void write_code(std::uint64_t code) { bytes_ += static_cast<char>(code); }

  /// Takes the first form that has room for `bit_count` bits. That of `code` has `size` bytes.
  void write_shortest(unsigned code, std::size_t size, std::uint64_t bits, int bit_count) {
    for (; static_cast<int>(8 * size) < bit_count; size *= 2)
      ++code;
    write_code(code);
    append_bits(bytes_, bits, size, std::endian::big);
  }
  void write_unsigned(unsigned code, std::size_t size, std::uint64_t number) {
    write_shortest(code, size, number, std::bit_width(number));
  }

  void write_string(std::string_view text) {
    work_.count(text.size());
    if (text.size() < 32) {
      write_code(Msgpack::kShortString + text.size());
    } else {
      write_unsigned(Msgpack::kString8, 1, text.size());
    }
    bytes_ += text;
  }

  void write_number(double number) {
    if (number != std::floor(number) || number < -0x1p63 || number >= 0x1p63) {
      const bool is_short = static_cast<float>(number) == number;
      write_code(is_short ? Msgpack::kFloat32 : Msgpack::kFloat32 + 1);
      return append_floating(bytes_, number, is_short ? 4 : 8, std::endian::big);
    }
    const auto bits = static_cast<std::uint64_t>(static_cast<std::int64_t>(number));
    if (number >= -32 && number < 128) return write_code(bits);
    if (number > 0) return write_unsigned(Msgpack::kUnsigned8, 1, bits);
    write_shortest(Msgpack::kSigned8, 1, bits, std::bit_width(~bits) + 1);
  }

  void write_size(unsigned short_code, unsigned code, int size) {
    const auto number = static_cast<std::uint64_t>(size);
    if (size < 16) return write_code(short_code + number);
    write_unsigned(code, 2, number);
  }

  void write_table(int depth) {
    luaL_checkstack(state_, 4, "too many arguments");
    const std::optional<ArrayShape> shape = array_shape(work_);
    if (!shape || shape->count != shape->last_index) return write_map(depth);
    write_size(Msgpack::kShortArray, Msgpack::kArray16, shape->count);
    for (int index = 1; index <= shape->count; ++index) {
      lua_rawgeti(state_, -1, index);
      write_value(depth);
    }
  }

  void write_map(int depth) {
    int size = 0;
    for (lua_pushnil(state_); lua_next(state_, -2) != 0; lua_pop(state_, 1)) {
      work_.count(Work::kStepsPerValue);
      ++size;
    }
    write_size(Msgpack::kShortMap, Msgpack::kMap16, size);
    for (lua_pushnil(state_); lua_next(state_, -2) != 0;) {
      lua_pushvalue(state_, -2);
      write_value(depth);
      write_value(depth);
    }
  }

  Work& work_;
  lua_State* state_;
  std::pmr::string bytes_;
};

class MsgpackReader {
 public:
  MsgpackReader(Work& work, std::string_view bytes)
      : work_(work), state_(work.state()), rest_(bytes) {}

  std::size_t bytes_left() const { return rest_.size(); }

  /// Pushes the next value.
  void read_value(int depth) {
    using M = Msgpack;
    const std::string_view first = take(1);
    const unsigned code = static_cast<unsigned char>(first[0]);
    if (code < M::kShortMap || code >= M::kShortNegative) return push_integer(first);
    if (code < M::kShortArray) return read_map(code - M::kShortMap, depth + 1);
    if (code < M::kShortString) return read_array(code - M::kShortArray, depth + 1);
    if (code < M::kNil) return push_string(state_, take(code - M::kShortString));
    if (code == M::kNil) return lua_pushnil(state_);
    if (code == M::kFalse || code == M::kTrue)
      return lua_pushboolean(state_, code == M::kTrue ? 1 : 0);
    if (code >= M::kMap16) return read_map(take_unsigned(2U << (code - M::kMap16)), depth + 1);
    if (code >= M::kArray16)
      return read_array(take_unsigned(2U << (code - M::kArray16)), depth + 1);
    if (code >= M::kString8)
      return push_string(state_, take(take_unsigned(1U << (code - M::kString8))));
    if (code < M::kFloat32 || code >= M::kExtension)
      raise_error(state_, "Bad data format in input.");
    if (code >= M::kSigned8) return push_integer(take(1U << (code - M::kSigned8)));
    if (code < M::kUnsigned8)
      return lua_pushnumber(state_, floating_of(take(4U << (code - M::kFloat32)), kOrder));
    // As in Redis, a number from 2^63 on becomes negative.
    const std::uint64_t bits = take_unsigned(1U << (code - M::kUnsigned8));
    lua_pushnumber(state_, static_cast<double>(static_cast<std::int64_t>(bits)));
  }

 private:
  static constexpr std::endian kOrder = std::endian::big;
  /// A stated size may be false, so a new table has room for at most so many elements.
  static constexpr std::uint64_t kRoomMax = 64;

  std::string_view take(std::uint64_t size) {
    if (size > rest_.size()) raise_error(state_, "Missing bytes in input.");
    work_.count(Work::kStepsPerValue + size);
    const std::string_view bytes = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return bytes;
  }
  std::uint64_t take_unsigned(std::size_t size) { return bits_of(take(size), kOrder); }

  void push_integer(std::string_view bytes) {
    lua_pushnumber(state_, static_cast<double>(signed_of(bytes, kOrder)));
  }

  void check_depth(int depth) {
    if (depth > kDataDepthMax || lua_checkstack(state_, 3) == 0)
      raise_error(state_, "stack overflow (more than %d nested arrays or maps)", depth - 1);
  }

  void read_array(std::uint64_t size, int depth) {
    check_depth(depth);
    lua_createtable(state_, static_cast<int>(std::min(size, kRoomMax)), 0);
    for (std::uint64_t index = 1; index <= size; ++index) {
      read_value(depth);
      lua_rawseti(state_, -2, static_cast<int>(index));
    }
  }

  void read_map(std::uint64_t size, int depth) {
    check_depth(depth);
    lua_createtable(state_, 0, static_cast<int>(std::min(size, kRoomMax)));
    for (; size > 0; --size) {
      read_value(depth);
      read_value(depth);
      lua_rawset(state_, -3);
    }
  }

  Work& work_;
  lua_State* state_;
  std::string_view rest_;
};

int cmsgpack_pack(lua_State* state) {
  const int count = lua_gettop(state);
  luaL_argcheck(state, count > 0, 0, "MessagePack pack needs input.");
  Work work{state};
  MsgpackWriter writer{work};
  for (int argument = 1; argument <= count; ++argument) {
    lua_pushvalue(state, argument);
    writer.write_value(0);
  }
  push_string(state, writer.bytes());
  return 1;
}

/// Returns the offset of the rest, or -1 without a rest, and then at most `limit` values. If both
/// parameters are 0, it returns all values and no offset.
int unpack_values(lua_State* state, lua_Integer limit, lua_Integer offset) {
  const std::string_view bytes = string_at(state, 1);
  const auto size = static_cast<int>(bytes.size());
  if (offset < 0 || limit < 0) {
    raise_error(state, "Invalid request to unpack with offset of %d and limit of %d.",
                static_cast<int>(offset), size);
  }
  if (offset > size) {
    raise_error(state, "Start offset %d greater than input length %d.", static_cast<int>(offset),
                size);
  }
  const bool takes_all = limit == 0 && offset == 0;
  Work work{state};
  MsgpackReader reader{work, bytes.substr(static_cast<std::size_t>(offset))};
  int count = 0;
  for (; reader.bytes_left() > 0 && (takes_all || count < limit); ++count) {
    luaL_checkstack(state, 2,
                    "too many return values at once; use unpack_one or unpack_limit instead.");
    reader.read_value(0);
  }
  if (takes_all) return count;
  const auto left = static_cast<int>(reader.bytes_left());
  lua_pushinteger(state, left == 0 ? -1 : size - left);
  lua_insert(state, -1 - count);
  return count + 1;
}

int cmsgpack_unpack(lua_State* state) { return unpack_values(state, 0, 0); }

int cmsgpack_unpack_one(lua_State* state) {
  return unpack_values(state, 1, luaL_optinteger(state, 2, 0));
}

int cmsgpack_unpack_limit(lua_State* state) {
  const lua_Integer limit = luaL_checkinteger(state, 2);
  return unpack_values(state, limit, luaL_optinteger(state, 3, 0));
}

}  // namespace

void fill_cmsgpack(lua_State* state) {
  set_functions(state, {{"pack", cmsgpack_pack},
                        {"unpack", cmsgpack_unpack},
                        {"unpack_one", cmsgpack_unpack_one},
                        {"unpack_limit", cmsgpack_unpack_limit}});
  push_string(state, "cmsgpack");
  lua_setfield(state, -2, "_NAME");
  push_string(state, "lua-cmsgpack 0.4.0");
  lua_setfield(state, -2, "_VERSION");
}

}  // namespace proa::kv::lua
