#include "server/redis/counted_replies.hpp"

#include <array>
#include <utility>

#include "kv/batch.hpp"
#include "server/redis/server_context.hpp"
#include "server/replica/request_errors.hpp"

namespace proa::server {
namespace {

struct LeaderQuestion {
  std::weak_ptr<ServerContext> server = {};
  Fn<void(Replica&, ReplyDone)> attempt = {};
  ReplyDone done = {};
  Instant deadline = {};
};

void put_question(const std::shared_ptr<LeaderQuestion>& question) {
  const auto server = question->server.lock();
  if (server == nullptr) return;
  question->attempt(*server->replica, [question](Result<kv::Replies> answer) {
    const auto alive = question->server.lock();
    if (alive == nullptr) return;
    if (answer) return question->done(std::move(answer));
    answer.error().outcome = Outcome::not_executed;
    const Instant now = alive->runtime->now();
    if (now >= question->deadline || answer.error().code == Errc::unsupported_by_leader)
      return question->done(std::move(answer));
    alive->runtime->start_timer(now + retry_pause(now, question->deadline),
                                [question] { put_question(question); });
  });
}

}  // namespace

void ask_leader(const std::shared_ptr<ServerContext>& server, Fn<void(Replica&, ReplyDone)> attempt,
                ReplyDone done) {
  put_question(std::make_shared<LeaderQuestion>(server, std::move(attempt), std::move(done),
                                                server->runtime->now() + kLeaderWait));
}

void CountedReplies::fetch(const std::shared_ptr<ServerContext>& server, const SharedBytes& batch,
                           Fn<void(Result<CountedReplies>)> done) {
  kv::Batch decoded;
  if (auto valid = decoded.decode(batch); !valid) return done(fail(std::move(valid).error()));
  CountedReplies counted;
  kv::BatchWriter questions;
  for (std::size_t place = 0; place < decoded.steps.size(); ++place) {
    const kv::Batch::Step& step = decoded.steps[place];
    if (!step.command->has(kv::kPubSub)) continue;
    const kv::Args args = decoded.args_of(step);
    const std::array<std::string_view, 3> without_text{args[0], args[1], {}};
    questions.add({.protocol = step.context.protocol},
                  step.command->is_entry() ? kv::Args{without_text} : args);
    counted.places_.push_back({.command = place, .is_entry = step.command->is_entry()});
  }
  if (counted.places_.empty()) return done(std::move(counted));
  ask_leader(
      server,
      [asked = questions.take()](Replica& replica, ReplyDone answered) {
        replica.count_subscribers(asked, std::move(answered));
      },
      [counted = std::move(counted), done = std::move(done)](Result<kv::Replies> answer) mutable {
        if (auto taken = counted.take(std::move(answer)); !taken)
          return done(fail(std::move(taken).error()));
        done(std::move(counted));
      });
}

Result<void> CountedReplies::take(Result<kv::Replies> answer) {
  if (answer) {
    counts_ = *std::move(answer);
    if (counts_.all.size() == places_.size() && counts_.bytes.inserted.empty()) return {};
    return refused(Errc::protocol_error, "the leader's counts of subscribers are malformed");
  }
  if (answer.error().code != Errc::unsupported_by_leader) return fail(std::move(answer).error());
  // At level 1 the other commands run. PUBLISH is refused with its entry, unless the level rises.
  kv::ReplyWriter out{kv::Protocol::resp2, &counts_.bytes};
  for (const Place& place : places_) {
    place.is_entry ? out.integer(0) : out.error("ERR " + answer.error().detail);
    counts_.close();
  }
  return {};
}

void CountedReplies::put_into(kv::Replies& replies) const {
  std::string text;
  std::size_t begin = 0;
  std::size_t next_count = 0;
  auto inserted = replies.bytes.inserted.begin();
  for (std::size_t command = 0; command < replies.all.size(); ++command) {
    std::size_t& end = replies.all[command].end;
    std::string_view reply = std::string_view{replies.bytes.text}.substr(begin, end - begin);
    if (next_count < places_.size() && places_[next_count].command == command) {
      if (!reply.starts_with('-')) reply = counts_.text_of(next_count);
      ++next_count;
    }
    for (; inserted != replies.bytes.inserted.end() && inserted->at < end; ++inserted)
      inserted->at = inserted->at - begin + text.size();
    text += reply;
    begin = std::exchange(end, text.size());
  }
  replies.bytes.text = std::move(text);
}

}  // namespace proa::server
