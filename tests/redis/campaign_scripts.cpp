#include "tests/redis/campaign_scripts.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <string_view>
#include <utility>

#include "kv/sha.hpp"
#include "tests/redis/campaign_faults.hpp"

namespace proa::redis {
namespace {

using namespace std::chrono_literals;

constexpr std::uint32_t kScriptsTag = 0x7000005;
constexpr std::size_t kScriptClients = 2;
constexpr std::size_t kScriptRequestsMax = 4;
constexpr Duration kScriptPauseMax = 1200ms;
constexpr Duration kScriptPatience = 3s;
// In milliseconds. The shortest suffices for each script that does not loop.
constexpr std::uint64_t kScriptLimitMin = 60;
constexpr std::uint64_t kScriptLimitMax = 400;

/// ARGV has the name of the run, and how it ends.
const std::string kNoteScript = R"(
  for i = redis.call('SCARD', 'pool'), 7 do redis.call('SADD', 'pool', ARGV[1] .. '.' .. i) end
  local member = redis.call('SPOP', 'pool')
  local id = redis.call('XADD', 'notes', '*', ARGV[1], member)
  if ARGV[2] == 'fails' then error('fails after its writes') end
  while ARGV[2] == 'loops' do end
  local time = redis.call('TIME')
  return {id, member, time[1] * 1000 + math.floor(time[2] / 1000), redis.call('XLEN', 'notes')})";
enum NotePart : std::uint8_t { note_id, note_member, note_time, note_length };

const std::string kNoteLibrary =
    "#!lua name=notes\nredis.register_function('note', function(KEYS, ARGV)" + kNoteScript +
    " end)";

bool has_text(const MaybeReply& reply, std::string_view text) {
  return reply && reply->text.contains(text);
}
bool is_array(const MaybeReply& reply) { return reply && reply->type == resp::ReplyType::array; }
std::size_t length_in(const resp::ClientReply& note) {
  return std::stoul(note.elements.at(note_length).text);
}

}  // namespace

CampaignScripts::CampaignScripts(CampaignStage& stage)
    : stage_(stage), random_(stage.cluster.options().seed + kScriptsTag) {}

void CampaignScripts::start() {
  for (std::size_t client = 0; client < kScriptClients; ++client)
    send_later(stage_.new_client("scripts"));
}

void CampaignScripts::send_later(SimClient& client) {
  stage_.cluster.scheduler().after(draw_time(random_, kScriptPauseMax), kScriptsTag,
                                   [this, &client] {
                                     if (!stage_.is_over) send(client);
                                   });
}

void CampaignScripts::send(SimClient& client) {
  Steps steps;
  for (std::size_t left = random_.between(1, kScriptRequestsMax); left > 0; --left)
    add_request(steps);
  std::vector<kv::Words> pipeline;
  pipeline.reserve(steps.size());
  for (const Step& step : steps)
    pipeline.push_back(step.words);
  stage_.send(
      client, random_.below(stage_.cluster.size()), pipeline,
      [this, &client, steps, next = std::size_t{0},
       length = std::size_t{0}](const MaybeReply& reply) mutable {
        const Step& step = steps[next++];
        step.check(reply);
        const bool is_note = is_array(reply) && step.words.front() != "EXEC";
        if (is_note && std::exchange(length, length_in(*reply)) >= length_in(*reply))
          stage_.violated("scripts: those of a pipeline ran against their order");
        if (next == steps.size()) send_later(client);
      },
      kScriptPatience);
}

// ---- Requests ----

void CampaignScripts::add_request(Steps& steps) {
  const std::uint64_t kind = random_.below(100);
  if (kind < 25) return add_write(steps, {"EVAL", kNoteScript}, "returns");
  if (kind < 45) return add_write(steps, {"EVALSHA", kv::sha1_of(kNoteScript)}, "returns");
  if (kind < 55) return add_write(steps, {"FCALL", "note"}, "returns");
  if (kind < 60) return add_write(steps, {"EVAL", kNoteScript}, "fails");
  if (kind < 75) return add_read(steps);
  if (kind < 88) return add_transaction(steps);
  if (kind < 92) return add_flush(steps);
  if (kind < 95) return steps.push_back({{"FUNCTION", "LOAD", "REPLACE", kNoteLibrary}});
  if (kind < 97) return steps.push_back({{"SCRIPT", "KILL"}});
  add_loop(steps);
}

std::string CampaignScripts::new_run(kv::Words& call, const std::string& end) {
  const std::string name = "run" + std::to_string(runs_.size());
  runs_[name] = {.result = end == "loops" ? RequestResult::not_executed : RequestResult::unknown};
  call.insert(call.end(), {"0", name, end});
  return name;
}

void CampaignScripts::add_write(Steps& steps, kv::Words call, const std::string& end) {
  const std::string name = new_run(call, end);
  steps.push_back({std::move(call), [this, name](const MaybeReply& reply) { note(name, reply); }});
}

void CampaignScripts::note(const std::string& name, const MaybeReply& reply) {
  Run& run = runs_.at(name);
  run.result = has_text(reply, "fails after its writes") ? RequestResult::done : result_of(reply);
  if (has_text(reply, "NOSCRIPT")) ++stage_.tally.scripts_not_loaded;
  if (!is_array(reply)) return;
  run.reply = reply;
  told_length_ = std::max(told_length_, length_in(*reply));
  ++stage_.tally.script_replies;
}

