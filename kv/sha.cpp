#include "kv/sha.hpp"

#include <openssl/evp.h>

#include <array>

#include "proa/base/assert.hpp"
#include "proa/base/bytes.hpp"
#include "proa/base/detail/hex.hpp"

namespace proa::kv {
namespace {

std::string hashed_with(const EVP_MD* method, std::string_view text) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest = {};
  unsigned bytes = 0;
  const int status = EVP_Digest(text.data(), text.size(), digest.data(), &bytes, method, nullptr);
  PROA_ASSERT(status == 1);
  return to_hex(std::as_bytes(std::span{digest}.first(bytes)));
}

}  // namespace

std::string sha1_of(std::string_view text) { return hashed_with(EVP_sha1(), text); }

std::string sha256_of(std::string_view text) { return hashed_with(EVP_sha256(), text); }

}  // namespace proa::kv
