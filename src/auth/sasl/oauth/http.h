// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// One HTTP request to an identity provider or to the Kubernetes API, by libcurl. Redirects are not followed.
//
// Blocks. Any thread.

#pragma once

#include <chrono>

#include "auth/tls/context.h"

namespace castellan::sasl {

struct HttpRequest {
  std::string url;
  std::string host;           // the host of the URL
  std::string form;           // empty: GET
  std::string authorization;  // the header's value; empty: none
  tls::ContextPtr tls;        // for https
  std::chrono::milliseconds connect_timeout{}, read_timeout{};
  std::string method = {};        // empty: GET, or POST with a form
  std::string content_type = {};  // the type of `form`; empty: URL-encoded
};

struct HttpResponse {
  long status = 0;
  std::string body;
};

// NETWORK_EXCEPTION when another attempt may help, otherwise INVALID_CONFIG. Messages do not have the URL.
Result<HttpResponse> send_http(const HttpRequest& request);

}  // namespace castellan::sasl
