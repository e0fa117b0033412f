// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/listener_group.h"

#include <algorithm>

#include "system/net/connection.h"

namespace castellan::net {

Duration ConnectionCredit::wait(int64_t per_second, MonotonicTime now) {
  using Seconds = std::chrono::duration<double>;
  if (per_second >= INT32_MAX) return Duration::zero();
  if (per_second <= 0) return std::chrono::hours(1);
  const auto rate = static_cast<double>(per_second);
  credit_ = std::min(rate, credit_ + rate * Seconds(now - std::exchange(filled_, now)).count());
  return credit_ >= 1 ? Duration::zero() : std::chrono::ceil<Duration>(Seconds((1 - credit_) / rate));
}

size_t ListenerGroup::connections(std::string_view name) const {
  size_t count = 0;
  for (const auto* listener : listeners_) {
    if (name.empty() || listener->options.name == name) count += listener->connections.size();
  }
  return count;
}

bool ListenerGroup::has_room_at(const Listener::Core& listener) const {
  const auto& options = listener.options;
  return connections(options.name) < options.limits.all &&
         (options.privileged || connections() < options.limits.of_group);
}

void ListenerGroup::make_way_for(const Listener::Core& listener) {
  if (connections() <= listener.options.limits.of_group) return;
  std::shared_ptr<Connection> oldest;
  for (const auto* other : listeners_) {
    if (other->options.privileged || other->connections.empty()) continue;
    // One on another reactor is busy, and its place in the list says nothing.
    const auto local = std::ranges::find_if(other->connections, &Connection::is_on_listener_reactor);
    const auto& first = local == other->connections.end() ? other->connections.front() : *local;
    if (!oldest || first->listed_at_ < oldest->listed_at_) oldest = first;
  }
  if (!oldest) return;
  oldest->listener_->close(*oldest,
                           fmt::format("max.connections is {}, and the inter-broker listener {} needs its place",
                                       listener.options.limits.of_group, listener.options.name));
}

void ListenerGroup::accept_waiting() {
  if (listeners_.empty()) return;
  // Each is the first in its turn.
  std::ranges::rotate(listeners_, listeners_.begin() + 1);
  for (auto* listener : std::vector(listeners_)) listener->accept();
}

bool ListenerGroup::reserve(Connection& connection, size_t bytes) {
  const std::lock_guard lock(memory_mutex_);
  if (!has_memory()) {
    waiting_.emplace_back(&connection, bytes);
    return false;
  }
  reserved_ += bytes;
  return true;
}

void ListenerGroup::release(size_t bytes) {
  const std::lock_guard lock(memory_mutex_);
  reserved_ -= bytes;
  while (!waiting_.empty() && has_memory()) {
    const auto [connection, wanted] = waiting_.front();
    waiting_.pop_front();
    reserved_ += wanted;
    connection->on_memory(wanted);
  }
}

void ListenerGroup::stop_waiting(const Connection& connection) {
  const std::lock_guard lock(memory_mutex_);
  std::erase_if(waiting_, [&](const auto& each) { return each.first == &connection; });
}

}  // namespace castellan::net
