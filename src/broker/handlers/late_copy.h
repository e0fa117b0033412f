// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Ends a transactional request that may be a late copy (coordinator/transaction/connection_order.h). Reactor 0.

#pragma once

#include "broker/broker.h"
#include "coordinator/service/transactions.h"

namespace castellan::broker {

using RequestKind = transaction::ConnectionOrder::Kind;

// Returns whether it has closed the request's connection. The client must have its right to `id` already.
inline bool close_if_late(Broker& broker, Request& request, RequestKind kind, std::string_view id,
                          transaction::Producer producer) {
  // A copy has the principal and the client id of its repetition. Its address may differ behind a proxy.
  const std::string client = fmt::format("{} {} {}", request.principal(), request.start().client_id, id);
  if (!broker.transactions().connection_order().is_late(kind, client, producer, request.connection())) return false;
  request.close("its transactional producer has used a newer connection since, so this request may be a late copy");
  return true;
}

}  // namespace castellan::broker
