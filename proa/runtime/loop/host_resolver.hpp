#pragma once

#include <boost/asio/ip/address.hpp>
#include <boost/system/error_code.hpp>
#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "proa/base/fn.hpp"
#include "proa/port/runtime.hpp"

namespace proa::detail {

/// Resolves host names, each on a thread of its own: a name that no name server answers for delays
/// no other. Requests for the same name share one lookup. The system cannot cancel a lookup, so its
/// thread may outlive the resolver; it does nothing then. Threads: the loop.
class HostResolver {
 public:
  /// Names that are looked up at once; further ones wait.
  static constexpr std::size_t kLookupsMax = 16;

  struct Found {
    boost::system::error_code error = {};
    std::vector<boost::asio::ip::address> addresses = {};
  };
  using Callback = Fn<void(const Found&)>;

  explicit HostResolver(Executor& loop);
  ~HostResolver();
  HostResolver(const HostResolver&) = delete;
  HostResolver& operator=(const HostResolver&) = delete;

  /// Runs `done` later on the loop, unless the returned owner is destroyed before.
  [[nodiscard]] std::shared_ptr<Callback> resolve(const std::string& host, Callback done);

 private:
  struct Link;

  void start_lookups();
  void finished(const std::string& host, const Found& found);

  Executor& loop_;
  std::shared_ptr<Link> link_;
  std::map<std::string, std::vector<std::weak_ptr<Callback>>> callbacks_;  ///< by host
  std::deque<std::string> waiting_;  ///< hosts whose lookup has not begun
  std::size_t running_ = 0;
};

}  // namespace proa::detail
