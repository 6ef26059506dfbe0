#include "proa/runtime/loop/host_resolver.hpp"

#include <boost/asio/error.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <mutex>
#include <utility>

#include "proa/runtime/os/os_thread.hpp"

namespace proa::detail {
namespace {

using boost::asio::ip::tcp;

HostResolver::Found look_up(const std::string& host) {
  HostResolver::Found found;
  boost::asio::io_context io;
  tcp::resolver resolver(io);
  for (const auto& entry :
       resolver.resolve(host, "0", tcp::resolver::numeric_service, found.error)) {
    found.addresses.push_back(entry.endpoint().address());
  }
  return found;
}

}  // namespace

/// Shared with the threads of the lookups.
struct HostResolver::Link {
  std::mutex mutex;                  ///< guards resolver
  HostResolver* resolver = nullptr;  ///< nullptr: it was destroyed

  void finished(const std::string& host, Found found) {
    const std::lock_guard lock(mutex);  // held while posting: the loop must not end meanwhile
    if (resolver == nullptr) return;
    resolver->loop_.post(
        [to = resolver, host, found = std::move(found)] { to->finished(host, found); });
  }
};

HostResolver::HostResolver(Executor& loop) : loop_(loop), link_(std::make_shared<Link>()) {
  link_->resolver = this;
}

HostResolver::~HostResolver() {
  const std::lock_guard lock(link_->mutex);
  link_->resolver = nullptr;
}

std::shared_ptr<HostResolver::Callback> HostResolver::resolve(const std::string& host,
                                                              Callback done) {
  auto callback = std::make_shared<Callback>(std::move(done));
  auto& callbacks = callbacks_[host];
  if (callbacks.empty()) waiting_.push_back(host);
  std::erase_if(callbacks, [](const auto& other) { return other.expired(); });
  callbacks.push_back(callback);
  start_lookups();
  return callback;
}

void HostResolver::start_lookups() {
  while (running_ < kLookupsMax && !waiting_.empty()) {
    ++running_;
    const std::string host = std::move(waiting_.front());
    waiting_.pop_front();
    const bool started = OsThread::start_detached(
        "proa-resolver", [link = link_, host] { link->finished(host, look_up(host)); });
    if (!started) link_->finished(host, {.error = boost::asio::error::try_again});
  }
}

void HostResolver::finished(const std::string& host, const Found& found) {
  --running_;
  const auto callbacks = std::move(callbacks_.extract(host).mapped());
  for (const std::weak_ptr<Callback>& callback : callbacks) {
    if (const auto owned = callback.lock()) (*owned)(found);
  }
  start_lookups();
}

}  // namespace proa::detail
