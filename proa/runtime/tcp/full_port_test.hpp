#pragma once

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <array>
#include <boost/asio/ip/address_v4.hpp>
#include <cstdint>
#include <string>
#include <tuple>

#include "proa/runtime/os/unique_fd.hpp"

namespace proa {

/// A port of loopback that answers no further connection: its queue of unaccepted ones is full.
class FullPort {
 public:
  /// `port` 0: any.
  explicit FullPort(in_addr_t host = INADDR_LOOPBACK, std::uint16_t port = 0) {
    address_.sin_family = AF_INET;
    address_.sin_addr.s_addr = htonl(host);
    address_.sin_port = htons(port);
    socklen_t size = sizeof address_;
    EXPECT_EQ(::bind(listener_.get(), generic(), size), 0);
    EXPECT_EQ(::listen(listener_.get(), 0), 0);
    EXPECT_EQ(::getsockname(listener_.get(), generic(), &size), 0);
    for (const detail::UniqueFd& client : clients_)
      std::ignore = ::connect(client.get(), generic(), size);  // in progress
  }
  std::string address() const {
    return boost::asio::ip::address_v4{ntohl(address_.sin_addr.s_addr)}.to_string() + ":" +
           std::to_string(ntohs(address_.sin_port));
  }

 private:
  static detail::UniqueFd make_socket() {
    return detail::UniqueFd{::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)};
  }
  sockaddr* generic() { return reinterpret_cast<sockaddr*>(&address_); }

  sockaddr_in address_ = {};
  detail::UniqueFd listener_ = make_socket();
  std::array<detail::UniqueFd, 4> clients_ = {make_socket(), make_socket(), make_socket(),
                                              make_socket()};
};

}  // namespace proa
