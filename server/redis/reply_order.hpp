#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "kv/replies.hpp"
#include "server/redis/client_batch.hpp"
#include "server/redis/outbox.hpp"
#include "server/redis/request_reader.hpp"
#include "server/redis/session.hpp"

namespace proa::server {

/// Puts the replies to a batch into the outbox, in the order of the requests, and removes these
/// from the batch. Threads: the loop.
class ReplyOrder {
 public:
  ReplyOrder(Session& session, RequestReader& reader, ClientBatch& batch, Outbox& outbox)
      : session_(session), reader_(reader), batch_(batch), outbox_(outbox) {}

  /// Takes the replies to a part. They may end before the part does.
  void begin(kv::Replies replies, const ClientBatch::Part& part);
  bool has_begun() const { return requests_left_ > 0; }
  /// Passes them on, and runs the server's commands of a transaction. If these take long, it
  /// returns early, and has_begun() stays true.
  void go_on();
  /// Ends all open requests. `may_be_repeated`: the client may send its whole pipeline again.
  void fail(const Error& error, bool may_be_repeated);

  /// Passes on the known replies that no open request is before. Ends a batch without one.
  void pass_known();
  /// Sends the bytes when the batch has ended.
  void push_behind(SharedBytes encoded);
  void pass_pushed();
  std::size_t pushed_bytes() const { return pushed_bytes_; }
  std::size_t memory() const {
    return replies_.bytes.text.size() + long_text_.size() + pushed_bytes_;
  }

 private:
  using Step = HeldCommands::Step;

  bool pass_request(const BatchedRequest& request);
  bool pass_transaction(const BatchedRequest& request);
  void pass_watch(const BatchedRequest& request);
  void pass_reply(const BatchedRequest& request, const Step& step);
  void pass_text(std::size_t begin, std::size_t end);
  void run_queued(const BatchedRequest& request, const Step& step);
  void refuse(const BatchedRequest& request, std::string_view error);
  void pass_written(const BatchedRequest& request);
  void note_exec(std::string_view error);
  void note_failed_watch();
  std::string_view text() const;
  std::string_view next_reply() const;

  Session& session_;
  RequestReader& reader_;
  ClientBatch& batch_;
  Outbox& outbox_;

  kv::Replies replies_ = {};
  SharedBytes long_text_ = {};  ///< instead of the text of replies_, so that it is not copied
  bool is_from_read_ = false;
  std::size_t requests_left_ = 0;
  std::size_t next_reply_ = 0;
  std::size_t next_inserted_ = 0;
  std::size_t next_step_ = 0;  ///< of a transaction
  std::size_t own_bytes_ = 0;  ///< of the replies to its commands of the server
  std::vector<SharedBytes> pushed_ = {};
  std::size_t pushed_bytes_ = 0;
};

}  // namespace proa::server
