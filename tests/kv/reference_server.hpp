#pragma once

#include <sys/types.h>

#include <string>
#include <utility>
#include <vector>

namespace proa::kv {

/// A redis-server or valkey-server of those that tools/setup installs, without TCP: it listens on a
/// socket in a new temporary directory. Ends with this object.
class ReferenceServer {
 public:
  static bool is_installed(const std::string& program = "redis-server");
  /// Waits until it accepts connections.
  explicit ReferenceServer(const std::string& program = "redis-server");
  ~ReferenceServer();
  ReferenceServer(const ReferenceServer&) = delete;
  ReferenceServer& operator=(const ReferenceServer&) = delete;

  /// The bytes of the reply.
  std::string ask(const std::vector<std::string>& words);
  /// In RESP3: the bytes of each message that has arrived before a reply since the last call.
  std::vector<std::string> take_messages() { return std::exchange(messages_, {}); }

 private:
  void start(const std::string& name);
  void connect();

  std::string directory_;
  pid_t process_ = 0;
  int socket_ = -1;
  std::string received_ = {};
  std::vector<std::string> messages_ = {};
};

}  // namespace proa::kv
