// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The proxy for a request to the object store. Any thread.
//
// The JDK's rule comes first (auth/java_compat/proxy.h). The rule of the AWS SDK for Java follows, which the plug-in
// uses: http.proxyHost, or else the variable http_proxy, also for an https endpoint.

#pragma once

#include "remote/stores/http/url.h"

namespace castellan::stores {

// A URL for libcurl, which may contain a password. It is empty for a direct connection.
// KAFKA_STORAGE_ERROR names an invalid setting without its value.
Result<std::string> store_proxy(const Url& target);

}  // namespace castellan::stores
