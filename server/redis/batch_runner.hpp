#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "server/redis/answer_clock.hpp"
#include "server/redis/client_batch.hpp"
#include "server/redis/reply_order.hpp"
#include "server/redis/request_reader.hpp"
#include "server/redis/session.hpp"

namespace proa::server {

/// Gives the batch of a connection to the replica, one part at a time, and decides what a failure
/// means for the rest of the pipeline. Threads: the loop.
class BatchRunner {
 public:
  BatchRunner(Session& session, RequestReader& reader, ClientBatch& batch, ReplyOrder& order,
              AnswerClock& clock)
      : session_(session), reader_(reader), batch_(batch), order_(order), clock_(clock) {}

  bool has_part_to_send() const {
    return batch_.has_open_requests() && !is_waiting() && !has_answer();
  }
  /// ClientConnection::flush_later runs when the answer has come.
  void send();
  bool is_waiting() const { return state_ != State::idle; }
  bool waits_for_late_reply() const { return state_ == State::late; }
  bool waits_without_deadline() const {
    return waits_for_late_reply() && !batch_.late_reply()->has_deadline;
  }
  bool has_answer() const { return answer_.has_value() || order_.has_begun(); }
  bool answer_is_long_work() const;
  void pass_answer();

  /// Refuses the open requests and all that have arrived. True: a write may have left this server,
  /// and the replica is asked to withdraw it. Call give_up() if it does not answer soon.
  bool end_overdue(const Error& why);
  void give_up();
  /// The reader's next request is refused with those before it.
  bool refuses_next() const { return refusal_ != nullptr && reader_.parsed_end() <= refused_end_; }
  bool has_refusal() const { return refusal_ != nullptr; }
  void end_refusal();

  void abandon_late_reply();
  void close();

 private:
  enum class State : std::uint8_t { idle, awaits_turn, submitted, late };

  void submit();
  void submit(SharedBytes encoded, ReplyDone done);
  ReplyDone await_answer();
  void set_answer(Result<kv::Replies> answer);
  void stop_waiting();
  void pass_replies(kv::Replies replies);
  void check_rights_again();
  void pass_failure(const Error& error);
  bool refuse_arrived(const Error& error);
  std::size_t written_bytes() const { return part_.is_entry ? part_.bytes : 0; }

  Session& session_;
  RequestReader& reader_;
  ClientBatch& batch_;
  ReplyOrder& order_;
  AnswerClock& clock_;

  State state_ = State::idle;
  ClientBatch::Part part_ = {};
  std::uint64_t ticket_ = 0;  ///< an answer with an earlier one comes too late
  std::optional<Result<kv::Replies>> answer_ = {};
  std::unique_ptr<Error> refusal_ = {};
  std::uint64_t refused_end_ = 0;  ///< see RequestReader::received_end
};

}  // namespace proa::server
