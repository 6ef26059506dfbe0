#include "proa/runtime/tls/tls_errors.hpp"

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <boost/asio/ip/address.hpp>
#include <memory>
#include <string_view>

#include "proa/runtime/certificates.hpp"

namespace proa::detail {
namespace {

constexpr std::size_t kPrintedBytesMax = 255;  ///< enough for a host name

/// What `print` writes to its BIO, cut after kPrintedBytesMax. Empty: it failed.
template <class Print>
std::string printed(const Print& print) {
  const std::unique_ptr<BIO, int (*)(BIO*)> out{::BIO_new(::BIO_s_mem()), ::BIO_free};
  if (out == nullptr || print(out.get()) <= 0) return {};
  std::array<char, kPrintedBytesMax> text = {};
  const int length = ::BIO_read(out.get(), text.data(), static_cast<int>(text.size()));
  return std::string{text.data(), static_cast<std::size_t>(std::max(length, 0))} +
         (::BIO_ctrl_pending(out.get()) > 0 ? "..." : "");
}

/// Escapes all but printable ASCII, so that a name cannot add lines to a log.
std::string escaped(const ASN1_STRING* name) {
  constexpr unsigned long kFlags =
      ASN1_STRFLGS_UTF8_CONVERT | ASN1_STRFLGS_ESC_CTRL | ASN1_STRFLGS_ESC_MSB;
  return printed([name](BIO* out) { return ::ASN1_STRING_print_ex(out, name, kFlags); });
}

std::string text_of(const GENERAL_NAME& name) {
  if (name.type == GEN_DNS) return escaped(name.d.dNSName);
  if (name.type != GEN_IPADD) return {};
  const unsigned char* const data = ::ASN1_STRING_get0_data(name.d.iPAddress);
  const auto size = static_cast<std::size_t>(::ASN1_STRING_length(name.d.iPAddress));
  boost::asio::ip::address_v4::bytes_type v4 = {};
  boost::asio::ip::address_v6::bytes_type v6 = {};
  if (size == v4.size()) {
    std::copy_n(data, size, v4.begin());
    return boost::asio::ip::make_address_v4(v4).to_string();
  }
  if (size != v6.size()) return {};
  std::copy_n(data, size, v6.begin());
  return boost::asio::ip::make_address_v6(v6).to_string();
}

std::unique_ptr<GENERAL_NAMES, void (*)(GENERAL_NAMES*)> alternative_names(
    const X509* certificate) {
  return {static_cast<GENERAL_NAMES*>(
              ::X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)),
          [](GENERAL_NAMES* all) { ::GENERAL_NAMES_free(all); }};
}

/// Empty: it has none.
std::string common_name_in(const X509_NAME* whole) {
  const int at = ::X509_NAME_get_index_by_NID(whole, NID_commonName, -1);
  return at < 0 ? "" : escaped(::X509_NAME_ENTRY_get_data(::X509_NAME_get_entry(whole, at)));
}

/// The names and addresses that a certificate is for.
std::string names_in(const X509* certificate) {
  constexpr int kNamesMax = 8;
  const auto names = alternative_names(certificate);
  std::string text;
  for (int i = 0; i < std::min(sk_GENERAL_NAME_num(names.get()), kNamesMax); ++i) {
    const std::string one = text_of(*sk_GENERAL_NAME_value(names.get(), i));
    if (!one.empty()) text += (text.empty() ? "" : ", ") + one;
  }
  return text.empty() ? "no host" : text;
}

std::string_view reason_of_alert(int reason) {
  switch (reason) {
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
      return "the other side finds the certificate of this one expired; renew it, or correct the "
             "other machine's clock";
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
      return "the other side does not know the CA that signed the certificate of this one; give "
             "both the same CA file";
    case SSL_R_SSLV3_ALERT_CERTIFICATE_REVOKED:
      return "the other side knows no member with the certificate of this one; add a new server "
             "with proa member add ADDRESS or add_voter, and run commands with the certificate of "
             "a "
             "member or an operator";
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
    case SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE:
    case SSL_R_TLSV1_ALERT_ACCESS_DENIED:
      return "the other side refuses the certificate of this one; its log has the reason";
    case SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED:
      return "the other side wants a certificate and got none";
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
      return "it showed no certificate; every server and every command needs one";
    case SSL_R_WRONG_VERSION_NUMBER:
    case SSL_R_HTTP_REQUEST:
    case SSL_R_PACKET_LENGTH_TOO_LONG:
      return "it does not speak TLS; turn TLS on there";
    case SSL_R_UNSUPPORTED_PROTOCOL:
    case SSL_R_TLSV1_ALERT_PROTOCOL_VERSION:
      return "the two sides have no version of TLS in common; 1.2 is the oldest that is allowed";
    case SSL_R_EXCESSIVE_MESSAGE_SIZE:
      return "a message of the handshake is too large; use less than 100 KiB of certificates";
    case SSL_R_NO_SHARED_CIPHER:
      return "no shared cipher; allow TLS 1.3 on both sides, or use a key for P-256, P-384 or RSA";
    default:
      return "";
  }
}

}  // namespace

