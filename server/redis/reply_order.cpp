#include "server/redis/reply_order.hpp"

#include <array>
#include <utility>

#include "server/redis/error_text.hpp"
#include "server/redis/server_command.hpp"
#include "server/replica/memory_budget.hpp"

namespace proa::server {

namespace {
/// The server's first commands of a transaction may take so many times long_work_max. So no other
/// client comes between a few commands, such as INFO and CONFIG RESETSTAT.
constexpr int kFirstStepFactor = 4;
}  // namespace

void ReplyOrder::begin(kv::Replies replies, const ClientBatch::Part& part) {
  replies_ = std::move(replies);
  if (replies_.bytes.text.size() >= Outbox::kCopiedBytesMax)
    long_text_ = SharedBytes::take(std::exchange(replies_.bytes.text, {}));
  is_from_read_ = !part.is_entry;
  requests_left_ = part.requests;
  next_reply_ = next_inserted_ = 0;
}

void ReplyOrder::go_on() {
  for (; requests_left_ > 0; --requests_left_) {
    const BatchedRequest& request = batch_.front();
    const bool needs_replies = !request.lacks_memory && next_step_ == 0 &&
                               replies_.end != kv::Replies::End::watched_changed;
    if (needs_replies && request.replies > replies_.all.size() - next_reply_) break;
    pass_known();
    if (!pass_request(request)) return;
    batch_.pop();
  }
  requests_left_ = 0;
  replies_ = {};
  long_text_ = {};
  pass_known();
}

/// False: it goes on later.
bool ReplyOrder::pass_request(const BatchedRequest& request) {
  const bool is_transaction = request.kind == BatchedRequest::Kind::transaction;
  if (request.lacks_memory) {
    refuse(request, is_transaction ? error_text_of_exec(kOutOfMemory) : kOutOfMemory);
  } else if (is_transaction) {
    return pass_transaction(request);
  } else if (request.kind == BatchedRequest::Kind::watch) {
    pass_watch(request);
  } else {
    pass_reply(request, batch_.steps_of(request).front());
  }
  return true;
}

bool ReplyOrder::pass_transaction(const BatchedRequest& request) {
  const ServerContext& server = *session_.server;
  const bool has_run = replies_.end != kv::Replies::End::watched_changed;
  Duration time = server.options.long_work_max;
  if (next_step_ == 0) {
    kv::ReplyWriter out{request.protocol, &session_.reply};
    has_run ? out.array(request.commands) : out.nil_array();
    pass_written(request);
    time *= kFirstStepFactor;
  }
  const Instant end = request.replies < request.commands ? server.runtime->now() + time : Instant{};
  while (has_run && next_step_ < request.commands) {
    const Step& step = batch_.steps_of(request)[next_step_++];
    if (step.command->run != nullptr) {
      pass_reply(request, step);
      continue;
    }
    run_queued(request, step);
    if (next_step_ < request.commands && server.runtime->now() >= end) return false;
  }
  next_step_ = own_bytes_ = 0;
  note_exec({});
  return true;
}

void ReplyOrder::run_queued(const BatchedRequest& request, const Step& step) {
  if (own_bytes_ >= session_.server->options.bytes_in_flight_max) {
    session_.writer().error("ERR not executed: the replies of the transaction are too large");
  } else {
    session_.is_in_exec = true;
    run_command(*step.command, session_, batch_.args_of(step));
    session_.is_in_exec = false;
    if (std::exchange(session_.later, nullptr) != nullptr)
      session_.writer().error(kNotInTransaction);
    // CLIENT REPLY OFF writes nothing, but the array needs its element.
    if (session_.reply.text.empty()) session_.writer().ok();
  }
  own_bytes_ += session_.reply.text.size();
  pass_written(request);
}

void ReplyOrder::pass_watch(const BatchedRequest& request) {
  const Step& step = batch_.steps_of(request).front();
  const kv::Args args = batch_.args_of(step);
  if (next_reply().starts_with('-')) {
    note_failed_watch();
    return pass_reply(request, step);
  }
  const bool is_valid = session_.watched.add(step.context.database, args.subspan(1), next_reply());
  const std::uint32_t microseconds = replies_.all[next_reply_++].microseconds;
  if (!is_valid) return refuse(request, "ERR the leader's reply to WATCH is malformed");
  session_.writer().ok();
  pass_written(request);
  session_.note({.row = step.command,
                 .args = args,
                 .database = step.context.database,
                 .microseconds = microseconds});
}

/// A client that has sent nothing more sees the error before it decides.
void ReplyOrder::note_failed_watch() {
  if (reader_.has_request() || reader_.has_unread_input()) session_.watched.fail();
}

std::string_view ReplyOrder::text() const {
  return long_text_.empty() ? replies_.bytes.text : text_of(long_text_);
}

std::string_view ReplyOrder::next_reply() const {
  const std::size_t begin = next_reply_ == 0 ? 0 : replies_.all[next_reply_ - 1].end;
  return text().substr(begin, replies_.all[next_reply_].end - begin);
}

void ReplyOrder::pass_reply(const BatchedRequest& request, const Step& step) {
  const std::string_view reply = next_reply();
  const kv::Replies::One one = replies_.all[next_reply_++];
  const auto& inserted = replies_.bytes.inserted;
  std::size_t begin = one.end - reply.size();
  for (; next_inserted_ < inserted.size() && inserted[next_inserted_].at < one.end;
       ++next_inserted_) {
    if (request.is_silent) continue;
    const auto& [at, value] = inserted[next_inserted_];
    pass_text(std::exchange(begin, at), at);
    is_from_read_ ? outbox_.add_stored(value) : outbox_.add(value);
  }
  if (!request.is_silent) pass_text(begin, one.end);
  session_.note({.row = step.command,
                 .args = batch_.args_of(step),
                 .database = step.context.database,
                 .microseconds = one.microseconds,
                 .error = reply.starts_with('-') ? reply : std::string_view{}});
}

void ReplyOrder::pass_text(std::size_t begin, std::size_t end) {
  const std::size_t bytes = end - begin;
  bytes < Outbox::kCopiedBytesMax ? outbox_.add(text().substr(begin, bytes))
                                  : outbox_.add(long_text_.slice(begin, bytes));
}

/// Of Session::reply.
void ReplyOrder::pass_written(const BatchedRequest& request) {
  if (!request.is_silent) outbox_.add(session_.reply.text);
  clear_for_reuse(session_.reply.text);
}

void ReplyOrder::note_exec(std::string_view error) {
  static constexpr std::array<std::string_view, 1> kArgs{"exec"};
  static const kv::Command* const row = all_commands().find(kArgs.front());
  session_.note({.row = row,
                 .args = kArgs,
                 .database = session_.database,
                 .error = error,
                 .has_run = error.empty()});
}

void ReplyOrder::refuse(const BatchedRequest& request, std::string_view error) {
  session_.writer().error(error);
  if (request.kind == BatchedRequest::Kind::watch) note_failed_watch();
  if (request.kind == BatchedRequest::Kind::transaction) {
    note_exec(session_.reply.text);
  } else {
    const Step& step = batch_.steps_of(request).front();
    session_.note({.row = step.command,
                   .args = batch_.args_of(step),
                   .database = step.context.database,
                   .error = session_.reply.text,
                   .has_run = false});
  }
  pass_written(request);
}

void ReplyOrder::fail(const Error& error, bool may_be_repeated) {
  const std::string of_write = error_text_of_write(error);
  const std::string of_read = error_text_of_read(error);
  for (; batch_.has_open_requests(); batch_.pop()) {
    pass_known();
    const BatchedRequest& request = batch_.front();
    const std::string& text = request.is_entry() ? of_write : of_read;
    if (request.lacks_memory) {
      pass_request(request);
    } else if (request.begins_pipeline && !may_be_repeated && asks_to_repeat(text)) {
      refuse(request, error_text_of_pipeline(text));
    } else {
      refuse(request, text);
    }
  }
  pass_known();
}

void ReplyOrder::pass_known() {
  if (const std::string_view known = batch_.next_replies(); !known.empty()) {
    outbox_.add(known);
    batch_.drop_next_replies();
  }
  if (batch_.has_open_requests()) return;
  batch_.clear();
  pass_pushed();
}

void ReplyOrder::push_behind(SharedBytes encoded) {
  pushed_bytes_ += encoded.size();
  pushed_.push_back(std::move(encoded));
}

void ReplyOrder::pass_pushed() {
  for (const SharedBytes& encoded : pushed_)
    outbox_.add(encoded);
  clear_for_reuse(pushed_);
  pushed_bytes_ = 0;
}

}  // namespace proa::server
