// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The transport on libcurl's multi interface. Its thread, `remote`, starts with the first task, and loads libcurl with
// the first request. Connections are kept for later requests.

#pragma once

#include "auth/tls/context.h"
#include "remote/stores/http/transport.h"

namespace castellan::stores {

// `trust` checks the servers of https.
std::unique_ptr<Transport> make_curl_transport(tls::ContextPtr trust);

}  // namespace castellan::stores
