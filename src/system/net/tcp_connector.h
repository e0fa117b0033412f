// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Whether somebody listens at an address (system/io/connector.h), over TCP.
//
// Threads: any; callbacks run on the reactor's. To be destroyed when the reactor does not run any more.

#pragma once

#include "system/io/connector.h"
#include "system/net/reactor.h"

namespace castellan::net {

class TcpConnector : public io::Connector {
 public:
  explicit TcpConnector(Reactor& reactor) : reactor_(reactor) {}

  void try_to_connect(const io::Endpoint& to, Duration timeout,
                      std::function<void(Result<io::Endpoint>)> done) override;

 private:
  Reactor& reactor_;
};

}  // namespace castellan::net
