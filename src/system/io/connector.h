// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Finds out whether somebody listens at an address: connects, and closes at once. net implements it over TCP.

#pragma once

#include <functional>

#include "system/io/channel.h"

namespace castellan::io {

class Connector {
 public:
  virtual ~Connector() = default;

  // `done` is called once, on any thread and never from inside this: with the numeric address that accepted,
  // BROKER_NOT_AVAILABLE when all refused, any other error when that is not known (no response within `timeout`, a name
  // that is not found).
  virtual void try_to_connect(const Endpoint& to, Duration timeout, std::function<void(Result<Endpoint>)> done) = 0;
};

}  // namespace castellan::io
