// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/posix/dialer.h"

#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <memory>
#include <system_error>

namespace castellan::io {
namespace {

using AddressList = std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)>;

Result<AddressList> address_list(const std::string& host, uint16_t port, int flags) {
  const addrinfo hints{.ai_flags = flags, .ai_socktype = SOCK_STREAM};
  addrinfo* found = nullptr;
  if (const int error = ::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found); error != 0)
    return unexpected({ErrorCode::NETWORK_EXCEPTION, ::gai_strerror(error)});
  return AddressList(found, ::freeaddrinfo);
}

void set_socket_option(int socket, int level, int option, int value) {
  if (value > 0) ::setsockopt(socket, level, option, &value, sizeof value);
}

}  // namespace

Result<std::vector<std::string>> resolve_host(const std::string& host) {
  TRY(const AddressList list, address_list(host, 0, 0));
  std::vector<std::string> addresses;
  for (const addrinfo* entry = list.get(); entry != nullptr; entry = entry->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    if (::getnameinfo(entry->ai_addr, entry->ai_addrlen, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST) != 0)
      continue;
    if (std::string address(text.data()); !std::ranges::contains(addresses, address))
      addresses.push_back(std::move(address));
  }
  if (addresses.empty()) return fail(ErrorCode::NETWORK_EXCEPTION, "the name has no address");
  return addresses;
}

Dialer::Dialer(std::vector<std::string> addresses, uint16_t port, SocketBufferSizes buffers)
    : port_(port), buffers_(buffers) {
  for (std::string& address : addresses) waiting_.push_back({std::move(address)});
}

Result<std::optional<int>> Dialer::advance(Time now) {
  if (socket_ >= 0) {
    const int status = attempt_status();
    if (status == 0) return std::optional(std::exchange(socket_, -1));
    if (status == EINPROGRESS && now < deadline()) return std::nullopt;
    close_socket();
    if (status == EINPROGRESS) waiting_.push_back({current_.address, 2 * current_.timeout});
    else if (remote_error_ == 0 || status != ECONNREFUSED) remote_error_ = status;
  }
  while (!waiting_.empty()) {
    current_ = std::move(waiting_.front());
    waiting_.pop_front();
    attempt_start_ = now;
    const int status = start_attempt();
    if (status == 0 || status == EINPROGRESS) return std::nullopt;
    close_socket();
    if (local_error_ != ECONNREFUSED) local_error_ = status;
  }
  const int error = remote_error_ != 0 ? remote_error_ : local_error_;
  return unexpected({error == ECONNREFUSED ? ErrorCode::BROKER_NOT_AVAILABLE : ErrorCode::NETWORK_EXCEPTION,
                     std::generic_category().message(error)});
}

int Dialer::start_attempt() {
  const auto list = address_list(current_.address, port_, AI_NUMERICHOST);
  if (!list) return EINVAL;
  const addrinfo& to = **list;
  socket_ = ::socket(to.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (socket_ < 0) return errno;
  set_socket_option(socket_, IPPROTO_TCP, TCP_NODELAY, 1);
  set_socket_option(socket_, SOL_SOCKET, SO_KEEPALIVE, 1);
  set_socket_option(socket_, SOL_SOCKET, SO_SNDBUF, buffers_.send);
  set_socket_option(socket_, SOL_SOCKET, SO_RCVBUF, buffers_.receive);
  return ::connect(socket_, to.ai_addr, to.ai_addrlen) == 0 ? 0 : errno;
}

int Dialer::attempt_status() const {
  pollfd entry{.fd = socket_, .events = POLLOUT};
  if (::poll(&entry, 1, 0) <= 0) return EINPROGRESS;
  int error = 0;
  socklen_t size = sizeof error;
  return ::getsockopt(socket_, SOL_SOCKET, SO_ERROR, &error, &size) == 0 ? error : errno;
}

void Dialer::close_socket() {
  if (socket_ >= 0) ::close(std::exchange(socket_, -1));
}

}  // namespace castellan::io
