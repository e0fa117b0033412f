// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Whether somebody listens at an address (system/io/connector.h), over TCP.
//
// Threads: any; callbacks run on the reactor's. To be destroyed when the reactor does not run any more.

#pragma once

#include "system/io/connector.h"
#include "system/net/reactor.h"
#include "system/net/resolver.h"

namespace castellan::net {

class TcpConnector : public io::Connector {
 public:
  explicit TcpConnector(Reactor& reactor, Resolver::Lookup lookup = io::resolve_host)
      : reactor_(reactor), resolver_(reactor, std::move(lookup)) {}

  void try_to_connect(const io::Endpoint& to, Duration timeout,
                      std::function<void(Result<io::Endpoint>)> done) override;

 private:
  Reactor& reactor_;
  Resolver resolver_;
};

}  // namespace castellan::net
