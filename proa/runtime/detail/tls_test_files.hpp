#pragma once

#include <gtest/gtest.h>

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <string>

#include "proa/runtime/certificates.hpp"
#include "proa/runtime/detail/temporary_directory.hpp"
#include "proa/runtime/tls.hpp"

// Shared by the tests of TLS. Only tests include this file.
namespace proa {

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
