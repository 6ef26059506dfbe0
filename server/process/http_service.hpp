#pragma once

#include <functional>
#include <memory>
#include <string>

#include "proa/prometheus/prometheus_sink.hpp"
#include "server/http/http_server.hpp"
#include "server/process/readiness.hpp"

namespace proa::server {

/// Serves `/metrics`, `/livez` and `/readyz` (docs/server/operate.md). Threads: any but a lane.
class HttpService {
 public:
  /// @param startup  what the server waits for until run()
  HttpService(std::shared_ptr<Runtime> runtime, std::shared_ptr<StreamLayer> port,
              std::function<std::string()> startup);

  ~HttpService();
  HttpService(const HttpService&) = delete;
  HttpService& operator=(const HttpService&) = delete;

  Result<void> start() { return server_.start(); }
  /// Raft runs. `raft` must outlive this.
  void run(Raft& raft, const ServerId& self, std::shared_ptr<LeaderCalls> calls);
  /// The server takes no more clients, so `/readyz` fails from now on.
  void stop();
  const std::shared_ptr<PrometheusSink>& metrics() const { return metrics_; }

 private:
  HttpHandler handler() const;

  std::shared_ptr<Runtime> runtime_;
  std::shared_ptr<PrometheusSink> metrics_ = std::make_shared<PrometheusSink>();
  std::shared_ptr<Readiness> readiness_;
  HttpServer server_;
};

}  // namespace proa::server
