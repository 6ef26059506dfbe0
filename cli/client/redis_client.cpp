#include "cli/client/redis_client.hpp"

#include <utility>

namespace proa::cli {

Failure RedisClient::disconnect(Error why) {
  connection_.reset();
  received_.clear();
  return fail(std::move(why));
}

Result<resp::ClientReply> RedisClient::receive() {
  if (connection_ == nullptr) return fail(Errc::peer_unreachable, address_ + ": not connected");
  for (;;) {
    PROA_TRY(auto parsed, resp::parse_reply(received_));
    if (parsed) {
      received_.erase(0, parsed->bytes);
      return std::move(parsed->reply);
    }
    auto count = connection_->receive(received_, limit_);
    if (!count) return disconnect(std::move(count).error());
    if (*count == 0) {
      return disconnect({.code = Errc::peer_unreachable,
                         .detail = address_ + ": no reply within " + to_string(limit_)});
    }
  }
}

Result<resp::ClientReply> RedisClient::run(const Command& command) {
  PROA_TRY(auto replies, run_all({command}));
  return std::move(replies.front());
}

Result<void> RedisClient::send_all(const std::vector<Command>& commands) {
  if (connection_ == nullptr) {
    PROA_TRY(connection_, Connection::open(address_, limit_));
  }
  std::string bytes;
  for (const Command& command : commands)
    bytes += resp::encode_request({command.begin(), command.end()});
  if (auto sent = connection_->send(bytes); !sent) return disconnect(std::move(sent).error());
  return {};
}

Result<std::vector<resp::ClientReply>> RedisClient::run_all(const std::vector<Command>& commands) {
  PROA_TRY(send_all(commands));
  std::vector<resp::ClientReply> replies;
  for (std::size_t number = 0; number < commands.size(); ++number) {
    PROA_TRY(resp::ClientReply reply, receive());
    replies.push_back(std::move(reply));
  }
  return replies;
}

}  // namespace proa::cli
