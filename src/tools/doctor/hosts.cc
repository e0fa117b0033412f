// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/doctor/hosts.h"

#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <memory>

namespace castellan::cli::doctor {
namespace {

using AddressList = std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)>;

Result<AddressList> resolve_host(const std::string& host, uint16_t port) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int error = ::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found); error != 0)
    return fail(ErrorCode::INVALID_CONFIG, "{}", ::gai_strerror(error));
  return AddressList(found, ::freeaddrinfo);
}

int try_bind(const addrinfo& address) {
  const int socket = ::socket(address.ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (socket < 0) return errno;
  const int on = 1;
  ::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  const int error = ::bind(socket, address.ai_addr, address.ai_addrlen) == 0 ? 0 : errno;
  ::close(socket);
  return error;
}

bool is_loopback_address(const addrinfo& address) {
  if (address.ai_family == AF_INET6)
    return IN6_IS_ADDR_LOOPBACK(&reinterpret_cast<const sockaddr_in6*>(address.ai_addr)->sin6_addr);
  return ntohl(reinterpret_cast<const sockaddr_in*>(address.ai_addr)->sin_addr.s_addr) >> 24 == IN_LOOPBACKNET;
}

}  // namespace

Result<HostFacts> look_up_host(const std::string& host) {
  TRY(const AddressList addresses, resolve_host(host, 0));
  HostFacts facts{.is_loopback = true};
  for (const addrinfo* address = addresses.get(); address != nullptr; address = address->ai_next) {
    facts.is_loopback &= is_loopback_address(*address);
    facts.is_local |= try_bind(*address) == 0;
  }
  return facts;
}

int bind_error(const std::string& host, uint16_t port) {
  const auto addresses = resolve_host(host.empty() ? "0.0.0.0" : host, port);
  if (!addresses) return EADDRNOTAVAIL;
  // The node binds an IPv4 address first, and tolerates failures of the others.
  for (const addrinfo* address = addresses->get(); address != nullptr; address = address->ai_next) {
    if (address->ai_family == AF_INET) return try_bind(*address);
  }
  return try_bind(**addresses);
}

}  // namespace castellan::cli::doctor
