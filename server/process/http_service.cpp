#include "server/process/http_service.hpp"

#include <utility>

namespace proa::server {

HttpService::HttpService(std::shared_ptr<Runtime> runtime, std::shared_ptr<StreamLayer> port,
                         std::function<std::string()> startup)
    : runtime_(runtime),
      readiness_(std::make_shared<Readiness>(runtime, std::move(startup))),
      server_(std::move(runtime), std::move(port), handler()) {}

HttpService::~HttpService() { stop(); }

/// What `readiness_` uses must end on the loop.
void HttpService::stop() {
  Fn<void()> end = [this] { readiness_->stop(); };
  runtime_->run_on_loop(end);
}

HttpHandler HttpService::handler() const {
  return [metrics = metrics_, readiness = readiness_](const HttpRequest& request,
                                                      HttpRespond respond) {
    if (request.path == "/metrics") {
      return respond({.body = metrics->text(), .type = "text/plain; version=0.0.4; charset=utf-8"});
    }
    if (request.path == "/livez") return respond({.body = "ok\n"});
    if (request.path == "/readyz") {
      return readiness->check([respond = std::move(respond)](Readiness::Report report) mutable {
        respond({.status = report.is_ready ? 200U : 503U, .body = std::move(report.text)});
      });
    }
    respond({.status = 404, .body = "only /metrics, /livez and /readyz exist\n"});
  };
}

void HttpService::run(Raft& raft, const ServerId& self, std::shared_ptr<LeaderCalls> calls) {
  Fn<void()> task = [&] { readiness_->run(raft, self, std::move(calls)); };
  runtime_->run_on_loop(task);
}

}  // namespace proa::server
