#include "tests/redis/campaign_jobs.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

namespace proa::redis {
namespace {

using namespace std::chrono_literals;
using resp::ClientReply;
using resp::ReplyType;

constexpr std::size_t kWorkersPerServer = 2;
constexpr std::uint64_t kJobsPerPushMax = 3;
constexpr Duration kPushPauseMax = 1s;
constexpr Duration kPushPatience = 3s;
constexpr Duration kWorkMax = 300ms;
constexpr std::uint64_t kWaitMax = 3000;  // milliseconds
constexpr Duration kDrain = 4s;
constexpr Duration kIdle = 2s;
constexpr Duration kForEver = 1h;

bool is_text(const MaybeReply& reply, std::string_view start) {
  return reply && reply->text.starts_with(start);
}

bool has_job(const MaybeReply& reply) {
  return result_of(reply) == RequestResult::done && reply->type != ReplyType::nil;
}

/// In two steps, as the scripts of job queues do.
const char* const kMoveScript = R"(
  local job = redis.call('LPOP', KEYS[1])
  if job then redis.call('RPUSH', KEYS[2], job) end
  return job)";

/// It has the reply of `take`, but does not wait.
kv::Words script_of(kv::Words take) {
  if (take.front() == "BLMOVE") return {"EVAL", kMoveScript, "2", take[1], take[2]};
  if (const auto block = std::ranges::find(take, "BLOCK"); block != take.end())
    take.erase(block, block + 2);
  return as_script(std::move(take));
}

}  // namespace

CampaignJobs::CampaignJobs(CampaignStage& stage)
    : stage_(stage),
      taking_(static_cast<Taking>(stage.random.below(std::to_underlying(Taking::bzpopmin) + 1))),
      producer_(stage.new_client("producer")) {}

void CampaignJobs::start(Instant faults_end) {
  faults_end_ = faults_end;
  push_later();
  for (std::size_t at = 0; at < kWorkersPerServer * stage_.cluster.size(); ++at) {
    workers_.push_back({&stage_.new_client("worker"), at % stage_.cluster.size()});
    work_later(workers_.back());
  }
}

// ---- The producer ----

void CampaignJobs::push_later() {
  stage_.within(kPushPauseMax, [this] {
    if (!stage_.is_over) push(stage_.random.between(1, kJobsPerPushMax));
  });
}

void CampaignJobs::push(std::size_t jobs) {
  std::size_t answered = jobs_.size();
  std::vector<kv::Words> pipeline;
  while (pipeline.size() < jobs) {
    const std::string job = std::to_string(jobs_.size());
    jobs_.try_emplace(job);
    pipeline.push_back(stage_.scripted.command(push_of(job)));
  }
  stage_.send(
      producer_, stage_.any_server(), pipeline,
      [this, answered](const MaybeReply& reply) mutable {
        jobs_.at(std::to_string(answered++)).push = result_of(reply);
        if (result_of(reply) == RequestResult::done) ++stage_.tally.jobs_pushed;
        if (!producer_.busy()) push_later();
      },
      kPushPatience);
}

kv::Words CampaignJobs::push_of(const std::string& job) const {
  if (taking_ == Taking::xreadgroup) return {"XADD", "jobs", "*", "job", job};
  if (taking_ == Taking::bzpopmin) return {"ZADD", "jobs", job, job};
  return {"RPUSH", "jobs", job};
}

// ---- Workers ----

kv::Words CampaignJobs::take_of(std::uint64_t milliseconds) const {
  const std::string seconds = std::to_string(milliseconds) + "e-3";
  if (taking_ == Taking::blmove) return {"BLMOVE", "jobs", "taken", "LEFT", "RIGHT", seconds};
  if (taking_ == Taking::blpop) return {"BLPOP", "urgent", "jobs", seconds};
  if (taking_ == Taking::bzpopmin) return {"BZPOPMIN", "jobs", seconds};
  return kv::words_of("XREADGROUP GROUP all any COUNT 1 BLOCK " + std::to_string(milliseconds) +
                      " STREAMS jobs >");
}

void CampaignJobs::work_later(Worker worker) {
  stage_.within(kWorkMax, [this, worker] { work(worker); });
}

/// Towards the end of the faults it waits without a limit: asking again would hide a lost wake-up.
void CampaignJobs::work(Worker worker) {
  const bool is_late = stage_.now() + kPatience >= faults_end_;
  const bool has_timeout = !is_late && stage_.random.percent(30);
  kv::Words take = take_of(has_timeout ? stage_.random.between(1, kWaitMax) : 0);
  if (!is_late && stage_.scripted.takes_next()) take = script_of(std::move(take));
  stage_.send(
      *worker.client, worker.server, {take},
      [this, worker, by_script = is_script(take)](const MaybeReply& reply) {
        if (by_script && has_job(reply)) ++stage_.tally.jobs_taken_by_scripts;
        on_reply(worker, reply);
      },
      is_late ? kForEver : kPatience);
}

void CampaignJobs::on_reply(Worker worker, const MaybeReply& reply) {
  if (result_of(reply) == RequestResult::unknown) ++unknown_takes_;
  if (is_text(reply, "NOGROUP")) {
    return stage_.send(*worker.client, worker.server,
                       {kv::words_of("XGROUP CREATE jobs all 0 MKSTREAM")},
                       [this, worker](const MaybeReply&) { work_later(worker); });
  }
  if (!has_job(reply)) return work_later(worker);
  const std::string id = note_taken(*reply);
  if (takes_one_more_) return;
  if (taking_ != Taking::xreadgroup) return work_later(worker);
  stage_.send(*worker.client, worker.server, {{"XACK", "jobs", "all", id}},
              [this, worker, id](const MaybeReply& count) {
                if (is_text(count, "0")) stage_.violated("jobs: " + id + " was not pending");
                if (is_text(count, "1")) acknowledged_ids_.insert(id);
                work_later(worker);
              });
}

