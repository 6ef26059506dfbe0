#include "kv/users/passwords.hpp"

#include <openssl/crypto.h>
#include <openssl/rand.h>

#include <vector>

#include "proa/base/detail/hex.hpp"

namespace proa::kv {
namespace {

constexpr std::size_t kPasswordHashDigits = 64;

}  // namespace

bool is_password_hash(std::string_view text) {
  return text.size() == kPasswordHashDigits &&
         text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

bool has_password_hash(std::span<const std::string> hashes, std::string_view hash) {
  std::size_t equal = 0;
  for (const std::string& one : hashes) {
    if (one.size() != hash.size()) continue;
    equal += static_cast<std::size_t>(CRYPTO_memcmp(one.data(), hash.data(), hash.size()) == 0);
  }
  return equal > 0;
}

Result<std::string> random_password(std::size_t digits) {
  std::vector<unsigned char> bytes((digits + 1) / 2);
  if (RAND_priv_bytes(bytes.data(), static_cast<int>(bytes.size())) != 1)
    return fail(Errc::io_error, "OpenSSL has no secure random numbers on this machine");
  return to_hex(std::as_bytes(std::span{bytes})).substr(0, digits);
}

}  // namespace proa::kv
