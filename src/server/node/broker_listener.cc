// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/broker_listener.h"

#include "server/node/net_request.h"

namespace castellan::node {

void BrokerListener::on_request(net::Request request) {
  if (!security::is_client_principal(request.info().principal))
    return request.close("its principal is empty or too long");
  stalled_.on_request(request);
  broker_.handle(std::make_shared<NetRequest>(std::move(request)));
}

}  // namespace castellan::node
