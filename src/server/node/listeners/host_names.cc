// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/listeners/host_names.h"

#include <netdb.h>
#include <unistd.h>

#include <algorithm>
#include <memory>

namespace castellan::node {
namespace {

using Addresses = std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)>;

Addresses resolve(const std::string& host, int flags) {
  addrinfo hints{};
  hints.ai_flags = flags;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0) found = nullptr;
  return {found, &::freeaddrinfo};
}

}  // namespace

std::vector<std::string> addresses_to_bind(const std::string& host) {
  if (host.empty()) return {host};
  std::vector<std::string> ipv4, ipv6;
  const Addresses found = resolve(host, AI_PASSIVE);
  for (const addrinfo* one = found.get(); one != nullptr; one = one->ai_next) {
    char text[NI_MAXHOST];
    if (::getnameinfo(one->ai_addr, one->ai_addrlen, text, sizeof text, nullptr, 0, NI_NUMERICHOST) != 0) continue;
    auto& family = one->ai_family == AF_INET ? ipv4 : ipv6;
    if (std::find(family.begin(), family.end(), text) == family.end()) family.emplace_back(text);
  }
  ipv4.insert(ipv4.end(), ipv6.begin(), ipv6.end());
  return ipv4.empty() ? std::vector{host} : ipv4;
}

std::string unresolved_host_name() {
  char name[256] = {};
  return ::gethostname(name, sizeof name - 1) == 0 ? name : "localhost";
}

std::string own_host_name() {
  const std::string name = unresolved_host_name();
  const Addresses found = resolve(name, AI_CANONNAME);
  const std::string full = found && found->ai_canonname != nullptr ? found->ai_canonname : "";
  return full.empty() || full.starts_with("localhost") ? name : full;  // that is every machine's
}

}  // namespace castellan::node
