// Three servers that answer HTTP on the port on which they speak Raft. It shows a stream layer of
// one's own: SharedPort reads the first byte of each connection and passes those of Raft on. A load
// balancer can ask which server leads:
//
//   curl -i http://127.0.0.1:7411/     200 and `leader`, or 503 and `follower`
//
// Each server adds the numbers that it reads from its input and prints the total.
#include <array>
#include <cctype>
#include <iostream>
#include <list>
#include <proa/raft.hpp>
#include <proa/transport/peeked_stream.hpp>
#include <sstream>

using Stream = std::unique_ptr<proa::Stream>;

/// A connection of Raft begins with a byte that is no letter, one of HTTP with a letter. Threads:
/// the loop.
class SharedPort : public proa::StreamLayer {
 public:
  SharedPort(std::shared_ptr<proa::Runtime> runtime, std::shared_ptr<proa::StreamLayer> port)
      : runtime_(std::move(runtime)), port_(std::move(port)) {}

  void set_leads(bool leads) { leads_ = leads; }

  proa::Result<void> listen(proa::Fn<void(Stream)> to_raft) override {
    to_raft_ = std::move(to_raft);
    return port_->listen([this](Stream stream) {
      if (clients_.size() == kClientsMax) clients_.pop_front();  // closes the oldest
      clients_.push_back({.stream = std::move(stream)});
      await_bytes(std::prev(clients_.end()));
    });
  }
  void stop_listening() override {
    port_->stop_listening();
    clients_.clear();
  }
  proa::ServerAddress local_address() const override { return port_->local_address(); }
  std::unique_ptr<proa::Dialing> dial(const proa::ServerAddress& address, proa::Duration limit,
                                      proa::Fn<void(proa::Result<Stream>)> done) override {
    return port_->dial(address, limit, std::move(done));
  }

 private:
  static constexpr std::size_t kClientsMax = 64;
  static constexpr std::size_t kRequestBytesMax = 8192;

  /// A connection that has sent nothing yet, or one of HTTP.
  struct Client {
    Stream stream = {};
    std::string request = {};
    std::string reply = {};
  };
  using Place = std::list<Client>::iterator;

  void await_bytes(Place client) {
    client->stream->when_readable([this, client] { read(client); });
  }

  void read(Place client) {
    std::array<std::byte, 1024> buffer = {};
    const bool is_new = client->request.empty();  // then read only the byte that decides
    const auto count = client->stream->read_some(std::span{buffer}.first(is_new ? 1 : 1024));
    if (!count || client->request.size() > kRequestBytesMax) return close(client);
    if (is_new && *count == 1 && std::isalpha(std::to_integer<int>(buffer[0])) == 0) {
      Stream stream = std::move(client->stream);
      close(client);
      return to_raft_(std::make_unique<proa::PeekedStream>(runtime_, std::move(stream), buffer[0]));
    }
    client->request += proa::text_of(std::span{buffer}.first(*count));
    if (client->request.find("\r\n\r\n") == std::string::npos) return await_bytes(client);
    client->reply = leads_
                        ? "HTTP/1.1 200 OK\r\nContent-Length: 7\r\n\r\nleader\n"
                        : "HTTP/1.1 503 Service Unavailable\r\nContent-Length: 9\r\n\r\nfollower\n";
    write(client);
  }

  void write(Place client) {
    const proa::ByteView rest = proa::view_of(client->reply);
    const auto count = client->stream->write_some({&rest, 1});
    if (!count || *count == rest.size()) return close(client);
    client->reply.erase(0, *count);
    client->stream->when_writable([this, client] { write(client); });
  }

  void close(Place client) { clients_.erase(client); }

  std::shared_ptr<proa::Runtime> runtime_;
  std::shared_ptr<proa::StreamLayer> port_;
  proa::Fn<void(Stream)> to_raft_ = {};
  std::list<Client> clients_ = {};
  bool leads_ = false;
};

/// The state is one number, and a command is a number to add.
struct Counter : proa::ValueFsm<std::int64_t> {
  std::any apply_one(std::int64_t& total, const proa::Committed& entry) override {
    return total += proa::as_int64(entry.command).value_or(0);
  }
};

int main(int argc, char** argv) {
  std::shared_ptr<SharedPort> port;
  auto options = proa::options_from(argc, argv);
  if (options) {
    options->config.forward_to_leader = true;
    options->wrap_streams = [&port](auto runtime, auto streams) {
      return port = std::make_shared<SharedPort>(std::move(runtime), std::move(streams));
    };
  }
  const auto raft = proa::open(std::move(options), std::make_shared<Counter>());
  if (!raft) return proa::report(raft.error());
  const auto roles = (*raft)->observe_all([port](const proa::AnyEvent& event) {
    const auto* changed = std::get_if<proa::RoleChanged>(&event);
    if (changed != nullptr) port->set_leads(changed->role == proa::Role::leader);
  });

  for (std::string word; std::cin >> word;) {
    std::int64_t number = 0;
    if (std::istringstream text{word}; !(text >> number) || !text.eof()) {
      std::cout << word << " is no whole number" << std::endl;
      continue;
    }
    const auto added =
        (*raft)->apply(proa::bytes_of(number)).within(std::chrono::seconds{15}).get();
    if (!added) {
      std::cout << proa::to_string(added.error()) << std::endl;
    } else {
      std::cout << std::any_cast<std::int64_t>(added->response) << std::endl;
    }
  }
}
