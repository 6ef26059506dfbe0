#include "kv/rdb/format.hpp"

namespace proa::kv::rdb {
namespace {

constexpr std::uint8_t kSharedTypeMax = 21;
constexpr std::uint8_t kValkeyHashType = 22;

/// Empty: Proa reads the type.
std::string_view name_of_refused_type(std::uint8_t type, bool is_valkey) {
  if (type == 6 || type == 7) return "value of a module";
  if (type == 9) return "zipmap";
  if (type != 8 && type <= kSharedTypeMax) return {};
  if (is_valkey) return type == kValkeyHashType ? "" : "unknown";
  if (type == 22 || type == 23) return "hash of a release candidate";
  if (type >= 24 && type <= 27) return {};
  if (type == 28) return "array";
  if (type >= 29 && type <= 32) return "hash with a template";
  if (type == 33) return "compressed bitmap";
  if (type == 34 || type == 35) return "set with deadlines";
  return "unknown";
}

}  // namespace

Result<Encoding> encoding_of(std::uint8_t type, std::uint16_t version) {
  const bool is_valkey = version >= kValkey9;
  if (const std::string_view name = name_of_refused_type(type, is_valkey); !name.empty()) {
    return fail(Errc::unsupported_protocol, "type " + std::to_string(type) + " of " +
                                                (is_valkey ? "Valkey" : "Redis") + " (" +
                                                std::string(name) + ") is not supported");
  }
  if (is_valkey && type == kValkeyHashType) return Encoding::valkey_hash_with_deadlines;
  return static_cast<Encoding>(type);
}

std::uint16_t version_of(Encoding encoding) {
  if (encoding <= Encoding::stream) return kRedis5;
  if (encoding <= Encoding::stream_with_history) return kRedis70;
  if (encoding <= Encoding::stream_with_activity) return kRedis72;
  if (encoding <= Encoding::hash_listpack_with_deadlines) return kRedis74;
  return encoding <= Encoding::stream_with_released ? kRedis88 : kValkey9;
}

}  // namespace proa::kv::rdb
