#pragma once

#include <map>
#include <memory>
#include <vector>

#include "proa/model/configuration.hpp"
#include "proa/port/stream_layer.hpp"
#include "server/admin/listed_server.hpp"

namespace proa::server {

/// Connects to a member at its address in the configuration or, if that fails, at the one that
/// --cluster lists for its name. So a cluster whose servers have moved elects a leader, which can
/// then store the new addresses. Threads: the loop.
class ListedAddresses final : public StreamLayer {
 public:
  ListedAddresses(std::shared_ptr<StreamLayer> port, std::vector<ListedServer> list)
      : port_(std::move(port)), list_(std::move(list)) {}

  void set_members(const Configuration& members);

  Result<void> listen(Fn<void(std::unique_ptr<Stream>)> accepted) override {
    return port_->listen(std::move(accepted));
  }
  void stop_listening() override { port_->stop_listening(); }
  ServerAddress local_address() const override { return port_->local_address(); }
  std::unique_ptr<Dialing> dial(const ServerAddress& address, Duration limit,
                                Fn<void(Result<std::unique_ptr<Stream>>)> done) override;
  void admit_members(const ConfigurationAt& latest) override { port_->admit_members(latest); }

 private:
  struct Moved {
    ServerAddress listed = {};
    bool dials_listed = false;  ///< changes after each failure
  };

  std::shared_ptr<StreamLayer> port_;
  std::vector<ListedServer> list_;
  /// By the address in the configuration. Shared with the callbacks of dial().
  std::shared_ptr<std::map<ServerAddress, Moved>> moved_ =
      std::make_shared<std::map<ServerAddress, Moved>>();
};

}  // namespace proa::server
