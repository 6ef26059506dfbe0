#include <algorithm>
#include <array>
#include <utility>

#include "server/redis/client_connection.hpp"

// The entries that a connection has for the log. Each request counts in OpenWrites until it is
// answered, also if it shares its entry.

namespace proa::server {

namespace {
/// More reads cost the servers more in the log than a write gains.
constexpr std::size_t kReadsToLogMax = 8;
constexpr std::uint64_t kOpenCopiesMin = 2;
constexpr std::size_t kUploadBytesMin = std::size_t{64} << 10;
}  // namespace

/// What a write counts for memory that it may need beyond its request. For SETRANGE these are the
/// zeros before its offset. COPY may store a value of any size, so as many of them fill
/// bytes_in_flight_max as such values fit below memory_max.
std::size_t ClientConnection::padding_of(const DataRequest& request) const {
  const auto* const command = std::get_if<kv::Command>(&request);
  if (const auto* const range = std::get_if<kv::SetRangeCommand>(command))
    return std::min<std::uint64_t>(range->offset, kv::kValueBytesMax);
  const ServerContext& server = *session_.server;
  if (std::get_if<kv::CopyCommand>(command) == nullptr || server.options.memory_max == 0) return 0;
  const std::uint64_t left =
      server.options.memory_max - std::min(server.options.memory_max, server.used_memory());
  const std::uint64_t copies = std::max<std::uint64_t>(left / kv::kValueBytesMax, kOpenCopiesMin);
  return server.options.bytes_in_flight_max / copies;
}

/// A large request counts as soon as it has announced its length. One that adds no data, such as a
/// long DEL, needs only room beside the other clients.
bool ClientConnection::has_memory_for_upload() {
  const ServerContext& server = *session_.server;
  const std::size_t announced = parser_.announced_bytes();
  if (server.options.memory_max == 0 || announced <= std::max(upload_bytes_, kUploadBytesMin))
    return true;
  upload_bytes_ = announced;
  count_memory();
  const CommandSpec* const command = find_command(parser_.name(received_.unread()));
  const bool fits = command == nullptr || adds_data(command)
                        ? !server.is_out_of_memory()
                        : server.client_bytes <= server.options.memory_max;
  if (fits) return true;
  upload_bytes_ = 0;
  count_memory();
  return false;
}

/// The writes before a command may free the memory that it lacks. If they do not, the pipeline
/// waits again only after the server has had memory. Otherwise a full server would need a commit
/// for each of its writes.
bool ClientConnection::awaits_memory(bool is_short) {
  if (memory_wait_ == MemoryWait::in_vain) {
    if (!session_.server->is_full()) memory_wait_ = MemoryWait::none;
    return false;
  }
  const bool waits = is_short && in_flight(Route::write) > 0;
  if (waits) {
    memory_wait_ = MemoryWait::open;
  } else if (memory_wait_ == MemoryWait::open) {
    memory_wait_ = is_short ? MemoryWait::in_vain : MemoryWait::none;
  }
  return waits;
}

void ClientConnection::add_write(const SharedBytes& entry, std::optional<kv::MemoryNeed> need,
                                 Route route, ExpectedReply expected) {
  end_combining();
  // The entry has the value of a compressed dump.
  expected.request_bytes = std::max(expected.request_bytes, entry.size());
  begin_write(expected);
  writes_.push_back({.command = entry,
                     .done = await_reply(route, std::move(expected)),
                     .client = session_.id,
                     .need = need});
}

/// Not with few writes: the leader counts entries to wait for the callers of a round, so their
/// rounds would be smaller. Nor without a leader: then only the limit of Raft holds, which counts
/// entries. Nor at the memory limit, where the leader refuses only some of them.
std::optional<CombinedWrites::Size> ClientConnection::size_if_combined(const DataRequest& request,
                                                                       std::size_t bytes) const {
  const bool is_in_pipeline = combined_.size() > 0 || unread_bytes() > 0;
  const OpenWrites& open = *session_.server->open_writes;
  const bool combines = is_in_pipeline && !open.lacks_leader() && !session_.server->is_full() &&
                        open.writes() >= session_.server->options.open_writes_to_combine;
  return combines ? CombinedWrites::size_of(request, bytes) : std::nullopt;
}

void ClientConnection::combine(DataRequest&& request, CombinedWrites::Size needed, Route route,
                               ExpectedReply expected) {
  begin_write(expected);
  ++in_flight(route);
  expected.route = route;
  expected.is_open = true;
  const std::uint64_t number = replies_.add(std::move(expected));
  if (!combined_.has_room_for(needed, number)) end_combining();
  combined_.add(std::move(request), needed, std::move(request_->arguments), number);
}

/// Makes entries of the reads before a write, so that the write need not wait for their round trip.
/// It leaves them while writes fail, since a leader with a full disk still answers other reads. It
/// also leaves them if the client reads large values, which a follower would get from the leader.
void ClientConnection::move_reads_to_log() {
  const std::size_t count = reads_.size();
  const bool replica_has_reads = in_flight(Route::read) != count;
  if (count > kReadsToLogMax || replica_has_reads || had_long_reply_) return;
  if (!session_.server->open_writes->was_last_executed()) return;
  const std::uint64_t first = replies_.next_number() - count;
  std::array<CombinedWrites::Size, kReadsToLogMax> sizes = {};
  for (std::size_t i = 0; i < count; ++i) {
    const ExpectedReply& expected = replies_.at(first + i);
    const auto needed = CombinedWrites::size_of(reads_[i].query, expected.request_bytes);
    if (expected.route != Route::read || !needed) return;
    sizes[i] = *needed;
  }
  for (std::size_t i = 0; i < count; ++i) {
    ExpectedReply& expected = replies_.at(first + i);
    expected.route = Route::logged_read;
    expected.shares_values = false;
    begin_write(expected);
    if (!combined_.has_room_for(sizes[i], first + i)) end_combining();
    combined_.add(std::move(reads_[i].query), sizes[i], {}, first + i);
  }
  in_flight(Route::logged_read) += std::exchange(in_flight(Route::read), 0);
  reads_.clear();
}

void ClientConnection::end_combining() {
  const std::size_t writes = combined_.size();
  if (writes == 0) return;
  ReplyDone done = [weak = weak_from_this(), first = combined_.first_reply(),
                    writes](Result<kv::Reply> reply) {
    const auto self = weak.lock();
    for (std::size_t i = 0; self != nullptr && i < writes; ++i)
      self->on_reply(first + i, CombinedWrites::reply_to(i, reply, writes));
  };
  const kv::MemoryNeed need = combined_.memory_need();
  writes_.push_back({.command = std::exchange(combined_, {}).encode(),
                     .done = std::move(done),
                     .client = session_.id,
                     .requests = writes,
                     .need = need});
}

void ClientConnection::begin_write(const ExpectedReply& expected) {
  open_writes_ += {1, expected.request_bytes};
  session_.server->open_writes->add({1, expected.request_bytes});
}

void ClientConnection::end_write(const ExpectedReply& expected, const Result<kv::Reply>& reply) {
  OpenWrites& all = *session_.server->open_writes;
  if (reply || reply.error().code == Errc::not_leader) all.set_lacks_leader(!reply);
  all.set_was_last_executed(reply.has_value());
  open_writes_ -= {1, expected.request_bytes};
  all.remove({1, expected.request_bytes});
  session_.server->check_memory_again_if_full();
}

}  // namespace proa::server
