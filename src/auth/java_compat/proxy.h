// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The proxy that a JVM would use for a URL, by the system properties http.proxyHost, https.proxyHost, socksProxyHost,
// their ports, and http.nonProxyHosts. Any thread.

#pragma once

#include <string>
#include <string_view>

namespace castellan::java_compat {

// "http://host:port" or "socks5h://host:port"; empty for a direct connection. `scheme` is "http" or "https".
std::string proxy_for(std::string_view scheme, std::string_view host);

// True for loopback and for the hosts of http.nonProxyHosts.
bool is_reached_directly(std::string_view host);

// A pattern may begin or end with a star.
bool host_matches(std::string_view pattern, std::string_view host);

}  // namespace castellan::java_compat
