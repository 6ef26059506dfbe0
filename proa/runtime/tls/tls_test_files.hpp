#pragma once

#include <gtest/gtest.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>

#include "proa/runtime/certificates.hpp"
#include "proa/runtime/os/temporary_directory.hpp"
#include "proa/runtime/tls.hpp"

// Shared by the tests of TLS. Only tests include this file.
namespace proa {

using TestBio = std::unique_ptr<BIO, int (*)(BIO*)>;
using TestKey = std::unique_ptr<EVP_PKEY, void (*)(EVP_PKEY*)>;
using TestCertificate = std::unique_ptr<X509, void (*)(X509*)>;

inline TestBio bio_with(const std::string& text) {
  TestBio bio{::BIO_new(::BIO_s_mem()), ::BIO_free};
  ::BIO_puts(bio.get(), text.c_str());
  return bio;
}

inline std::string text_in(const TestBio& bio) {
  char* text = nullptr;
  const long size = BIO_get_mem_data(bio.get(), &text);
  return {text, static_cast<std::size_t>(size)};
}

inline std::string pem_of(const TestKey& key) {
  const TestBio out = bio_with("");
  EXPECT_EQ(::PEM_write_bio_PrivateKey(out.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr),
            1);
  return text_in(out);
}

/// make_server_certificate makes only keys for P-256.
inline std::string make_ed25519_key() {
  return pem_of({::EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"), ::EVP_PKEY_free});
}
inline std::string make_key_for(const char* curve) {
  return pem_of({::EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", curve), ::EVP_PKEY_free});
}

inline TestCertificate certificate_of(const CertifiedKey& owner) {
  return {::PEM_read_bio_X509(bio_with(owner.certificate).get(), nullptr, nullptr, nullptr),
          ::X509_free};
}

/// Makes `name` the subject and the only host, also if make_server_certificate would refuse it.
inline void set_name(X509* certificate, const std::string& name) {
  const auto* const bytes = reinterpret_cast<const unsigned char*>(name.data());
  const int size = static_cast<int>(name.size());
  X509_NAME* const subject = ::X509_NAME_new();
  ::X509_NAME_add_entry_by_NID(subject, NID_commonName, V_ASN1_UTF8STRING, bytes, size, -1, 0);
  ::X509_set_subject_name(certificate, subject);
  ::X509_NAME_free(subject);
  GENERAL_NAMES* const hosts = ::GENERAL_NAMES_new();
  sk_GENERAL_NAME_push(hosts,
                       ::a2i_GENERAL_NAME(nullptr, nullptr, nullptr, GEN_DNS, name.c_str(), 0));
  ::X509_add1_ext_i2d(certificate, NID_subject_alt_name, hosts, 0, X509V3_ADD_REPLACE);
  ::GENERAL_NAMES_free(hosts);
}

/// The certificate gets `made.key` as its key, `ca` as its issuer, and `name` unless that is empty.
inline CertifiedKey signed_again(const CertifiedKey& made, const CertifiedKey& ca,
                                 const std::string& name = {}, bool has_hosts = true) {
  const auto key_of = [](const CertifiedKey& owner) {
    return TestKey{::PEM_read_bio_PrivateKey(bio_with(owner.key).get(), nullptr, nullptr, nullptr),
                   ::EVP_PKEY_free};
  };
  const TestCertificate certificate = certificate_of(made);
  if (!name.empty()) set_name(certificate.get(), name);
  if (!has_hosts)
    ::X509_add1_ext_i2d(certificate.get(), NID_subject_alt_name, nullptr, 0, X509V3_ADD_DELETE);
  ::X509_set_pubkey(certificate.get(), key_of(made).get());
  ::X509_set_issuer_name(certificate.get(), ::X509_get_subject_name(certificate_of(ca).get()));
  EXPECT_GT(::X509_sign(certificate.get(), key_of(ca).get(), ::EVP_sha256()), 0);
  const TestBio out = bio_with("");
  EXPECT_EQ(::PEM_write_bio_X509(out.get(), certificate.get()), 1);
  return {.certificate = text_in(out), .key = made.key};
}

inline CertifiedKey make_intermediate_ca(const CertifiedKey& root,
                                         const CertificateOptions& options) {
  return signed_again(make_ca(options).value(), root);
}

/// A directory with the certificates of several servers.
class TlsTestFiles {
 public:
  /// Makes a certificate for a server and writes its three files, also in place of older ones.
  TlsOptions write(const std::string& server, const CertifiedKey& ca,
                   const CertificateOptions& certificate) {
    TlsOptions options = tls_files_in(directory_ / server);
    options.reload_every = std::chrono::milliseconds{100};
    std::filesystem::create_directories(directory_ / server);
    const CertifiedKey made = make_server_certificate(ca, certificate).value();
    put(options.ca_file, ca.certificate);
    put(options.certificate_file, made.certificate);
    put(options.key_file, made.key);
    return options;
  }

  static void put(const std::string& path, const std::string& text) {
    std::ofstream file{path + ".new", std::ios::binary};
    file << text;
    file.close();
    ASSERT_TRUE(file.good()) << path;
    std::filesystem::rename(path + ".new", path);
  }

 private:
  detail::TemporaryDirectory directory_;
};

}  // namespace proa
