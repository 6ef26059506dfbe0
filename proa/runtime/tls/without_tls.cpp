// Takes the place of the files with TLS in a build without it.
#include "proa/runtime/certificates.hpp"
#include "proa/runtime/tls.hpp"

namespace proa {
namespace {

Failure no_tls() {
  return refused(Errc::invalid_config,
                 "this program was built without TLS; configure Proa with -DPROA_TLS=ON");
}

}  // namespace

Result<std::unique_ptr<StreamLayer>> tls_stream_layer(std::shared_ptr<AsioRuntime> /*runtime*/,
                                                      std::shared_ptr<StreamLayer> /*plain*/,
                                                      TlsOptions /*options*/) {
  return no_tls();
}

Result<CertifiedKey> make_ca(const CertificateOptions& /*options*/) { return no_tls(); }

Result<CertifiedKey> make_server_certificate(const CertifiedKey& /*ca*/,
                                             const CertificateOptions& /*options*/) {
  return no_tls();
}

}  // namespace proa
