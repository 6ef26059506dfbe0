#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

#include "kv/replies.hpp"
#include "kv/unix_time.hpp"

namespace proa::kv {
struct Denial;
}

namespace proa::server {

struct Session;

/// ACL LOG: the latest refused commands and logins of this server's clients. Threads: the loop.
class DenialLog {
 public:
  static constexpr std::size_t kEntriesMax = 128;
  static constexpr std::size_t kTextBytesMax = 1024;  ///< of each text in an entry

  void add(const Session& session, const kv::Denial& denial);
  void add_login(const Session& session, std::string_view user);
  /// Adds an entry if the script has ended with such an error. That names no key and no channel.
  void add_from_script(const Session& session, std::string_view error);

  void write(kv::ReplyWriter out, std::size_t count, kv::UnixTime now) const;  ///< newest first
  void clear() { entries_.clear(); }

 private:
  struct Cause {
    std::string_view reason = {};
    std::string_view context = {};
    std::string object = {};
    std::string user = {};
    friend bool operator==(const Cause&, const Cause&) = default;
  };
  struct Entry {
    Cause cause = {};
    std::uint64_t id = 0;
    std::uint64_t count = 0;
    kv::UnixTime created = {};
    kv::UnixTime updated = {};
    std::string client = {};
  };

  void count(const Session& session, Cause cause);

  std::deque<Entry> entries_ = {};
  std::uint64_t next_id_ = 0;
};

}  // namespace proa::server
