#include "proa/base/host_port.hpp"

#include <arpa/inet.h>

#include <charconv>

namespace proa {
namespace {

Failure malformed(std::string_view text, std::string_view why) {
  std::string detail = "address '";
  detail.append(text).append("' ").append(why).append("; write host:port or [ipv6]:port");
  return refused(Errc::invalid_config, std::move(detail));
}

}  // namespace

Result<HostPort> parse_host_port(std::string_view text) {
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos) return malformed(text, "has no port");
  std::string_view host = text.substr(0, colon);
  const std::string digits{text.substr(colon + 1)};
  const bool bracketed = host.size() >= 2 && host.front() == '[' && host.back() == ']';
  if (bracketed) host = host.substr(1, host.size() - 2);
  if (!bracketed && host.find_first_of(":[]") != std::string_view::npos) {
    return malformed(text, "has several colons without brackets around the host");
  }
  HostPort parsed{.host = std::string{host}};
  const char* end = digits.data() + digits.size();
  const auto [stopped, error] = std::from_chars(digits.data(), end, parsed.port);
  if (digits.empty() || error != std::errc{} || stopped != end) {
    return malformed(text, "has no port between 0 and 65535 behind the colon");
  }
  return parsed;
}

std::string to_string(const HostPort& address) {
  const bool brackets = address.host.contains(':');
  std::string text = brackets ? "[" + address.host + "]" : address.host;
  return text.append(":").append(std::to_string(address.port));
}

std::string_view without_final_dot(std::string_view host) {
  if (host.size() > 1 && host.ends_with('.')) host.remove_suffix(1);
  return host;
}

bool is_unspecified(std::string_view host) {
  const std::string text{host};
  in_addr ipv4{};
  if (::inet_pton(AF_INET, text.c_str(), &ipv4) == 1) return ipv4.s_addr == INADDR_ANY;
  in6_addr ipv6{};
  if (::inet_pton(AF_INET6, text.c_str(), &ipv6) == 1) return IN6_IS_ADDR_UNSPECIFIED(&ipv6);
  return host.empty();
}

bool is_loopback(std::string_view host) {
  const std::string text{host};
  in_addr ipv4{};
  if (::inet_pton(AF_INET, text.c_str(), &ipv4) == 1)
    return ntohl(ipv4.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
  in6_addr ipv6{};
  if (::inet_pton(AF_INET6, text.c_str(), &ipv6) != 1) return false;
  constexpr std::size_t kFirstOfIpv4 = 12;
  return IN6_IS_ADDR_LOOPBACK(&ipv6) ||
         (IN6_IS_ADDR_V4MAPPED(&ipv6) && ipv6.s6_addr[kFirstOfIpv4] == IN_LOOPBACKNET);
}

bool is_loopback_address(std::string_view address) {
  const auto parsed = parse_host_port(address);
  return parsed && is_loopback(parsed->host);
}

}  // namespace proa
