#pragma once

#include <string>
#include <string_view>

namespace proa::kv {

// In hexadecimal digits of lower case.
std::string sha1_of(std::string_view text);
std::string sha256_of(std::string_view text);

}  // namespace proa::kv
