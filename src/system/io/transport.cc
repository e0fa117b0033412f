// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/transport.h"

#include <fmt/format.h>
#include <sys/sendfile.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>

namespace castellan::io {

namespace {

template <class Call>
ssize_t uninterrupted(const Call& call) {
  ssize_t result = -1;
  do result = call();
  while (result < 0 && errno == EINTR);
  return result;
}

}  // namespace

Transport::Step PlainTransport::read(std::span<uint8_t> room) {
  const ssize_t got = uninterrupted([&] { return ::recv(socket_, room.data(), room.size(), MSG_DONTWAIT); });
  if (got > 0) return {Outcome::moved, static_cast<size_t>(got)};
  return {got < 0 && errno == EAGAIN ? Outcome::wants_read : Outcome::ended};
}

Transport::Step PlainTransport::write(std::span<const iovec> pieces, bool more) {
  msghdr message{};
  message.msg_iov = const_cast<iovec*>(pieces.data());
  message.msg_iovlen = pieces.size();
  const ssize_t sent =
      uninterrupted([&] { return ::sendmsg(socket_, &message, MSG_NOSIGNAL | (more ? MSG_MORE : 0)); });
  if (sent >= 0) return {Outcome::moved, static_cast<size_t>(sent)};
  return {errno == EAGAIN ? Outcome::wants_write : Outcome::ended};
}

Transport::Step PlainTransport::send_file(int file, uint64_t position, size_t length) {
  auto from = static_cast<off_t>(position);
  const ssize_t sent = uninterrupted([&] { return ::sendfile(socket_, file, &from, length); });
  if (sent > 0) return {Outcome::moved, static_cast<size_t>(sent)};
  if (sent == 0) {
    error_ = fmt::format("a file ends before position {}", position);
    return {Outcome::failed};
  }
  if (errno == EAGAIN) return {Outcome::wants_write};
  if (errno == EPIPE || errno == ECONNRESET || errno == ENOTCONN || errno == ETIMEDOUT) return {Outcome::ended};
  error_ = fmt::format("sendfile of {} bytes at {}: {}", length, position, std::strerror(errno));
  return {Outcome::failed};
}

}  // namespace castellan::io
