#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "proa/base/result.hpp"

namespace proa {

/// A network address: `host:port`, `[ipv6]:port` or `:port`.
struct HostPort {
  std::string host = {};  ///< a name or an IP address without brackets; empty: every interface
  std::uint16_t port = 0;
  friend bool operator==(const HostPort&, const HostPort&) = default;
};

Result<HostPort> parse_host_port(std::string_view text);  ///< Errors: invalid_config
std::string to_string(const HostPort& address);           ///< brackets around an IPv6 address

/// `db1.example.` and `db1.example` are the same host, and certificates have the second form.
std::string_view without_final_dot(std::string_view host);

/// Empty, 0.0.0.0 or `::`: a server can listen on it, but no client can connect to it.
bool is_unspecified(std::string_view host);

/// An IP address that only this machine reaches, also in the form `::ffff:127.0.0.1`. False for a
/// host name.
bool is_loopback(std::string_view host);
/// The same for `host:port`, such as Stream::remote(). False for any other text.
bool is_loopback_address(std::string_view address);

}  // namespace proa
