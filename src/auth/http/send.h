// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Sends one HTTP request on a connection of its own, such as to an identity provider or to the Kubernetes API. Java's
// system properties choose the proxy.
//
// It blocks. Any thread. transfer.h describes the errors.

#pragma once

#include "auth/http/message.h"
#include "auth/tls/context.h"

namespace castellan::http {

// `context` is set exactly for https.
Result<Response> send(Request request, const tls::ContextPtr& context = nullptr);

}  // namespace castellan::http
