#include "proa/runtime/tls.hpp"

namespace proa {

TlsOptions tls_files_in(const std::string& directory) {
  if (directory.empty()) return {};  // which tls_stream_layer refuses
  return {.ca_file = directory + "/ca.crt",
          .certificate_file = directory + "/tls.crt",
          .key_file = directory + "/tls.key"};
}

}  // namespace proa
