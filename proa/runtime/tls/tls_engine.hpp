#pragma once

#include <openssl/ssl.h>

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "proa/base/bytes.hpp"
#include "proa/runtime/tls/tls_errors.hpp"

namespace proa::detail {

/// A list for ALPN with one protocol, after its length; see TlsGate.
inline constexpr std::string_view kMembersProtocol = "\x0cproa-members";

enum class TlsSide { dials, accepts };

/// OpenSSL's state of one connection, between two buffers of encrypted bytes. It does no I/O.
/// Threads: one at a time.
class TlsEngine {
 public:
  static constexpr std::size_t kRecordBytesMax = std::size_t{16} << 10;  ///< before encryption
  /// For each direction. All that one side sends in a step of the handshake must fit; OpenSSL
  /// accepts 100 KiB of certificates.
  static constexpr std::size_t kBufferBytes = std::size_t{128} << 10;

  enum class Stage {
    handshake,
    open,    ///< the certificate of the other side is verified
    closed,  ///< the other side has announced that it sends no more
    failed,  ///< see failure()
  };

  TlsEngine(SSL_CTX& context, TlsSide side, TlsExpectation expected);
  TlsEngine(const TlsEngine&) = delete;
  TlsEngine& operator=(const TlsEngine&) = delete;

  Stage stage() const { return stage_; }
  bool accepts() const { return ssl_ != nullptr && ::SSL_is_server(ssl_.get()) == 1; }
  const std::string& failure() const { return failure_; }
  void continue_handshake();
  void close();  ///< adds the notice of the end to unsent()
  void fail_with(std::string why);

  /// Of the certificate that was verified; empty without one.
  const CertifiedNames& other_side() const { return other_side_; }
  bool is_for_members() const;  ///< both sides have agreed on kMembersProtocol
  /// For SSL_CTX_set_alpn_select_cb.
  static int select_protocol(SSL* connection, const unsigned char** selected, unsigned char* bytes,
                             const unsigned char* offered, unsigned int offered_bytes, void*);

  // Bytes without encryption. Call these only after the handshake has succeeded.
  bool can_read();  ///< decrypts the next record to find out
  /// Less than buffer.size(): no whole record is left, or the stage has changed.
  std::size_t read(std::span<std::byte> buffer);
  bool can_write() const;
  /// Takes 1 to kRecordBytesMax bytes if can_write(). False: it has taken none.
  bool write(ByteView record);
  /// OpenSSL writes nothing while it has only a part of a late handshake message, such as a ticket.
  bool write_needs_input() const { return write_needs_input_; }

  // Encrypted bytes.
  std::span<std::byte> space();      ///< for bytes of the other side
  void received(std::size_t bytes);  ///< so much of space() was filled
  ByteView unsent();                 ///< the first of unsent_bytes()
  std::size_t unsent_bytes() const;
  void sent(std::size_t bytes);  ///< of unsent()

 private:
  static int on_verified(int accepted, X509_STORE_CTX* verifying);
  bool has_input() const;
  bool succeeded(int result);

  const TlsExpectation expected_;
  std::unique_ptr<BIO, int (*)(BIO*)> buffers_{nullptr, ::BIO_free};  ///< `ssl_` has the other end
  std::unique_ptr<SSL, void (*)(SSL*)> ssl_;
  Stage stage_ = Stage::handshake;
  bool write_needs_input_ = false;
  std::string failure_ = {};
  CertifiedNames other_side_ = {};
};

}  // namespace proa::detail