std::string CampaignJobs::note_taken(const ClientReply& reply) {
  const ClientReply* fields = &reply;
  std::string id;
  if (taking_ == Taking::xreadgroup) {
    const ClientReply& entry = reply.elements.at(0).elements.at(1).elements.at(0);
    id = entry.elements.at(0).text;
    fields = &entry.elements.at(1);
  }
  const std::string& job = taking_ == Taking::blmove ? reply.text : fields->elements.at(1).text;
  if (std::exchange(jobs_.at(job).is_taken, true))
    stage_.violated("jobs: " + job + " was taken twice");
  ++stage_.tally.jobs_taken_by[std::to_underlying(taking_)];
  return id;
}

// ---- The end ----

bool CampaignJobs::finish() {
  const std::optional<std::size_t> waiting = waiting_workers();
  if (!waiting || !no_worker_sleeps(*waiting)) return false;
  for (const Worker& worker : workers_)
    worker.client->give_up();  // its connection may be half-open
  producer_.disconnect();
  return stage_.cluster.run_for(kDrain) && idle_workers_cause_no_entry() && wakes_all_workers() &&
         has_lost_none();
}

std::optional<std::size_t> CampaignJobs::waiting_workers() {
  constexpr std::string_view kField = "\nblocked_clients:";
  std::size_t waiting = 0;
  for (std::size_t server = 0; server < stage_.cluster.size(); ++server) {
    const MaybeReply info = stage_.ask(server, {"INFO", "clients"});
    if (!info) return std::nullopt;
    waiting += std::stoul(info->text.substr(info->text.find(kField) + kField.size()));
  }
  return waiting;
}

/// Takes all jobs that are left.
bool CampaignJobs::no_worker_sleeps(std::size_t waiting) {
  while (const MaybeReply left = stage_.ask(stage_.any_server(), take_of(1))) {
    if (left->type == ReplyType::nil) return true;
    if (waiting > 0) return stage_.violated("jobs: a worker sleeps beside a job");
    note_taken(*left);
  }
  return false;
}

bool CampaignJobs::idle_workers_cause_no_entry() {
  const LogIndex before = stage_.cluster.raft(0)->status().last_log.index;
  if (!stage_.cluster.run_for(kIdle) || !no_worker_sleeps(workers_.size())) return false;
  if (stage_.cluster.raft(0)->status().last_log.index == before) return true;
  return stage_.violated("jobs: the log grows while all workers are idle");
}

/// With one entry, so each server must pass its one wake-up on.
bool CampaignJobs::wakes_all_workers() {
  const std::optional<std::size_t> before = waiting_workers();
  if (!before) return false;
  if (*before < workers_.size())
    return stage_.violated("jobs: without faults, not all workers wait");
  takes_one_more_ = true;
  push(workers_.size());
  if (!stage_.cluster.run_for(kIdle)) return false;
  const std::optional<std::size_t> after = waiting_workers();
  return after && no_worker_sleeps(*after);
}

bool CampaignJobs::has_lost_none() {
  const bool is_pop = taking_ == Taking::blpop || taking_ == Taking::bzpopmin;
  std::optional<std::set<std::string>> held{std::in_place};
  if (!is_pop) held = taking_ == Taking::blmove ? moved_jobs() : pending_jobs();
  if (!held) return false;
  std::size_t may_be_lost = is_pop ? unknown_takes_ : 0;
  for (const auto& [name, job] : jobs_) {
    const bool is_held = held->contains(name);
    if (job.push == RequestResult::not_executed && (job.is_taken || is_held))
      return stage_.violated("jobs: " + name + " was refused, and taken");
    if (taking_ == Taking::blmove && job.is_taken && !is_held)
      return stage_.violated("jobs: " + name + " was taken, but not moved");
    if (job.is_taken) continue;
    if (is_held) ++stage_.tally.jobs_kept;
    if (is_held || job.push != RequestResult::done) continue;
    if (may_be_lost-- == 0) return stage_.violated("jobs: " + name + " is lost");
    ++stage_.tally.jobs_popped_unseen;
  }
  return true;
}

std::optional<std::set<std::string>> CampaignJobs::moved_jobs() {
  const MaybeReply list = stage_.ask(stage_.any_server(), {"LRANGE", "taken", "0", "-1"});
  if (!list) return std::nullopt;
  std::set<std::string> moved;
  for (const ClientReply& job : list->elements) {
    if (moved.insert(job.text).second) continue;
    stage_.violated("jobs: " + job.text + " was moved twice");
    return std::nullopt;
  }
  return moved;
}

std::optional<std::set<std::string>> CampaignJobs::pending_jobs() {
  const MaybeReply streams =
      stage_.ask(stage_.any_server(), kv::words_of("XREADGROUP GROUP all any STREAMS jobs 0"));
  if (!streams) return std::nullopt;
  std::set<std::string> pending;
  for (const ClientReply& entry : streams->elements.at(0).elements.at(1).elements) {
    pending.insert(entry.elements.at(1).elements.at(1).text);
    if (!acknowledged_ids_.contains(entry.elements.at(0).text)) continue;
    stage_.violated("jobs: " + entry.elements.at(0).text + " is pending after XACK");
    return std::nullopt;
  }
  return pending;
}

}  // namespace proa::redis
