// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The connections of a secured listener that have not shown yet who they are. They have a limited time, and together a
// limited memory: beyond it the one that has held some for longest is closed, so a newcomer always gets its turn.
//
// Internal to net/. Owner: the listener. The reactor's thread.

#pragma once

#include <list>
#include <map>

#include "common/base/time.h"

namespace castellan::net {

class Connection;

class UnauthenticatedConnections {
 public:
  void add(Connection& connection, MonotonicTime deadline);
  void remove(const Connection& connection);
  // It holds so much now. May close others.
  void weigh(Connection& connection, size_t bytes);

  MonotonicTime next_deadline() const;
  void close_late(MonotonicTime now);
  void close_oldest(const std::string& reason);

 private:
  struct Entry {
    Connection* connection;
    MonotonicTime deadline;
    size_t bytes = 0;
    std::list<Connection*>::iterator place;  // in holders_, once it has bytes
  };
  std::map<uint64_t, Entry> all_;  // by their numbers: the oldest first
  std::list<Connection*> holders_;
  size_t bytes_ = 0;
};

}  // namespace castellan::net
