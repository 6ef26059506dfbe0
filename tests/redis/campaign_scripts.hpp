#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tests/redis/campaign_stage.hpp"
#include "tests/redis/client_history.hpp"

namespace proa::redis {

/// Checks that the log does what scripts have replied. Each script pops a random member of a set,
/// adds it to a stream under a new id, and replies with both, the time and the length of the
/// stream. At the end the stream must agree with all replies, and no popped member may be in the
/// set.
///
/// Scripts run alone, in pipelines and in transactions, by their text, their SHA-1 or as a
/// function. Some fail after their writes, which stay. Some loop, and must change nothing. Threads:
/// one.
class CampaignScripts {
 public:
  explicit CampaignScripts(CampaignStage& stage);

  void start();
  bool finish();  ///< runs the cluster, whose faults have ended. False: a violation

 private:
  /// Of one script that writes.
  struct Run {
    RequestResult result = RequestResult::unknown;
    std::optional<resp::ClientReply> reply = {};  ///< unless it is an error
  };
  /// A request, and what to do with its reply.
  struct Step {
    kv::Words words = {};
    std::function<void(const MaybeReply&)> check = [](const MaybeReply&) {};
  };
  using Steps = std::vector<Step>;

  void send_later(SimClient& client);
  void send(SimClient& client);
  void add_request(Steps& steps);
  void add_write(Steps& steps, kv::Words call, const std::string& end);
  void add_read(Steps& steps);
  void add_loop(Steps& steps);
  void add_transaction(Steps& steps);
  void add_flush(Steps& steps);
  /// Appends the arguments of a new run to `call`, and returns its name.
  std::string new_run(kv::Words& call, const std::string& end);
  void note(const std::string& name, const MaybeReply& reply);
  bool agrees(const resp::ClientReply& entry, std::size_t length);

  CampaignStage& stage_;
  Random random_;
  std::map<std::string, Run> runs_ = {};  ///< by name
  std::size_t told_length_ = 0;           ///< of the stream, the highest in a reply
};

}  // namespace proa::redis