CertifiedNames certified_names(const X509* certificate) {
  CertifiedNames names{
      .shown = common_name(certificate),
      .is_of_proa_ca = common_name_in(::X509_get_issuer_name(certificate)) == kProaCaName};
  const auto all = alternative_names(certificate);
  for (int i = 0; i < sk_GENERAL_NAME_num(all.get()); ++i) {
    const std::string host = text_of(*sk_GENERAL_NAME_value(all.get(), i));
    if (!host.empty()) names.hosts.push_back(normal_host(host));
  }
  return names;
}

std::string common_name(const X509* certificate) {
  const std::string name = common_name_in(::X509_get_subject_name(certificate));
  return name.empty() ? "without a name" : name;
}

std::string text_of(const ASN1_TIME* time) {
  const std::string text = printed([time](BIO* out) { return ::ASN1_TIME_print(out, time); });
  return text.empty() ? "an unknown date" : text;
}

std::string refusal_of(X509_STORE_CTX& verifying, const TlsExpectation& expected) {
  const int error = ::X509_STORE_CTX_get_error(&verifying);
  const X509* const certificate = ::X509_STORE_CTX_get_current_cert(&verifying);
  if (certificate == nullptr) return ::X509_verify_cert_error_string(error);
  const auto name_of = [](const X509* named) {
    return "the certificate '" + common_name(named) + "' ";
  };
  const std::string what = name_of(certificate);
  switch (error) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
      return what + "expired on " + text_of(::X509_get0_notAfter(certificate)) +
             "; renew it, or correct the clock of this machine";
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return what + "is not valid before " + text_of(::X509_get0_notBefore(certificate)) +
             "; compare the clocks of both machines";
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
      return what + "is for " + names_in(certificate) + " and not for " + expected.name +
             "; correct the address, or make a certificate with this name";
    case X509_V_ERR_CERT_REVOKED:
      return what + "is for " + names_in(certificate) +
             " and for no member of the cluster; add a new server with proa member add ADDRESS or "
             "add_voter, and stop a removed one";
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:
      // The other side may send its CA, too; the certificate in question is its own.
      return name_of(::X509_STORE_CTX_get0_cert(&verifying)) + "is not signed by a CA in " +
             expected.ca_file + "; give all servers certificates of one CA";
    default:
      return what + "is refused: " + ::X509_verify_cert_error_string(error);
  }
}

std::string tls_reason(unsigned long error) {
  const std::string_view known = reason_of_alert(ERR_GET_REASON(error));
  if (!known.empty()) return std::string{known};
  const char* const reason = ::ERR_reason_error_string(error);
  return reason != nullptr ? reason : "error " + std::to_string(error) + " of OpenSSL";
}

}  // namespace proa::detail
