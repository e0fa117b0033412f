// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the broker's listener serves: which versions of which API, what ApiVersions says of it, and who handles it. An API
// that is not here is left out of ApiVersions, and a request for it closes the connection.

#pragma once

#include <span>

#include "broker/request.h"
#include "metadata/authorizer/acl.h"
#include "protocol/wire/api.h"

namespace castellan::config {
struct ServerConfig;
}

namespace castellan::broker {

class Broker;

// The right that a request needs. It has no default, so that no row can leave it out.
struct Needs {
  enum class Of : uint8_t {
    nothing,           // everybody who is let in may ask
    controller,        // the active controller decides, by the client's principal
    handler,           // the handler asks Broker::rights, for each resource, or because the refusal has a shape of its own
    cluster,           // These three are checked before the handler is called, which may ask for more.
    group,             // the request's GroupId
    transactional_id,  // its TransactionalId
  };
  constexpr Needs(Of of, security::AclOperation operation = security::AclOperation::UNKNOWN) : of(of), operation(operation) {}
  Of of;
  security::AclOperation operation;
};

struct Api {
  wire::ApiKey key;
  wire::VersionRange served;
  int16_t advertised_first;  // ApiVersions' lowest version; below served.first for Produce only (KAFKA-18659)
  Needs needs;
  void (*handle)(Broker& broker, RequestPtr request);
};

// Ordered by key.
std::span<const Api> apis();
const Api* find_api(int16_t key);
// `served`, and what the settings add to it.
wire::VersionRange served_versions(const Api& api, const config::ServerConfig& server);

}  // namespace castellan::broker
