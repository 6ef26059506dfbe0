#include <sys/epoll.h>

#include <cstdlib>
#include <cstring>
#include <utility>
#include <vector>

#include "bench/library/bare_write_path/cluster.hpp"

namespace proa::bench {
namespace {

/// Received bytes: complete messages, then perhaps a part of one.
class Inbox {
 public:
  void read_from(int fd) {
    for (;;) {
      if (buffer_.size() - end_ < kRoom) buffer_.resize(end_ + 2 * kRoom);
      const std::size_t got = try_read(fd, std::span{buffer_}.subspan(end_));
      end_ += got;
      if (got < kRoom) return;
    }
  }

  bool next(Header& header, std::span<std::byte>& body) {
    if (end_ - begin_ < sizeof header) return false;
    std::memcpy(&header, buffer_.data() + begin_, sizeof header);
    if (end_ - begin_ - sizeof header < header.bytes) return false;
    body = std::span{buffer_}.subspan(begin_ + sizeof header, header.bytes);
    begin_ += sizeof header + header.bytes;
    return true;
  }

  /// Frees the messages that next() returned; their spans become invalid.
  void free_taken() {
    std::memmove(buffer_.data(), buffer_.data() + begin_, end_ - begin_);
    end_ -= std::exchange(begin_, 0);
  }

 private:
  static constexpr std::size_t kRoom = 512U << 10U;
  std::vector<std::byte> buffer_ = std::vector<std::byte>(2 * kRoom);
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
};

}  // namespace

void run_follower(Fd leader, const std::string& path, const Load& load) {
  LogFile log(path, load.is_direct);
  Epoll epoll;
  epoll.add(leader.get(), EPOLLIN);
  Inbox inbox;
  std::vector<iovec> batch;
  for (;;) {
    epoll.wait();
    inbox.read_from(leader.get());
    batch.clear();
    Header header;
    std::span<std::byte> body;
    Acknowledgement answer;
    while (inbox.next(header, body)) {
      if (header.kind == Header::Kind::stop) std::_Exit(0);
      if (header.kind == Header::Kind::report) answer.is_report = 1;
      answer.round = header.round;
      if (header.kind == Header::Kind::round) batch.push_back({body.data(), body.size()});
    }
    if (batch.empty() && answer.is_report == 0) continue;
    if (!batch.empty()) log.append_and_sync(batch);
    inbox.free_taken();
    if (answer.is_report != 0) answer.cpu_time = cpu_time();
    const auto bytes = std::as_bytes(std::span{&answer, 1});
    require(try_write(leader.get(), bytes) == bytes.size(), "acknowledge");
  }
}

}  // namespace proa::bench
