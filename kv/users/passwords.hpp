#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

#include "proa/base/result.hpp"

// A password is stored as its sha256_of.

namespace proa::kv {

bool is_password_hash(std::string_view text);
/// The time depends only on the number of `hashes`.
bool has_password_hash(std::span<const std::string> hashes, std::string_view hash);
/// Hexadecimal digits from OpenSSL's secure generator. Errors: io_error.
Result<std::string> random_password(std::size_t digits);

}  // namespace proa::kv
