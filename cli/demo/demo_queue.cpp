#include "cli/demo/demo_queue.hpp"

#include <algorithm>
#include <chrono>

namespace proa::cli {
namespace {

constexpr const char* kWaitingJobs = "demo:waiting";
constexpr const char* kRunningJobs = "demo:running";

// Removes the job ARGV[1], which is done, and gives the next one. After a lost reply the worker
// sends the same request again, and gets the same job.
constexpr const char* kNextJobScript = R"(
  redis.call('LREM', KEYS[2], 1, ARGV[1])
  return redis.call('LINDEX', KEYS[2], 0) or
         redis.call('LMOVE', KEYS[1], KEYS[2], 'LEFT', 'RIGHT'))";

/// Without a leader every write is refused at once.
void pause_before_next_job() { std::this_thread::sleep_for(std::chrono::milliseconds{2}); }

}  // namespace

DemoQueue::DemoQueue(const std::string& producer_address, const std::string& worker_address)
    : worker_address_(worker_address),
      producer_([this, producer_address] { produce(producer_address); }),
      worker_([this] { work(); }) {}

void DemoQueue::stop() {
  stopping_ = true;
  if (producer_.joinable()) producer_.join();
  if (worker_.joinable()) worker_.join();
}

void DemoQueue::add_job(RedisClient& client) {
  std::string job = std::to_string(++added_);
  const auto reply = client.run({"RPUSH", kWaitingJobs, job});
  if (!reply || reply->type != resp::ReplyType::integer) return pause_before_next_job();
  acknowledged_.push_back(std::move(job));
}

void DemoQueue::produce(const std::string& address) {
  RedisClient client{address};
  while (!stopping_)
    add_job(client);
}

Result<bool> DemoQueue::do_next_job(RedisClient& client) {
  PROA_TRY(resp::ClientReply job, client.run({"EVAL", kNextJobScript, "2", kWaitingJobs,
                                              kRunningJobs, done_.empty() ? "" : done_.back()}));
  if (job.type == resp::ReplyType::nil) return false;
  if (job.type != resp::ReplyType::bulk)
    return fail(Errc::protocol_error, worker_address_ + " answers EVAL with: " + job.text);
  done_.push_back(std::move(job.text));
  ++done_count_;
  return true;
}

void DemoQueue::work() {
  RedisClient client{worker_address_};
  while (!stopping_)
    if (const auto had_job = do_next_job(client); !had_job || !*had_job) pause_before_next_job();
}

Result<DemoQueue::Counts> DemoQueue::finish(bool loses_a_job) {
  RedisClient client{worker_address_, std::chrono::seconds{30}};
  if (loses_a_job) {
    add_job(client);
    if (const auto gone = client.run({"RPOP", kWaitingJobs}); !gone) return fail(gone.error());
  }
  for (bool has_more = true; has_more;) {
    PROA_TRY(const bool had_job, do_next_job(client));
    has_more = had_job;
  }
  std::ranges::sort(done_);
  Counts counts{.acknowledged = acknowledged_.size()};
  for (const std::string& job : acknowledged_) {
    const std::size_t times = std::ranges::equal_range(done_, job).size();
    if (times > 0) ++counts.done;
    if (times > 1) ++counts.doubled;
  }
  return counts;
}

}  // namespace proa::cli
