#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/redis/campaign_stage.hpp"
#include "tests/redis/client_history.hpp"

namespace proa::redis {

/// A producer pushes numbered jobs, and two workers at each server wait for them. The seed chooses
/// the command; some jobs are pushed or taken by scripts. No job is taken twice, and none that was
/// refused. BLMOVE and XREADGROUP lose no acknowledged job; a pop loses one only if its worker does
/// not learn the outcome. Once the faults have ended, no worker sleeps beside a job, and idle
/// workers cause no entry. Threads: one.
class CampaignJobs {
 public:
  explicit CampaignJobs(CampaignStage& stage);

  void start(Instant faults_end);
  bool finish();  ///< runs the cluster, whose faults have ended. False: a violation

 private:
  enum class Taking : std::uint8_t { blmove, xreadgroup, blpop, bzpopmin };
  struct Worker {
    SimClient* client = nullptr;
    std::size_t server = 0;
  };
  struct Job {
    RequestResult push = RequestResult::unknown;
    bool is_taken = false;
  };

  void push_later();
  void push(std::size_t jobs);
  kv::Words push_of(const std::string& job) const;
  kv::Words take_of(std::uint64_t milliseconds) const;
  void work_later(Worker worker);
  void work(Worker worker);
  void on_reply(Worker worker, const MaybeReply& reply);
  /// Returns the id of a stream's entry.
  std::string note_taken(const resp::ClientReply& reply);

  std::optional<std::size_t> waiting_workers();
  bool no_worker_sleeps(std::size_t waiting);
  bool idle_workers_cause_no_entry();
  bool wakes_all_workers();
  bool has_lost_none();
  /// Those that the servers hold as taken.
  std::optional<std::set<std::string>> moved_jobs();
  std::optional<std::set<std::string>> pending_jobs();

  CampaignStage& stage_;
  Taking taking_;
  SimClient& producer_;
  std::vector<Worker> workers_ = {};
  std::map<std::string, Job> jobs_ = {};
  std::set<std::string> acknowledged_ids_ = {};  ///< by XACK
  std::size_t unknown_takes_ = 0;
  Instant faults_end_ = {};
  bool takes_one_more_ = false;  ///< each worker, and then it ends
};

}  // namespace proa::redis
