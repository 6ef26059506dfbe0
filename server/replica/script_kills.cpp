#include "server/replica/script_kills.hpp"

#include <chrono>
#include <utility>

#include "kv/limits.hpp"
#include "proa/transport/calls/call_codec.hpp"

namespace proa::server {
namespace {

constexpr Duration kKillCallLimit = std::chrono::seconds{1};

Result<bool> decode_killed(const Result<SharedBytes>& answer) {
  if (!answer) return fail(answer.error());
  CallReader reader{*answer};
  const bool was_running = reader.flag();
  PROA_TRY(reader.finish("the leader's answer to SCRIPT KILL"));
  return was_running;
}

}  // namespace

ScriptKills::ScriptKills(std::shared_ptr<const RaftView> view, std::shared_ptr<ClusterLevel> level,
                         std::shared_ptr<CallPort> calls)
    : view_(std::move(view)), level_(std::move(level)), leader_(view_->runtime, std::move(calls)) {}

void ScriptKills::follow() { leader_.follow(view_->leads() ? std::nullopt : view_->status.leader); }

void ScriptKills::kill(Fn<void(Result<bool>)> done) {
  if (view_->store->kill_script()) return done(true);
  // A server that has just started learns the level only after the script, so it asks.
  const bool has_scripts = level_->known().value_or(kv::kLevel) >= kv::kLevel;
  if (!leader_.leader() || !has_scripts) return done(false);
  leader_.call(kCallKillScript, {}, kKillCallLimit,
               [done = std::move(done)](const Result<SharedBytes>& answer) mutable {
                 done(decode_killed(answer));
               });
}

SharedBytes ScriptKills::on_call() const {
  return CallWriter{}.flag(view_->store->kill_script()).take();
}

}  // namespace proa::server
