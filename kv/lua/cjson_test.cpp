#include <gtest/gtest.h>

#include <string>

#include "kv/lua/test_lua.hpp"

// The expected values are those of Redis 8.8, unless a test says otherwise.

namespace proa::kv::lua {
namespace {

TEST(Cjson, WritesNumbersWithFourteenDigits) {
  TestLua lua;
  EXPECT_EQ(lua("cjson.encode({0, -5, 1.5, 0.1, 1/3, 1e-5, 1e100, 1/(-1/0)})"),
            "[0,-5,1.5,0.1,0.33333333333333,1e-05,1e+100,-0]");
  EXPECT_EQ(lua("cjson.encode({99999999999999, 1e14, 123456789012345, 2^53})"),
            "[99999999999999,1e+14,1.2345678901234e+14,9.007199254741e+15]");
  EXPECT_EQ(lua("cjson.encode_number_precision(3) return cjson.encode({1234, 1/3})"),
            "[1.23e+03,0.333]");
  EXPECT_EQ(lua("cjson.encode(1/0)"), "error: Cannot serialise number: must not be NaN or Inf");
  EXPECT_EQ(lua("cjson.encode_invalid_numbers(true) return cjson.encode({1/0, -1/0, 0/0})"),
            "[inf,-inf,nan]");
  EXPECT_EQ(lua("cjson.encode_invalid_numbers('null') return cjson.encode({1/0, 0/0})"),
            "[null,null]");
}

TEST(Cjson, EscapesControlBytesAndLeavesInvalidUtf8) {
  TestLua lua;
  EXPECT_EQ(lua(R"(cjson.encode('\0\8\9\10\11\12\13\31"\\/\127\195\169\255'))"),
            R"("\u0000\b\t\n\u000b\f\r\u001f\"\\\/\u007f<c3><a9><ff>")");
  EXPECT_EQ(lua(R"(cjson.decode('"\\u0000\\u00e9\\u20AC\\ud83d\\ude00\\/\\b.\n\255"'))"),
            "<00><c3><a9><e2><82><ac><f0><9f><98><80>/<08>.<0a><ff>");
}

TEST(Cjson, WritesATableAsAnArrayIfItsKeysAreDenseIndexes) {
  TestLua lua;
  EXPECT_EQ(lua("cjson.encode({{}, {1, {true}}, {a = false}, cjson.null})"),
            R"([{},[1,[true]],{"a":false},null])");
  EXPECT_EQ(lua("cjson.encode({[10] = 1})"), "[null,null,null,null,null,null,null,null,null,1]");
  EXPECT_EQ(lua("cjson.encode({[11] = 1})"),
            "error: Cannot serialise table: excessively sparse array");
  EXPECT_EQ(lua("cjson.encode({1, 2, 3, 4, 5, [12] = 6})"),
            "[1,2,3,4,5,null,null,null,null,null,null,6]");
  EXPECT_EQ(lua("cjson.encode({{[0] = 1}, {[1.5] = 1}, {[2^31] = 1}})"),
            R"([{"0":1},{"1.5":1},{"2147483648":1}])");
  EXPECT_EQ(lua("cjson.encode_sparse_array(true) return cjson.encode({[11] = 1})"), R"({"11":1})");
  EXPECT_EQ(lua("cjson.encode_sparse_array(false, 0, 0) return cjson.encode({[3] = 1})"),
            "[null,null,1]");
  EXPECT_EQ(lua("cjson.encode({[true] = 1})"),
            "error: Cannot serialise boolean: table key must be a number or string");
  EXPECT_EQ(lua("cjson.encode({type})"), "error: Cannot serialise function: type not supported");
}

TEST(Cjson, KeepsEmptyArraysOnlyWithTheSetting) {
  TestLua lua;
  EXPECT_EQ(lua("cjson.encode(cjson.decode('[[], {}]'))"), "[{},{}]");
  EXPECT_EQ(
      lua("cjson.decode_array_with_array_mt(true) return cjson.encode(cjson.decode('[[],{}]'))"),
      "[[],{}]");
}

TEST(Cjson, ReadsValuesAndTheNumbersOfStrtod) {
  TestLua lua;
  EXPECT_EQ(lua(R"(cjson.decode(' {"a": [1, null, true, false], "b": {}, "b": "x"}\n'))"),
            "{a={1,null,true,false},b='x'}");
  EXPECT_EQ(lua("cjson.decode('[+1, 01, 0x1F, 1., -.5, 1e400, 1e-400, -Infinity, NaN, -0]')"),
            "{1,1,31,1,-0.5,inf,0,-inf,nan,-0}");
  EXPECT_EQ(lua(R"(cjson.decode('null') == cjson.null, cjson.decode(12), cjson.decode('12\0x'))"),
            "true | 12 | 12");
  for (const std::string number : {"+1", "01", "-0x1", "-inf", "nan"}) {
    const std::string code =
        "cjson.decode_invalid_numbers(false) return (pcall(cjson.decode, ...))";
    EXPECT_EQ(lua(code, number), "false") << number;
  }
}

TEST(Cjson, SaysWhereTheTextIsWrong) {
  TestLua lua;
  EXPECT_EQ(lua("cjson.decode('')"), "error: Expected value but found T_END at character 1");
  EXPECT_EQ(lua("cjson.decode('1 2')"),
            "error: Expected the end but found T_NUMBER at character 3");
  EXPECT_EQ(lua("cjson.decode('[1,]')"),
            "error: Expected value but found T_ARR_END at character 4");
  EXPECT_EQ(lua("cjson.decode('[1')"),
            "error: Expected comma or array end but found T_END at character 3");
  EXPECT_EQ(lua("cjson.decode('{1:2}')"),
            "error: Expected object key string but found T_NUMBER at character 2");
  EXPECT_EQ(lua(R"(cjson.decode('{"a" true}'))"),
            "error: Expected colon but found T_BOOLEAN at character 6");
  EXPECT_EQ(lua(R"(cjson.decode('{"a":2]'))"),
            "error: Expected comma or object end but found T_ARR_END at character 7");
  EXPECT_EQ(lua("cjson.decode('tru')"),
            "error: Expected value but found invalid token at character 1");
  EXPECT_EQ(lua("cjson.decode('-')"),
            "error: Expected value but found invalid number at character 1");
  EXPECT_EQ(lua(R"(cjson.decode('"abc'))"),
            "error: Expected value but found unexpected end of string at character 5");
  EXPECT_EQ(lua(R"(cjson.decode('"abc\\'))"),
            "error: Expected value but found invalid escape code at character 5");
  EXPECT_EQ(lua(R"(cjson.decode('"\\u12'))"),
            "error: Expected value but found invalid unicode escape code at character 2");
  EXPECT_EQ(lua(R"(cjson.decode('"\\ud800\\u0041"'))"),
            "error: Expected value but found invalid unicode escape code at character 2");
  EXPECT_EQ(lua(R"(cjson.decode('"\\udc00"'))"),
            "error: Expected value but found invalid unicode escape code at character 2");
  EXPECT_EQ(lua(R"(cjson.decode('1\0'))"), "error: JSON parser does not support UTF-16 or UTF-32");
  EXPECT_EQ(lua("cjson.decode(nil)"),
            "error: bad argument #1 to 'decode' (string expected, got nil)");
}

TEST(Cjson, LimitsNesting) {
  TestLua lua;
  EXPECT_EQ(lua("#cjson.encode(cjson.decode(('['):rep(1000) .. (']'):rep(1000)))"), "2000");
  EXPECT_EQ(lua("cjson.decode(('['):rep(1001))"),
            "error: Found too many nested data structures (1001) at character 1001");
  EXPECT_EQ(lua("local t = {} t.a = t return pass(cjson.encode(t))"),
            "error: Cannot serialise, excessive nesting (1001)");
  // With such settings Redis goes on to a depth of about 8000.
  EXPECT_EQ(lua("cjson.decode_max_depth(1e9) cjson.decode(('{\"a\":'):rep(1e5))"),
            "error: Found too many nested data structures (2001) at character 10001");
  EXPECT_EQ(lua("cjson.encode_max_depth(1e9) local t = {} t.a = t cjson.encode(t)"),
            "error: Cannot serialise, excessive nesting (2001)");
}

TEST(Cjson, ChecksAndReturnsItsSettings) {
  TestLua lua;
  EXPECT_EQ(lua("cjson.encode_sparse_array()"), "false | 2 | 10");
  EXPECT_EQ(lua("cjson.encode_sparse_array('on', nil, 5)"), "true | 2 | 5");
  EXPECT_EQ(lua("cjson.encode_keep_buffer(), cjson.encode_invalid_numbers('null')"), "true | null");
  EXPECT_EQ(lua("cjson.new().encode_max_depth(3), cjson.encode_max_depth()"), "3 | 1000");
  EXPECT_EQ(
      lua("cjson.encode_max_depth(0)"),
      "error: bad argument #1 to 'encode_max_depth' (expected integer between 1 and 2147483647)");
  EXPECT_EQ(lua("cjson.decode_invalid_numbers('null')"),
            "error: bad argument #1 to 'decode_invalid_numbers' (invalid option 'null')");
}

// Redis keeps them for later scripts.
TEST(Cjson, ForgetsItsSettingsAtAReset) {
  TestLua lua;
  EXPECT_EQ(lua("cjson.encode_max_depth(1), cjson.encode_max_depth()"), "1 | 1");
  EXPECT_EQ(lua("cjson.encode_max_depth()"), "1000");
}

TEST(Cjson, ReadsWhatItWrites) {
  TestLua lua;
  EXPECT_EQ(lua(R"(
    local bytes = ''
    for byte = 0, 255 do bytes = bytes .. string.char(byte) end
    local value = {[bytes] = {bytes:rep(40), -1.25, cjson.null, {a = {true, false}}}, n = 17e11}
    return shown(cjson.decode(cjson.encode(value))) == shown(value))"),
            "true");
}

}  // namespace
}  // namespace proa::kv::lua
