#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "kv/batch.hpp"
#include "server/redis/held_commands.hpp"
#include "server/redis/session.hpp"

namespace proa::server {

/// A request whose reply is not known when it is handled.
struct BatchedRequest {
  enum class Kind : std::uint8_t { command, transaction, watch };

  Kind kind = Kind::command;
  kv::Protocol protocol = kv::Protocol::resp2;
  bool is_silent = false;
  bool begins_pipeline = false;
  std::size_t bytes = 0;
  Instant arrived_at = {};

  // Set by ClientBatch.
  kv::Flags flags = 0;        ///< that any of its commands has
  bool lacks_memory = false;  ///< it is not sent, and gets OOM
  std::size_t first = 0;      ///< of its commands
  std::size_t commands = 0;
  std::size_t replies = 0;  ///< that it needs; the server runs the other commands of a transaction
  std::size_t slow_reads = 0;  ///< commands whose replies may be long
  std::size_t text_end = 0;    ///< of the known replies before it

  bool is_entry() const { return (flags & (kv::kWrite | kv::kLogged)) != 0; }
  bool has_script() const { return (flags & kv::kScript) != 0; }
  bool adds_data() const { return (flags & kv::kDenyOom) != 0 && !lacks_memory; }
  bool may_free_memory() const { return is_entry() && (flags & kv::kDenyOom) == 0; }
};

/// The requests that a connection has handled together, and the known replies between them. The
/// replica mostly gets them at once. It gets them in parts if it has answered only some, if memory
/// lacks, or if it has many slow reads, whose replies may all be made at once.
class ClientBatch {
 public:
  /// Unless it has only one request. A follower sends a batch to the leader in one call.
  static constexpr std::size_t kBytesMax = std::size_t{1} << 20;

  /// The first open requests, for the replica.
  struct Part {
    std::size_t requests = 0;
    std::size_t commands = 0;
    std::size_t commands_to_last_write = 0;
    std::size_t slow_reads = 0;
    std::size_t bytes = 0;
    bool is_entry = false;
    bool has_script = false;
    bool needs_store = false;
    bool counts_subscribers = false;  ///< see CountedReplies
  };

  void add_reply(std::string_view encoded) { text_ += encoded; }
  void add(BatchedRequest request, const kv::Command& row, kv::Context context, kv::Args args,
           const HeldCommands::Owner& owner);
  /// With watched keys it must be the only request.
  void add(BatchedRequest request, const HeldCommands& transaction, WatchedKeys watched);
  /// It gives the reply to the only request, instead of the replica.
  void set_late_reply(std::unique_ptr<LateReply> later) { later_ = std::move(later); }
  void seal() { is_sealed_ = true; }  ///< later requests depend on the last one

  bool is_sealed() const { return is_sealed_; }
  bool has_open_requests() const { return next_ < requests_.size(); }
  std::size_t request_bytes() const { return request_bytes_; }
  std::size_t reply_bytes() const { return text_.size() - text_begin_; }
  std::size_t table_bytes() const {
    return commands_.memory() + requests_.size() * sizeof(BatchedRequest);
  }
  bool has_entry() const { return std::ranges::any_of(open(), &BatchedRequest::is_entry); }
  bool has_script() const { return std::ranges::any_of(open(), &BatchedRequest::has_script); }
  bool has_watched_keys() const { return watched_.size() > 0; }
  bool may_free_memory() const { return may_free_memory_; }
  bool has_slow_reply() const { return slow_commands_ > kFewOwnCommands; }  ///< see LongWork
  LateReply* late_reply() const { return later_.get(); }

  Part next_part() const;
  bool is_fast(const Part& part) const;
  SharedBytes encode(const Part& part, const Session& session) const;
  /// Whether so many replies are a valid answer. A read, and an entry with a script, may end after
  /// any request. The later requests have then not run.
  bool may_end_after(const Part& part, std::size_t replies) const;
  /// Decides which requests lack memory, or makes the next part smaller.
  void on_out_of_memory(const Part& part);
  /// Later parts, also of later batches, take more slow reads while the replies are short.
  void on_answered(const Part& part, std::size_t reply_bytes);

  std::span<const BatchedRequest> open() const { return std::span{requests_}.subspan(next_); }
  const BatchedRequest& front() const { return requests_[next_]; }  ///< the first open request
  std::span<const HeldCommands::Step> steps_of(const BatchedRequest& request) const {
    return commands_.steps().subspan(request.first, request.commands);
  }
  kv::Args args_of(const HeldCommands::Step& step) const { return commands_.args_of(step); }
  /// The known replies before the first open request, or all if there is none.
  std::string_view next_replies() const;
  void drop_next_replies() { text_begin_ += next_replies().size(); }
  void pop();
  void clear();

 private:
  /// In a transaction. One commit may answer thousands of transactions.
  static constexpr std::size_t kFewOwnCommands = 2;
  static constexpr std::size_t kFewSlowReads = 16;

  void add_request(BatchedRequest request);

  HeldCommands commands_ = {};
  std::vector<BatchedRequest> requests_ = {};
  std::size_t next_ = 0;
  std::string text_ = {};
  std::size_t text_begin_ = 0;
  WatchedKeys watched_ = {};
  std::unique_ptr<LateReply> later_ = {};
  std::size_t request_bytes_ = 0;
  std::size_t slow_commands_ = 0;
  std::size_t slow_reads_max_ = kFewSlowReads;  ///< of a part with several requests
  std::size_t part_requests_max_ = SIZE_MAX;    ///< less after the leader has lacked memory
  bool has_lacked_memory_ = false;              ///< for a single request
  bool may_free_memory_ = false;
  bool is_sealed_ = false;
};

}  // namespace proa::server
