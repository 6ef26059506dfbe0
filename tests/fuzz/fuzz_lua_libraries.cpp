#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "kv/lua/test_lua.hpp"
#include "proa/base/bytes.hpp"

// The decoders, struct formats and patterns of scripts. The first byte selects a check, which gets
// the other bytes. Each check returns true, unless it reaches the limit of time.

namespace proa::kv::lua {
namespace {

constexpr std::array kChecks = {
    // What the reader accepts, the writer and then the reader accept too.
    R"(cjson.encode_invalid_numbers(true)
       local ok, value = pcall(cjson.decode, ...)
       return not ok or type(cjson.decode(cjson.encode(value))) == type(value))",

    R"(local ok, _, value = pcall(cmsgpack.unpack_one, ...)
       return not ok or type(cmsgpack.unpack(cmsgpack.pack(value))) == type(value))",

    // A format, a line feed, and data.
    R"(local format, data = luajit.match(..., '([^\n]*)\n?(.*)')
       local fields = {pcall(struct.unpack, format, data)}
       local is_packed, packed = pcall(struct.pack, format, unpack(fields, 2))
       local is_fixed, size = pcall(struct.size, format)
       if not (fields[1] and is_fixed) then return true end
       return is_packed and #packed == size and fields[#fields] == size + 1)",

    // Pattern, subject and replacement on three lines. LuaJIT has no limit of time, so it runs only
    // after a success here. It differs in %g, and may find a pattern too complex.
    R"(local pattern, subject, replacement = luajit.match(..., '([^\n]*)\n?([^\n]*)\n?(.*)')
       local ok, ours, count = pcall(string.gsub, subject, pattern, replacement)
       if not ok or luajit.find(pattern, '%%[gG]') then return true end
       local is_simple, theirs, their_count = pcall(luajit.gsub, subject, pattern, replacement)
       if not is_simple then return theirs == 'pattern too complex' end
       return ours == theirs and count == their_count)",
};

void run_check(std::uint8_t choice, std::string_view input) {
  static TestLua lua;
  lua.checks_max = 20;
  const std::string result = lua(kChecks[choice % kChecks.size()], input);
  PROA_ASSERT(result == "true" || result == "error: out of time");
}

}  // namespace
}  // namespace proa::kv::lua

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  proa::kv::lua::run_check(data[0], proa::text_of(std::as_bytes(std::span{data + 1, size - 1})));
  return 0;
}
