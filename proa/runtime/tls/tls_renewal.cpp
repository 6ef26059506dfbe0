#include "proa/runtime/tls/tls_renewal.hpp"

#include <openssl/x509v3.h>

#include <algorithm>
#include <ctime>

#include "proa/runtime/os/clock.hpp"
#include "proa/runtime/tls/tls_engine.hpp"
#include "proa/runtime/tls/tls_errors.hpp"

namespace proa::detail {
namespace {

bool is_valid_now(const X509* certificate) {
  const std::time_t now = wall_time().unix_seconds;
  return ::ASN1_TIME_cmp_time_t(::X509_get0_notBefore(certificate), now) <= 0 &&
         ::ASN1_TIME_cmp_time_t(::X509_get0_notAfter(certificate), now) > 0;
}

bool has_host(const TlsCredentials& credentials, const std::string& host) {
  return std::ranges::contains(credentials.names.hosts, normal_host(host));
}

void pass_bytes(TlsEngine& sender, TlsEngine& receiver) {
  while (const std::size_t bytes = std::min(sender.unsent().size(), receiver.space().size())) {
    std::ranges::copy(sender.unsent().first(bytes), receiver.space().begin());
    sender.sent(bytes);
    receiver.received(bytes);
  }
}

/// Why two servers that both have these credentials could not connect. Empty: they could.
/// It runs their handshake in memory.
std::string refusal_of_own(TlsCredentials& credentials, const TlsExpectation& expected) {
  using Stage = TlsEngine::Stage;
  constexpr int kStepsMax = 16;  // a handshake has up to 6
  TlsEngine client{*credentials.context.native_handle(), TlsSide::dials, expected};
  TlsEngine server{*credentials.context.native_handle(), TlsSide::accepts, expected};
  for (int step = 0; step < kStepsMax; ++step) {
    TlsEngine& sender = step % 2 == 0 ? client : server;
    TlsEngine& receiver = step % 2 == 0 ? server : client;
    sender.continue_handshake();
    if (sender.stage() == Stage::failed) return sender.failure();
    if (receiver.stage() == Stage::failed) return receiver.failure();
    if (client.stage() == Stage::open && server.stage() == Stage::open) return {};
    pass_bytes(sender, receiver);
  }
  return "a handshake with it does not end";
}

}  // namespace

Result<TlsRenewal> read_tls_renewal(const TlsOptions& options, TlsCredentials& in_use,
                                    const std::string& own_host) {
  PROA_TRY(const TlsFiles files, read_tls_files(options));
  if (files == in_use.files) return TlsRenewal{};
  PROA_TRY(const auto next, make_tls_credentials(options, files));
  const std::string& file = options.certificate_file;
  if (is_valid_now(in_use.own) && !is_valid_now(next->own)) {
    return refused(Errc::invalid_config, file + " is valid only from " +
                                             text_of(::X509_get0_notBefore(next->own)) + " to " +
                                             text_of(::X509_get0_notAfter(next->own)));
  }

  // The name comes second, so that an old certificate without it excuses no other fault.
  TlsExpectation expected{.ca_file = options.ca_file};
  std::string why = refusal_of_own(*next, expected);
  if (why.empty() && !options.server_name.empty()) {
    expected.name = options.server_name;
    why = refusal_of_own(*next, expected);
  }
  if (!why.empty()) {
    if (refusal_of_own(in_use, expected).empty())
      return refused(Errc::invalid_config, file + ": " + why);
    return TlsRenewal{.credentials = next,
                      .warning = file + " still fails a handshake with itself: " + why};
  }

  // The others may reach this server by another name, so the host is no reason to refuse.
  TlsRenewal renewal{.credentials = next};
  if (options.asks_for_certificate && options.server_name.empty() && has_host(in_use, own_host) &&
      !has_host(*next, own_host)) {
    renewal.warning = file + " is now the certificate '" + common_name(next->own) +
                      "', which is not for " + own_host +
                      "; replace it if other servers connect to that host";
  }
  return renewal;
}

}  // namespace proa::detail
