#pragma once

#include <initializer_list>
#include <ranges>
#include <string>
#include <utility>

#include "kv/test_snapshots.hpp"
#include "server/redis/redis_fixture_test.hpp"

namespace proa::server {

/// What the client has received since the last call, on one line and without lengths of strings.
inline std::string heard(Client& client) {
  std::string all;
  for (const auto part : std::views::split(client.received, std::string_view{"\r\n"})) {
    const std::string_view line{part};
    if (line.empty() || (line.starts_with('$') && line != "$-1")) continue;
    all.append(all.empty() ? "" : " ").append(line);
  }
  client.received.clear();
  return all;
}

/// `commands` are separated by semicolons.
inline std::string as_pipeline(std::string_view commands) {
  std::string all;
  for (const auto command : std::views::split(commands, ';'))
    all.append(std::string_view{command}).append("\r\n");
  return all;
}

/// A running server with three clients.
struct PushesTest : WholePipelineTest {
  std::string say(Client& client, std::string_view commands) {
    client.received = ask(client, as_pipeline(commands));
    return heard(client);
  }
  void expect(Client& client,
              std::initializer_list<std::pair<std::string_view, std::string_view>> lines) {
    for (const auto& [commands, replies] : lines)
      EXPECT_EQ(say(client, commands), replies) << commands;
  }
  void restore_snapshot() {
    const std::string snapshot = kv::snapshot_of(replica->store);
    kv::StringSource source{snapshot};
    ASSERT_TRUE(replica->store.restore(source));
    settle();
  }
  Client& connect_first() {
    start();
    return connect();
  }

  Client& a = connect_first();  ///< has the id 1
  Client& b = connect();
  Client& c = connect();
};

}  // namespace proa::server
