// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The limits of single addresses. A name is resolved in the background, so DNS delays no listener for long.

#include "common/base/trimmed.h"
#include "system/net/listener_core.h"
#include "system/net/reactor_core.h"

namespace castellan::net {
namespace {

constexpr std::chrono::seconds max_lookup_wait{1};
constexpr std::chrono::seconds lookup_retry_interval{30};

std::optional<std::string> numeric_address(const std::string& host) {
  boost::system::error_code error;
  const auto address = boost::asio::ip::make_address(trimmed(host, "[]"), error);
  return error ? std::nullopt : std::optional(canonical_text(address));
}

void call_later(Listener::Core& core, Duration delay, std::function<void(Listener::Core&)> task) {
  const auto timer = std::make_shared<boost::asio::steady_timer>(core.reactor.core().io, delay);
  timer->async_wait([weak = core.weak_from_this(), timer, task = std::move(task)](const auto& /*error*/) {
    if (const auto self = weak.lock()) task(*self);
  });
}

}  // namespace

std::string canonical_text(boost::asio::ip::address address) {
  if (address.is_v6() && address.to_v6().is_v4_mapped())
    address = boost::asio::ip::make_address_v4(boost::asio::ip::v4_mapped, address.to_v6());
  return address.to_string();
}

void Listener::Core::set_limits(ConnectionLimits limits) {
  wanted_limits = std::move(limits);
  std::erase_if(host_addresses, [this](const auto& known) { return !wanted_limits.of_address.contains(known.first); });
  for (const auto& [host, limit] : wanted_limits.of_address) {
    if (!numeric_address(host) && lookups.insert(host).second) resolve(host);
  }
  const auto is_known = [this](const std::string& host) { return host_addresses.contains(host); };
  if (std::ranges::all_of(lookups, is_known)) apply_limits();
  else call_later(*this, max_lookup_wait, &Core::apply_limits);
}

void Listener::Core::resolve(const std::string& host) {
  using Resolver = boost::asio::ip::tcp::resolver;
  if (!wanted_limits.of_address.contains(host)) return void(lookups.erase(host));
  const auto resolver = std::make_shared<Resolver>(reactor.core().io);
  const auto resolved = [weak = weak_from_this(), resolver, host](const boost::system::error_code& error,
                                                                  const Resolver::results_type& found) {
    const auto self = weak.lock();
    if (!self) return;
    std::vector<std::string>& addresses = self->host_addresses[host];
    if (error) {
      self->complain(
          fmt::format("listener {}: {} of max.connections.per.ip.overrides does not resolve: {}. It is "
                      "looked up again in {} s",
                      self->options.name, host, error.message(), lookup_retry_interval.count()));
      call_later(*self, lookup_retry_interval, [host](Core& core) { core.resolve(host); });
    } else {
      addresses.clear();
      for (const auto& entry : found) addresses.push_back(canonical_text(entry.endpoint().address()));
      self->lookups.erase(host);
    }
    const auto is_known = [&](const std::string& other) { return self->host_addresses.contains(other); };
    if (std::ranges::all_of(self->lookups, is_known)) self->apply_limits();
  };
  resolver->async_resolve(host, "0", Resolver::numeric_service, resolved);
}

// An address that is given as a number overrules the same address of a name.
void Listener::Core::apply_limits() {
  ConnectionLimits limits = wanted_limits;
  limits.of_address.clear();
  for (const auto& [host, limit] : wanted_limits.of_address) {
    if (const auto address = numeric_address(host)) limits.of_address[*address] = limit;
    if (!host_addresses.contains(host)) continue;
    for (const std::string& address : host_addresses.at(host)) limits.of_address.try_emplace(address, limit);
  }
  options.limits = std::move(limits);
  has_limits = true;
  retry_timer.cancel();
  accept();
}

}  // namespace castellan::net
