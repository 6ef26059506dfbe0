#include "server/redis/client_batch.hpp"

#include <algorithm>
#include <utility>

#include "server/redis/server_command.hpp"

namespace proa::server {

namespace {
bool is_slow_read(const kv::Command& row) { return row.has(kv::kReadOnly) && !row.has(kv::kFast); }
}  // namespace

void ClientBatch::add(BatchedRequest request, const kv::Command& row, kv::Context context,
                      kv::Args args, const HeldCommands::Owner& owner) {
  request.flags = row.flags;
  request.commands = request.replies = 1;
  request.slow_reads = is_slow_read(row) ? 1 : 0;
  add_request(request);
  commands_.add(row, context, args, owner);
}

void ClientBatch::add(BatchedRequest request, const HeldCommands& transaction,
                      WatchedKeys watched) {
  request.commands = transaction.size();
  for (const HeldCommands::Step& step : transaction.steps()) {
    request.flags |= step.command->flags;
    if (const ServerCommand* const own = server_command_of(*step.command)) {
      slow_commands_ += (own->traits & kSlow) != 0 ? kFewOwnCommands + 1 : 1;
    } else {
      ++request.replies;
      if (is_slow_read(*step.command)) ++request.slow_reads;
    }
  }
  if (request.replies < request.commands || watched.size() > 0) seal();
  add_request(request);
  commands_.add(transaction);
  watched_ = std::move(watched);
}

void ClientBatch::add_request(BatchedRequest request) {
  request.first = commands_.size();
  request.text_end = text_.size();
  request_bytes_ += request.bytes;
  may_free_memory_ = may_free_memory_ || request.may_free_memory();
  requests_.push_back(request);
}

ClientBatch::Part ClientBatch::next_part() const {
  std::size_t count = std::min(open().size(), part_requests_max_);
  if (part_requests_max_ == 1 && !front().adds_data()) {
    const auto adding = std::ranges::find_if(open(), &BatchedRequest::adds_data);
    count = static_cast<std::size_t>(adding - open().begin());
  }
  Part part;
  for (const BatchedRequest& request : open().first(count)) {
    const bool is_full = part.slow_reads + request.slow_reads > slow_reads_max_;
    if (is_full && part.slow_reads > 0) break;
    ++part.requests;
    if (request.lacks_memory) continue;
    part.slow_reads += request.slow_reads;
    part.commands += request.replies;
    part.bytes += request.bytes;
    if (request.is_entry()) part.commands_to_last_write = part.commands;
    part.is_entry = part.is_entry || request.is_entry();
    part.has_script = part.has_script || request.has_script();
    part.counts_subscribers = part.counts_subscribers || (request.flags & kv::kPubSub) != 0;
    part.needs_store = part.commands > 0 || watched_.size() > 0;
  }
  return part;
}

bool ClientBatch::is_fast(const Part& part) const {
  return std::ranges::all_of(open().first(part.requests), [this](const BatchedRequest& request) {
    return std::ranges::all_of(steps_of(request), [](const HeldCommands::Step& step) {
      return step.command->has(kv::kFast);
    });
  });
}

SharedBytes ClientBatch::encode(const Part& part, const Session& session) const {
  const std::string_view user = part.has_script ? session.user_name : std::string_view{};
  kv::BatchWriter writer{session.origin, watched_.views(), user, session.users_version};
  for (const BatchedRequest& request : open().first(part.requests)) {
    if (request.lacks_memory) continue;
    std::size_t left = request.replies;
    for (const HeldCommands::Step& step : steps_of(request)) {
      if (step.command->run == nullptr) continue;
      kv::Context context = step.context;
      context.joins_next = --left > 0;
      writer.add(context, args_of(step));
    }
  }
  return writer.take();
}

bool ClientBatch::may_end_after(const Part& part, std::size_t replies) const {
  if (replies >= part.commands) return true;
  if (replies == 0 || (part.is_entry && !part.has_script)) return false;
  std::size_t end = 0;
  for (auto request = open().begin(); end < replies; ++request)
    if (!request->lacks_memory) end += request->replies;
  return end == replies;
}

// The leader refuses a part as a whole. So the requests go on with one, and the parts double while
// it takes them. If it refuses a single request, it is full, and the others that add data get OOM
// without being sent. Only the first time, those behind a write that may free memory are tried.
void ClientBatch::on_out_of_memory(const Part& part) {
  const bool was_careful = std::exchange(part_requests_max_, 1) == 1;
  if (part.requests > 1 && !was_careful) return;
  const bool is_first_time = !std::exchange(has_lacked_memory_, true);
  for (std::size_t i = 0; i < open().size(); ++i) {
    BatchedRequest& request = requests_[next_ + i];
    if (i >= part.requests && is_first_time && request.may_free_memory()) return;
    // The leader may also refuse a request without kDenyOom; it must not be sent for ever.
    request.lacks_memory = request.lacks_memory || request.adds_data() ||
                           (i < part.requests && (request.is_entry() || !is_first_time));
  }
}

void ClientBatch::on_answered(const Part& part, std::size_t reply_bytes) {
  const std::size_t fitting = part.slow_reads * kBytesMax / (reply_bytes + 1);
  slow_reads_max_ =
      std::clamp(fitting, kFewSlowReads, std::max(slow_reads_max_, 2 * part.slow_reads));
}

std::string_view ClientBatch::next_replies() const {
  const std::size_t end = has_open_requests() ? front().text_end : text_.size();
  return std::string_view{text_}.substr(text_begin_, end - text_begin_);
}

void ClientBatch::pop() {
  if (front().adds_data() && part_requests_max_ < requests_.size()) ++part_requests_max_;
  ++next_;
}

void ClientBatch::clear() {
  commands_.clear();
  clear_for_reuse(requests_);
  clear_for_reuse(text_);
  if (watched_.size() > 0) watched_ = {};
  later_.reset();
  next_ = text_begin_ = request_bytes_ = slow_commands_ = 0;
  part_requests_max_ = SIZE_MAX;
  has_lacked_memory_ = may_free_memory_ = is_sealed_ = false;
}

}  // namespace proa::server
