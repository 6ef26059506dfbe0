#pragma once

#include <memory>
#include <string>
#include <vector>

#include "proa/port/runtime.hpp"
#include "proa/runtime/tls/tls_admission.hpp"
#include "proa/runtime/tls/tls_files_watch.hpp"
#include "proa/runtime/tls/tls_handshake.hpp"

namespace proa::detail {

/// Applies an Admission to new and open connections.
///
/// A server that lags may not know its leader, and could never catch up. So after a refusal it asks
/// a server that it knows for the members, with the ALPN protocol kMembersProtocol. The other side
/// writes the index of its configuration (8 bytes, big-endian) and the configuration, as in a log
/// entry, and closes. Threads: the loop.
class TlsGate {
 public:
  /// Dials with kMembersProtocol.
  using Ask = Fn<std::unique_ptr<Dialing>(const ServerAddress&, Duration, TlsHandshake::Done)>;

  /// `runtime` and `files` must outlive the gate.
  TlsGate(Runtime& runtime, TlsFilesWatch& files, Admission admission, Ask ask);
  ~TlsGate();
  TlsGate(const TlsGate&) = delete;
  TlsGate& operator=(const TlsGate&) = delete;

  void set_members(const ConfigurationAt& latest);
  bool admits(const CertifiedNames& names);
  /// Ends the accepted stream when its certificate is not admitted any more.
  void watch(TlsStream& stream);
  void answer(TlsStream& asker) const;

 private:
  struct Watched {
    std::shared_ptr<const bool> is_alive = {};
    TlsStream* stream = nullptr;
  };

  const CertifiedNames& own() const { return files_.credentials().names; }
  void end_others_after(Duration time);
  void end_others();
  void ask_for_members();
  void read_answer();
  void take(ConfigurationAt reported);

  Runtime& runtime_;
  TlsFilesWatch& files_;
  Admission admission_;
  Ask ask_;
  std::vector<Watched> watched_ = {};
  TimerId end_timer_ = {};   ///< 0 while none runs
  Instant changed_at_ = {};  ///< of the members

  std::size_t asked_ = 0;  ///< the servers are asked in turn
  ServerAddress asked_last_ = {};
  Instant asks_again_at_ = {};
  std::unique_ptr<Dialing> dialing_ = {};
  std::unique_ptr<Stream> answering_ = {};
  std::vector<std::byte> answer_ = {};
};

}  // namespace proa::detail