void CampaignScripts::add_read(Steps& steps) {
  steps.push_back({{"EVAL_RO", "return redis.call('XLEN', 'notes')", "0"},
                   [this, told = told_length_](const MaybeReply& reply) {
                     if (result_of(reply) != RequestResult::done) return;
                     if (std::stoul(reply->text) < told)
                       stage_.violated("scripts: a read-only one missed an acknowledged write");
                     told_length_ = std::max(told_length_, std::stoul(reply->text));
                   }});
}

/// If CONFIG SET fails, it runs for the default limit.
void CampaignScripts::add_loop(Steps& steps) {
  const std::uint64_t limit = random_.between(kScriptLimitMin, kScriptLimitMax);
  steps.push_back({{"CONFIG", "SET", "busy-reply-threshold", std::to_string(limit)}});
  kv::Words call{"EVAL_RO", "while true do end", "0"};
  if (random_.percent(70)) new_run(call = {"EVAL", kNoteScript}, "loops");
  steps.push_back({std::move(call), [this](const MaybeReply& reply) {
                     if (result_of(reply) == RequestResult::done)
                       stage_.violated("scripts: one that loops got no error");
                     if (has_text(reply, "busy-reply-threshold")) ++stage_.tally.scripts_ended;
                   }});
}

/// XLEN runs in `apply`, between the writes of two scripts.
void CampaignScripts::add_transaction(Steps& steps) {
  kv::Words first{"EVAL", kNoteScript};
  kv::Words second{"EVALSHA", kv::sha1_of(kNoteScript)};
  const std::array names{new_run(first, "returns"), new_run(second, "returns")};
  auto check = [this, names](const MaybeReply& reply) {
    if (!is_array(reply)) {
      for (const std::string& name : names)
        runs_.at(name).result = result_of(reply);
      return;
    }
    const std::vector<resp::ClientReply>& all = reply->elements;
    note(names[0], all.at(0));
    note(names[1], all.at(2));
    const std::size_t length = std::stoul(all.at(1).text);
    if (!is_array(all[0]) || !is_array(all[2])) {
      stage_.violated("scripts: a transaction got " + all[0].text + " and " + all[2].text);
    } else if (length_in(all[0]) != length || length_in(all[2]) != length + 1) {
      stage_.violated("scripts: those of a transaction disagree with XLEN between them");
    }
  };
  steps.insert(steps.end(),
               {{{"MULTI"}}, {first}, {{"XLEN", "notes"}}, {second}, {{"EXEC"}, check}});
}

void CampaignScripts::add_flush(Steps& steps) {
  auto check = [this](const MaybeReply& reply) {
    if (is_array(reply) && !has_text(reply->elements.at(1), "NOSCRIPT"))
      stage_.violated("scripts: EVALSHA found a script right after SCRIPT FLUSH");
  };
  steps.insert(steps.end(), {{{"MULTI"}},
                             {{"SCRIPT", "FLUSH"}},
                             {{"EVALSHA", kv::sha1_of(kNoteScript), "0", "flushed", "returns"}},
                             {{"EXEC"}, check}});
}

// ---- The end ----

bool CampaignScripts::finish() {
  const MaybeReply pool = stage_.ask(stage_.any_server(), {"SMEMBERS", "pool"});
  const MaybeReply notes = stage_.ask(stage_.any_server(), {"XRANGE", "notes", "-", "+"});
  if (!pool || !notes) return false;
  std::set<std::string> members;
  for (const resp::ClientReply& member : pool->elements)
    members.insert(member.text);
  for (std::size_t length = 0; const resp::ClientReply& entry : notes->elements) {
    const std::string& member = entry.elements.at(1).elements.at(1).text;
    if (!members.insert(member).second)
      return stage_.violated("scripts: a script popped " + member + ", but the log did not");
    if (!agrees(entry, ++length)) return false;
  }
  for (const auto& [name, run] : runs_) {
    if (run.result == RequestResult::done)
      return stage_.violated("scripts: " + name + " was acknowledged, and is lost");
  }
  return true;
}

/// Removes the run of this entry of the stream.
bool CampaignScripts::agrees(const resp::ClientReply& entry, std::size_t length) {
  const std::string& id = entry.elements.at(0).text;
  const std::vector<resp::ClientReply>& fields = entry.elements.at(1).elements;
  const std::string who = "scripts: " + fields.at(0).text;
  const auto found = runs_.extract(fields.at(0).text);
  if (found.empty()) return stage_.violated(who + " ran twice");
  const Run& run = found.mapped();
  if (run.result == RequestResult::not_executed)
    return stage_.violated(who + " was refused or ended, and has written");
  if (!run.reply) return true;
  const std::vector<resp::ClientReply>& told = run.reply->elements;
  if (told.at(note_id).text != id || !id.starts_with(told.at(note_time).text + "-")) {
    return stage_.violated(who + " replied the id " + told[note_id].text + " and the time " +
                           told.at(note_time).text + ", but the log has " + id);
  }
  if (told.at(note_member).text == fields.at(1).text && length_in(*run.reply) == length)
    return true;
  return stage_.violated(who + " replied another member or length than the log has");
}

}  // namespace proa::redis
