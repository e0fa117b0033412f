// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/unauthenticated_connections.h"

#include "system/net/connection.h"

namespace castellan::net {

void UnauthenticatedConnections::add(Connection& connection, MonotonicTime deadline) {
  all_[connection.info().number] = {&connection, deadline};
}

void UnauthenticatedConnections::remove(const Connection& connection) {
  const auto entry = all_.extract(connection.info().number);
  if (!entry || entry.mapped().bytes == 0) return;
  bytes_ -= entry.mapped().bytes;
  holders_.erase(entry.mapped().place);
}

void UnauthenticatedConnections::weigh(Connection& connection, size_t bytes) {
  constexpr size_t max_bytes = 64 << 20;  // a thousand TLS handshakes in mid-air
  Entry& entry = all_.at(connection.info().number);
  if (bytes <= entry.bytes) return;
  if (entry.bytes == 0) entry.place = holders_.insert(holders_.end(), &connection);
  bytes_ += bytes - entry.bytes;
  entry.bytes = bytes;
  while (bytes_ > max_bytes && holders_.size() > 1) {
    Connection* oldest = *std::next(holders_.begin(), holders_.front() == &connection ? 1 : 0);
    oldest->close("too many have begun to authenticate and not finished");
  }
}

MonotonicTime UnauthenticatedConnections::next_deadline() const {
  return all_.empty() ? MonotonicTime::never() : all_.begin()->second.deadline;
}

void UnauthenticatedConnections::close_late(MonotonicTime now) {
  while (next_deadline() <= now) close_oldest("it has not authenticated within socket.connection.setup.timeout.max.ms");
}

void UnauthenticatedConnections::close_oldest(const std::string& reason) {
  if (!all_.empty()) all_.begin()->second.connection->close(reason);
}

}  // namespace castellan::net
