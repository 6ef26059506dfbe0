#include "proa/runtime/certificates.hpp"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <boost/asio/ip/address.hpp>
#include <memory>
#include <string_view>

#include "proa/base/host_port.hpp"

namespace proa {
namespace {

template <auto release>
struct Release {
  template <class T>
  void operator()(T* object) const {
    release(object);
  }
};
using Key = std::unique_ptr<EVP_PKEY, Release<::EVP_PKEY_free>>;
using Certificate = std::unique_ptr<X509, Release<::X509_free>>;
using Bio = std::unique_ptr<BIO, Release<::BIO_free>>;

constexpr std::size_t kNameBytesMax = 64;  // of a common name (RFC 5280)

Failure failed(const std::string& what) {
  std::array<char, 256> reason = {};
  ::ERR_error_string_n(::ERR_get_error(), reason.data(), reason.size());
  return fail(Errc::io_error, "cannot make " + what + ": " + reason.data());
}

/// Only characters of host names and addresses: commas and colons have a meaning for OpenSSL.
Result<void> check_host(std::string_view host) {
  constexpr std::string_view kAllowed =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_";
  boost::system::error_code not_numeric;
  boost::asio::ip::make_address(std::string{host}, not_numeric);
  if (!not_numeric) return {};
  if (!host.empty() && host.find_first_not_of(kAllowed) == std::string_view::npos) return {};
  return refused(Errc::invalid_config, "'" + std::string{host} +
                                           "' is no host name for a certificate; write letters, "
                                           "digits, '.', '-' and '_'");
}

Result<std::string> subject_names(const CertificateOptions& options) {
  std::vector<std::string> hosts{options.name};
  hosts.append_range(options.hosts);
  std::string text;
  for (const std::string& host : hosts) {
    PROA_TRY(check_host(host));
    boost::system::error_code not_numeric;
    boost::asio::ip::make_address(host, not_numeric);
    text += (text.empty() ? "" : ",") + std::string{not_numeric ? "DNS:" : "IP:"};
    text += without_final_dot(host);
  }
  return text;
}

bool add_extension(X509& certificate, X509& issuer, int kind, const std::string& value) {
  X509V3_CTX context = {};
  ::X509V3_set_ctx(&context, &issuer, &certificate, nullptr, nullptr, 0);
  const std::unique_ptr<X509_EXTENSION, Release<::X509_EXTENSION_free>> extension{
      ::X509V3_EXT_conf_nid(nullptr, &context, kind, value.c_str())};
  return extension != nullptr && ::X509_add_ext(&certificate, extension.get(), -1) == 1;
}

bool set_serial(X509& certificate) {
  std::array<unsigned char, 16> random = {};
  if (::RAND_bytes(random.data(), static_cast<int>(random.size())) != 1) return false;
  random[0] &= 0x7F;  // a serial number is positive
  const std::unique_ptr<BIGNUM, Release<::BN_free>> number{
      ::BN_bin2bn(random.data(), static_cast<int>(random.size()), nullptr)};
  return number != nullptr &&
         ::BN_to_ASN1_INTEGER(number.get(), ::X509_get_serialNumber(&certificate)) != nullptr;
}

bool set_time(ASN1_TIME* time, Duration from_now) {
  constexpr Duration kDay = std::chrono::hours{24};
  return ::X509_time_adj_ex(time, static_cast<int>(from_now / kDay),
                            static_cast<long>(from_now % kDay / std::chrono::seconds{1}),
                            nullptr) != nullptr;
}

bool set_subject(X509& certificate, const std::string& name) {
  const std::unique_ptr<X509_NAME, Release<::X509_NAME_free>> subject{::X509_NAME_new()};
  return subject != nullptr &&
         ::X509_NAME_add_entry_by_NID(subject.get(), NID_commonName, MBSTRING_UTF8,
                                      reinterpret_cast<const unsigned char*>(name.data()),
                                      static_cast<int>(name.size()), -1, 0) == 1 &&
         ::X509_set_subject_name(&certificate, subject.get()) == 1;
}

bool describe(X509& certificate, EVP_PKEY& key, const CertificateOptions& options) {
  return ::X509_set_version(&certificate, X509_VERSION_3) == 1 && set_serial(certificate) &&
         set_time(::X509_getm_notBefore(&certificate), options.valid_from) &&
         set_time(::X509_getm_notAfter(&certificate), options.valid_until) &&
         ::X509_set_pubkey(&certificate, &key) == 1 && set_subject(certificate, options.name);
}

std::string text_in(BIO* bio) {
  char* text = nullptr;
  const long size = BIO_get_mem_data(bio, &text);
  return {text, static_cast<std::size_t>(std::max(size, 0L))};
}

Result<CertifiedKey> to_pem(X509& certificate, EVP_PKEY& key) {
  const Bio first{::BIO_new(::BIO_s_mem())};
  const Bio second{::BIO_new(::BIO_s_mem())};
  if (::PEM_write_bio_X509(first.get(), &certificate) != 1 ||
      ::PEM_write_bio_PKCS8PrivateKey(second.get(), &key, nullptr, nullptr, 0, nullptr, nullptr) !=
          1) {
    return failed("a PEM file");
  }
  return CertifiedKey{.certificate = text_in(first.get()), .key = text_in(second.get())};
}

Result<void> check_name(const CertificateOptions& options) {
  if (!options.name.empty() && options.name.size() <= kNameBytesMax) return {};
  return refused(Errc::invalid_config,
                 "the name of a certificate has 1 to 64 characters, not '" + options.name + "'");
}

}  // namespace

Result<CertifiedKey> make_ca(const CertificateOptions& options) {
  PROA_TRY(check_name(options));
  const Key key{::EVP_EC_gen("P-256")};
  const Certificate certificate{::X509_new()};
  if (key == nullptr || certificate == nullptr || !describe(*certificate, *key, options) ||
      ::X509_set_issuer_name(certificate.get(), ::X509_get_subject_name(certificate.get())) != 1 ||
      !add_extension(*certificate, *certificate, NID_basic_constraints, "critical,CA:TRUE") ||
      !add_extension(*certificate, *certificate, NID_key_usage, "critical,keyCertSign,cRLSign") ||
      !add_extension(*certificate, *certificate, NID_subject_key_identifier, "hash") ||
      ::X509_sign(certificate.get(), key.get(), ::EVP_sha256()) == 0) {
    return failed("a CA");
  }
  return to_pem(*certificate, *key);
}

Result<CertifiedKey> make_server_certificate(const CertifiedKey& ca,
                                             const CertificateOptions& options) {
  PROA_TRY(check_name(options));
  PROA_TRY(const std::string names, subject_names(options));
  const Bio ca_file{
      ::BIO_new_mem_buf(ca.certificate.data(), static_cast<int>(ca.certificate.size()))};
  const Bio key_file{::BIO_new_mem_buf(ca.key.data(), static_cast<int>(ca.key.size()))};
  const Certificate issuer{::PEM_read_bio_X509(ca_file.get(), nullptr, nullptr, nullptr)};
  std::string no_passphrase;
  const Key issuer_key{
      ::PEM_read_bio_PrivateKey(key_file.get(), nullptr, nullptr, no_passphrase.data())};
  if (issuer == nullptr || issuer_key == nullptr ||
      ::X509_check_private_key(issuer.get(), issuer_key.get()) != 1) {
    return refused(Errc::invalid_config, "the certificate of the CA and its key do not fit");
  }
  const Key key{::EVP_EC_gen("P-256")};
  const Certificate certificate{::X509_new()};
  if (key == nullptr || certificate == nullptr || !describe(*certificate, *key, options) ||
      ::X509_set_issuer_name(certificate.get(), ::X509_get_subject_name(issuer.get())) != 1 ||
      !add_extension(*certificate, *issuer, NID_basic_constraints, "critical,CA:FALSE") ||
      !add_extension(*certificate, *issuer, NID_key_usage, "critical,digitalSignature") ||
      !add_extension(*certificate, *issuer, NID_ext_key_usage, "serverAuth,clientAuth") ||
      !add_extension(*certificate, *issuer, NID_authority_key_identifier, "keyid") ||
      !add_extension(*certificate, *issuer, NID_subject_alt_name, names) ||
      ::X509_sign(certificate.get(), issuer_key.get(), ::EVP_sha256()) == 0) {
    return failed("a certificate for " + options.name);
  }
  return to_pem(*certificate, *key);
}

}  // namespace proa
