// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The physical limit of small requests: a server that does nothing but wait, receive and send.
//
//   bench_echo
//
// Prints its port, takes connections on loopback and answers whatever comes with one frame of as many bytes as a fetched record
// takes, all zero, which bench_load reads as an answer without an error. What it spends is the kernel's: sockets, and waking whoever
// waits for them.

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cstdio>

#include "common/base/bytes.h"
#include "common/base/check.h"

int main() {
  const int listener = ::socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address{.sin_family = AF_INET, .sin_port = 0, .sin_addr = {htonl(INADDR_LOOPBACK)}};
  socklen_t size = sizeof address;
  CHECK(::bind(listener, reinterpret_cast<sockaddr*>(&address), size) == 0 && ::listen(listener, 64) == 0);
  ::getsockname(listener, reinterpret_cast<sockaddr*>(&address), &size);
  std::printf("%d\n", ntohs(address.sin_port));
  std::fflush(stdout);

  const int epoll = ::epoll_create1(0);
  const auto watch = [&](int socket) {
    epoll_event event{.events = EPOLLIN, .data = {.fd = socket}};
    ::epoll_ctl(epoll, EPOLL_CTL_ADD, socket, &event);
  };
  watch(listener);
  std::array<uint8_t, 263> answer{};
  castellan::store_big_endian(answer.data(), static_cast<int32_t>(answer.size() - 4));
  std::array<uint8_t, 4096> request;
  std::array<epoll_event, 64> events;
  while (true) {
    const int ready = ::epoll_wait(epoll, events.data(), events.size(), -1);
    for (int i = 0; i < ready; ++i) {
      const int socket = events[i].data.fd;
      if (socket == listener) {
        const int accepted = ::accept(listener, nullptr, nullptr);
        const int on = 1;
        ::setsockopt(accepted, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
        watch(accepted);
      } else if (::recv(socket, request.data(), request.size(), 0) <= 0 || ::send(socket, answer.data(), answer.size(), MSG_NOSIGNAL) < 0) {
        ::close(socket);
      }
    }
  }
}
