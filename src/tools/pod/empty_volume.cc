// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/pod/empty_volume.h"

#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cstring>

#include "auth/http/send.h"
#include "common/base/address_text.h"

namespace castellan::cli::pod {
namespace {

// It has the name, because a cached address can belong to another pod by now.
std::string empty_volume_text(const std::string& host) {
  return fmt::format("not ready: {} has an empty volume\n", host);
}

Result<int> listen_at(const std::string& host, uint16_t port) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int error = ::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found); error != 0)
    return fail(ErrorCode::INVALID_CONFIG, "cannot resolve {}: {}", host, ::gai_strerror(error));
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner(found, ::freeaddrinfo);
  const int socket = ::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int on = 1;
  const int off = 0;
  ::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (found->ai_family == AF_INET6) ::setsockopt(socket, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
  if (::bind(socket, found->ai_addr, found->ai_addrlen) == 0 && ::listen(socket, 16) == 0) return socket;
  const std::string reason = std::strerror(errno);
  ::close(socket);
  return fail(ErrorCode::NETWORK_EXCEPTION, "cannot listen on {}: {}", address_text(host, port), reason);
}

}  // namespace

Result<std::unique_ptr<EmptyVolumeResponder>> EmptyVolumeResponder::open(const config::HostPort& address,
                                                                         const std::string& own_host) {
  auto listening = listen_at(address.host.empty() ? "::" : address.host, address.port);
  if (!listening && address.host.empty()) listening = listen_at("0.0.0.0", address.port);
  TRY(const int socket, std::move(listening));
  const std::string body = empty_volume_text(own_host);
  return std::make_unique<EmptyVolumeResponder>(
      socket, fmt::format("HTTP/1.0 503 Service Unavailable\r\nContent-Length: {}\r\n\r\n{}", body.size(), body));
}

EmptyVolumeResponder::EmptyVolumeResponder(int socket, std::string response)
    : socket_(socket), response_(std::move(response)), thread_([this] { serve(); }) {}

EmptyVolumeResponder::~EmptyVolumeResponder() {
  ::shutdown(socket_, SHUT_RDWR);  // accept() then fails with EINVAL
  thread_.join();
  ::close(socket_);
}

void EmptyVolumeResponder::serve() const {
  for (;;) {
    const int connection = ::accept4(socket_, nullptr, nullptr, SOCK_CLOEXEC);
    if (connection < 0 && (errno == EINTR || errno == ECONNABORTED)) continue;
    if (connection < 0) return;
    const timeval timeout{.tv_sec = 1, .tv_usec = 0};
    ::setsockopt(connection, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    std::array<char, 4096> request{};
    if (::recv(connection, request.data(), request.size(), 0) > 0)
      ::send(connection, response_.data(), response_.size(), MSG_NOSIGNAL);
    ::close(connection);
  }
}

bool has_empty_volume(const config::HostPort& pod) {
  const auto response = http::send({.url = fmt::format("http://{}/live", address_text(pod.host, pod.port)),
                                    .host = pod.host,
                                    .connect_timeout = std::chrono::seconds(2),
                                    .timeout = std::chrono::seconds(4)});
  return response && as_text(response->body) == empty_volume_text(pod.host);
}

}  // namespace castellan::cli::pod
