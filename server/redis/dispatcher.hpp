#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "server/redis/client_batch.hpp"
#include "server/redis/request_reader.hpp"
#include "server/redis/server_command.hpp"
#include "server/redis/session.hpp"

namespace proa::server {

/// Checks a request. Then it runs its command, queues it in the transaction, or adds it to the
/// batch. Threads: the loop.
class Dispatcher {
 public:
  enum class Outcome : std::uint8_t {
    handled,
    // Nothing has changed.
    needs_next_batch,
    paused  ///< by CLIENT PAUSE
  };

  Dispatcher(Session& session, RequestReader& reader, ClientBatch& batch)
      : session_(session), reader_(reader), batch_(batch) {}

  /// `request` is the reader's, and `chosen` its command if it has arguments.
  Outcome handle(const resp::Request& request, const ChosenCommand& chosen, bool ignores_pause);
  void reply_error(std::string_view error);
  /// The bytes of earlier requests that handling this command takes along.
  std::size_t queued_bytes_of(const ChosenCommand& chosen) const;

 private:
  bool is_queued(const ChosenCommand& chosen) const;
  bool executes(const ChosenCommand& chosen) const;
  kv::Flags flags_of(const ChosenCommand& chosen) const;
  std::string refusal_of(const ChosenCommand& chosen, kv::Args args) const;
  std::string refusal_by_rights(const ChosenCommand& chosen, kv::Args args) const;
  bool lacks_memory(const ChosenCommand& chosen) const;
  bool is_paused(const ChosenCommand& chosen) const;
  bool fits_batch(const resp::Request& request, const ChosenCommand& chosen) const;

  void refuse(const resp::Request& request, const kv::Command* row, std::string_view error);
  void accept(const resp::Request& request, const ChosenCommand& chosen);
  void accept_setuser(const resp::Request& request, const ChosenCommand& chosen);
  void run_and_show(const resp::Request& request, const ChosenCommand& chosen);
  void run(const resp::Request& request, const ChosenCommand& chosen);
  void run_own(const resp::Request& request, const ChosenCommand& chosen);
  void queue(const resp::Request& request, const kv::Command& row);
  void execute(const resp::Request& request);
  void watch(const resp::Request& request);
  void add(const resp::Request& request, const kv::Command& row, BatchedRequest::Kind kind);
  BatchedRequest batched(const resp::Request& request, BatchedRequest::Kind kind) const;
  const HeldCommands::Owner& owner_of(const resp::Request& request) const;
  void pass_reply();

  Session& session_;
  RequestReader& reader_;
  ClientBatch& batch_;
  const kv::Command* config_set_ = all_commands().find("config|set");
  const kv::Command* exec_ = all_commands().find("exec");
  const kv::Command* hello_ = all_commands().find("hello");
  const kv::Command* select_ = all_commands().find("select");
  const kv::Command* setuser_ = all_commands().find("acl|setuser");
  const kv::Command* watch_ = all_commands().find("watch");
};

}  // namespace proa::server
