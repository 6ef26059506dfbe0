#pragma once

#include <memory>

#include "proa/port/transport.hpp"
#include "proa/testing/check/invariants.hpp"

namespace proa::testing {

/// Reports to the invariants every request and every reply when the node sends it. Threads: as the
/// inner transport.
class CheckedTransport final : public Transport {
 public:
  CheckedTransport(std::shared_ptr<Transport> inner, std::shared_ptr<Invariants> invariants,
                   std::size_t server);
  ~CheckedTransport() override;
  CheckedTransport(const CheckedTransport&) = delete;
  CheckedTransport& operator=(const CheckedTransport&) = delete;

  std::shared_ptr<Runtime> runtime() override { return inner_->runtime(); }
  Result<void> start(TransportEvents& events) override;
  void stop() override { inner_->stop(); }
  void drop_connections() override { inner_->drop_connections(); }
  ServerAddress local_address() const override { return inner_->local_address(); }
  void flush() override {
    if (!runtime()->ended()) inner_->flush();
  }
  std::unique_ptr<Peer> connect(const Server& server) override;
  std::shared_ptr<CallPort> calls() override { return inner_->calls(); }

 private:
  class Inbound;

  std::shared_ptr<Transport> inner_;
  std::shared_ptr<Invariants> invariants_;
  std::size_t server_;
  std::unique_ptr<Inbound> inbound_;
};

}  // namespace proa::testing
