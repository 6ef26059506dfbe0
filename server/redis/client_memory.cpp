#include "server/redis/client_memory.hpp"

#include <algorithm>
#include <utility>

#include "server/redis/client_connection.hpp"
#include "server/redis/server_command.hpp"
#include "server/replica/memory_budget.hpp"

namespace proa::server {

namespace {
/// A client without the password gets no more memory for the replies that it does not read.
constexpr std::size_t kUnsentBytesBeforeLoginMax = 1024;
constexpr std::size_t kAnnouncedBytesMin = std::size_t{64} << 10;
constexpr Duration kSilenceBeforeWarning = std::chrono::seconds{5};
}  // namespace

std::size_t ClientMemory::bytes() const {
  const auto& transaction = session_.transaction;
  const std::size_t requests =
      reader_.request_bytes() + batch_.request_bytes() + (transaction ? transaction->bytes : 0);
  const std::size_t tables =
      batch_.table_bytes() + (transaction ? transaction->commands.memory() : 0);
  return std::max(reader_.unread_bytes(), announced_bytes_) + requests + tables +
         copies_of_requests(announced_bytes_ + requests) + session_.watched.bytes() +
         batch_.reply_bytes() + order_.memory() + outbox_.memory();
}

void ClientMemory::count() {
  const std::size_t before = std::exchange(counted_bytes_, bytes());
  session_.server->memory.replace_client_bytes(before, counted_bytes_);
}

void ClientMemory::close() {
  session_.server->memory.replace_client_bytes(std::exchange(counted_bytes_, 0), 0);
}

// The commands of short replies may need memory. They must leave what may_store_requests() asks
// for, which is twice its limit, and a margin for the commands under way.
std::size_t ClientMemory::unsent_bytes_max() const {
  if (session_.needs_login) return kUnsentBytesBeforeLoginMax;
  const ServerContext& server = *session_.server;
  const std::size_t limit = server.options.bytes_in_flight_max;
  if (outbox_.empty() || !server.memory.has_room_for(3 * limit))
    return server.options.unsent_bytes_max;
  const std::uint64_t less_than_requests = (reader_.parsed_end() - sent_end_) / 3 * 2;
  return server.options.unsent_bytes_max + std::min<std::uint64_t>(less_than_requests, limit);
}

/// They take at most half of the memory that is left, so they alone cause no OOM.
bool ClientMemory::may_store_requests() const {
  const ServerContext& server = *session_.server;
  const std::size_t stored = reader_.unread_bytes();
  return stored < server.options.bytes_in_flight_max &&
         (stored == 0 || server.memory.has_room_for(stored));
}

void ClientMemory::watch_silence() {
  if (std::exchange(silence_is_watched_, true)) return;
  const Instant active_at = session_.active_at;
  const Duration left = active_at + kSilenceBeforeWarning - session_.server->runtime->now();
  session_.connection->if_open_after(left, [this, active_at] { warn_if_silent_since(active_at); });
}

/// Only warns, and once: the client may also be one that reads slowly on another thread.
void ClientMemory::warn_if_silent_since(Instant active_at) {
  if (reader_.discards()) return;
  ServerContext& server = *session_.server;
  server.memory.refresh(*server.replica);
  if (session_.active_at != active_at || may_store_requests()) {
    silence_is_watched_ = false;
    return session_.connection->flush_later();
  }
  const bool lacks_memory = reader_.unread_bytes() < server.options.bytes_in_flight_max;
  server.log(LogLevel::warn, "client " + session_.remote + " has read no replies for " +
                                 to_string(kSilenceBeforeWarning) +
                                 ", and this server stores no more of its requests" +
                                 (lacks_memory ? " because of --memory-limit" : "") +
                                 "; if the client still sends a pipeline, split that pipeline");
}

/// A request that adds no data, such as a long DEL, needs only room beside the other clients.
bool ClientMemory::may_receive_announced() {
  const ServerMemory& memory = session_.server->memory;
  const std::size_t announced = reader_.announced_bytes();
  if (memory.max() == 0 || announced <= std::max(announced_bytes_, kAnnouncedBytesMin)) return true;
  announced_bytes_ = announced;
  count();
  const kv::Command* const row = all_commands().find(reader_.announced_name());
  const bool adds_data = row == nullptr || row->has(kv::kDenyOom);
  if (!(adds_data ? memory.is_exhausted() : memory.is_filled_by_clients())) return true;
  announced_bytes_ = 0;
  count();
  return false;
}

}  // namespace proa::server
