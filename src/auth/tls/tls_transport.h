// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// TLS on a socket that does not block, as an io::Transport. An idle one holds no buffers.

#pragma once

#include "auth/tls/context.h"
#include "system/io/transport.h"

namespace castellan::tls {

std::unique_ptr<io::Transport> accepting_transport(ContextPtr context, int socket);
// `host`: a name or a numeric address, which the server's certificate must have. Empty: any.
std::unique_ptr<io::Transport> connecting_transport(ContextPtr context, int socket, std::string host);

// Whether the two would accept each other, host names aside. The error says why not.
Result<void> try_handshake(const ContextPtr& client, const ContextPtr& server);

}  // namespace castellan::tls
