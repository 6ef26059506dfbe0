#include "cli/import/source_address.hpp"

#include <algorithm>
#include <array>

#include "proa/base/detail/ascii.hpp"
#include "proa/base/detail/hex.hpp"
#include "proa/base/host_port.hpp"

namespace proa::cli {
namespace {

constexpr std::size_t kUrlBytesMax = 4096;

Failure wrong_url(std::string_view problem) {
  return refused(Errc::invalid_config, "the URL of the source " + std::string{problem} +
                                           "; write redis://[USER:PASSWORD@]HOST:PORT, or "
                                           "rediss:// for TLS");
}

bool is_plain_in_url(char letter) {
  return (to_lower(letter) >= 'a' && to_lower(letter) <= 'z') || (letter >= '0' && letter <= '9') ||
         std::string_view{"-._"}.contains(letter);
}

std::string percent_decoded(std::string_view text) {
  std::string bytes;
  for (; !text.empty(); text.remove_prefix(1)) {
    const bool may_be_code = text.size() >= 3 && text.front() == '%';
    const auto byte = may_be_code ? byte_from_hex(text[1], text[2]) : std::nullopt;
    bytes += byte ? static_cast<char>(*byte) : text.front();
    if (byte) text.remove_prefix(2);
  }
  return bytes;
}

}  // namespace

std::string SourceAddress::url() const {
  std::string text = tls ? "rediss://" : "redis://";
  for (const char letter : user)
    text += is_plain_in_url(letter) ? std::string(1, letter)
                                    : "%" + to_hex(std::string_view{&letter, 1});
  return text + (user.empty() ? "" : "@") + address;
}

bool looks_like_url(std::string_view text) {
  const std::size_t colon = text.find(':');
  return text.contains("://") ||
         (colon != std::string_view::npos && text.find('@', colon) < text.size());
}

Result<SourceAddress> parse_source_url(std::string_view text) {
  constexpr auto kSchemes = std::to_array<std::string_view>({"redis", "valkey"});
  constexpr auto kTlsSchemes = std::to_array<std::string_view>({"rediss", "valkeys"});
  if (text.size() > kUrlBytesMax) return wrong_url("is too long");
  const std::string scheme = to_lower(text.substr(0, text.find("://")));
  SourceAddress source;
  if (std::ranges::contains(kTlsSchemes, scheme)) source.tls.emplace();
  if (scheme.size() == text.size() || (!source.tls && !std::ranges::contains(kSchemes, scheme)))
    return wrong_url("begins wrongly");
  text.remove_prefix(scheme.size() + 3);
  if (const std::size_t at = text.rfind('@'); at != std::string_view::npos) {
    const std::size_t colon = std::min(text.find(':'), at);
    source.user = percent_decoded(text.substr(0, colon));
    source.password = percent_decoded(text.substr(0, at).substr(std::min(colon + 1, at)));
    text.remove_prefix(at + 1);
  }
  const std::string_view path = text.substr(std::min(text.find('/'), text.size()));
  if (!path.empty() && path != "/" && path != "/0")
    return wrong_url("names a database or a path, but all databases are imported");
  text.remove_suffix(path.size());
  const bool has_port = text.contains(':') && !text.ends_with(']');
  const auto parts = parse_host_port(std::string{text} + (has_port ? "" : ":6379"));
  if (!parts || parts->host.empty()) return wrong_url("has no valid host and port");
  source.address = to_string(*parts);
  return source;
}

}  // namespace proa::cli
