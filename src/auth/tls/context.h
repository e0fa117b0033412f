// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// One listener's or one client's TLS: its keys, whom it trusts, versions and cipher suites, as its ssl.* settings and
// their files were at one moment. A node uses a listener's context both ways: it accepts with it, and connects with it
// to that listener of other nodes.
//
//   TRY(auto context, Context::load(settings, {.accepts = true}));
//   auto transport = accepting_transport(context, socket);            // auth/tls/tls_transport.h
//
// Immutable; any number of threads. Connections keep theirs alive. No session is resumed: each connection shows its
// certificate to the truststore of that moment.

#pragma once

#include "auth/tls/names.h"
#include "auth/tls/store.h"
#include "common/config/security_settings.h"

namespace castellan::tls {

struct Use {
  bool accepts = false;
  bool connects = false;
  bool under_sasl = false;  // SASL says who the client is; only the listener's own ssl.client.auth counts (KIP-684)
};

struct Context {
  // Reads files, and hashes their passwords: some milliseconds. INVALID_CONFIG names the key and the file.
  static Result<std::shared_ptr<const Context>> load(const config::SecuritySettings& settings, Use use);
  // Gives another library's client context the same trust, keys, versions and cipher suites. This one must outlive it.
  bool configure_client(SSL_CTX* other) const;

  std::shared_ptr<SSL_CTX> native;
  std::vector<KeyEntry> keys;
  std::vector<Certificate> trusted;  // none: the authorities of this machine
  enum class ClientAuth : uint8_t { none, requested, required } client_auth = ClientAuth::none;
  bool checks_host = true;
  std::optional<PrincipalRules> rules;  // none: a client's certificate does not name its principal
};

using ContextPtr = std::shared_ptr<const Context>;

}  // namespace castellan::tls
