#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "kv/commands/test_support.hpp"
#include "proa/base/random.hpp"
#include "tests/redis/requests.hpp"

namespace proa::redis {

/// Replaces some requests of the campaign by scripts, so that their checks hold for scripts too.
/// The seed chooses how many. Threads: one.
class ScriptedRequests {
 public:
  explicit ScriptedRequests(std::uint64_t seed);

  bool takes_next() { return random_.percent(percent_); }
  kv::Words command(kv::Words words);  ///< perhaps as_script
  /// Perhaps a script that computes its write from what it reads. It may get NOSCRIPT.
  Request request(Request plain, KeyUse use);

 private:
  kv::Words call_of(const std::string& script, const std::string& key, const kv::Words& arguments,
                    bool only_reads);

  Random random_;
  std::uint64_t percent_;
  std::map<std::string, std::string> last_written_ = {};  ///< by key
};

kv::Words as_script(kv::Words command);  ///< with the same effect and reply; it declares no key
bool is_script(const kv::Words& words);

}  // namespace proa::redis
