// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What server.properties says about TLS and logins at the HTTP port (doc/operations/web-page.md#access). Pure.

#pragma once

#include "common/config/server_config.h"

namespace castellan::node {

// The port's SSL settings have the prefix listener.name.http. Kafka listeners have upper-case names, so none has this.
inline constexpr std::string_view http_listener_name = "http";

bool serves_https(const config::ServerConfig& config);

// With `totals`, another machine needs a login for the names of topics, groups and users.
enum class MetricsAccess : uint8_t { open, totals, login };

MetricsAccess metrics_access(const config::ServerConfig& config);

enum class PageAccess : uint8_t { off, open, login };

// Returns who may see the web page. Unless a setting says otherwise, a secured cluster requires a login. If it has no
// listener with passwords, its page is off.
PageAccess page_access(const config::ServerConfig& config);

// Returns whether the node has an authorizer, or authenticates the clients of all its listeners. A broker's
// controller listeners do not count.
bool is_secured(const config::ServerConfig& config);

}  // namespace castellan::node
