#pragma once

#include <string_view>

#include "kv/lua/work.hpp"

namespace proa::kv::lua {

/// In the order of their names in cjson's settings. Only the writer knows `null`.
enum class JsonSwitch { off, on, null };

/// What the functions of cjson with these names set, with the defaults of Redis.
struct JsonSettings {
  JsonSwitch encode_sparse_as_object = JsonSwitch::off;
  /// An array is too sparse if its last index is above `encode_sparse_safe`, and above this many
  /// times the number of its elements. With 0 none is.
  int encode_sparse_ratio = 2;
  int encode_sparse_safe = 10;
  int encode_max_depth = 1000;
  int encode_number_precision = 14;
  JsonSwitch encode_keep_buffer = JsonSwitch::on;  ///< has no effect
  JsonSwitch encode_invalid_numbers = JsonSwitch::off;
  int decode_max_depth = 1000;
  JsonSwitch decode_invalid_numbers = JsonSwitch::on;
  JsonSwitch decode_array_with_array_mt = JsonSwitch::off;
};

/// A table whose metatable has this field is an array, also if it is empty.
inline constexpr const char* kJsonArrayMark = "__is_cjson_array";

/// The letters that follow a backslash, and the bytes that they stand for.
inline constexpr std::string_view kJsonEscapeLetters = "\"\\/bfnrt";
inline constexpr std::string_view kJsonEscapedBytes = "\"\\/\b\f\n\r\t";

/// Pushes the text of the value on top of the stack.
void write_json(Work& work, const JsonSettings& settings);
/// Pushes the value of the text, which a zero byte must follow.
void read_json(Work& work, const JsonSettings& settings, std::string_view text);

}  // namespace proa::kv::lua
