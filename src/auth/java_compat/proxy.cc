// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "auth/java_compat/proxy.h"

#include <algorithm>

#include "auth/java_compat/system_properties.h"
#include "common/base/address_text.h"
#include "common/base/parse_number.h"
#include "common/base/trimmed.h"
#include "common/base/words.h"

namespace castellan::java_compat {

bool host_matches(std::string_view pattern, std::string_view host) {
  const bool open_start = words::skip(pattern, "*"), open_end = pattern.ends_with('*');
  if (open_end) pattern.remove_suffix(1);
  if (open_start) return open_end ? host.contains(pattern) : host.ends_with(pattern);
  return open_end ? host.starts_with(pattern) : host == pattern;
}

bool is_reached_directly(std::string_view host) {
  const auto given = system_property("http.nonProxyHosts");
  if (given && given->empty()) return false;  // only then does loopback go through the proxy
  const std::string patterns = words::lower_case(given.value_or("")) + "|localhost|127.*|[::1]|0.0.0.0|[::0]";
  const std::string name = words::lower_case(host.contains(':') ? fmt::format("[{}]", host) : std::string(host));
  return std::ranges::any_of(words::split(patterns, '|'), [&](auto pattern) { return host_matches(pattern, name); });
}

std::string proxy_for(std::string_view scheme, std::string_view host) {
  if (is_reached_directly(host)) return "";
  for (const std::string& prefix : {fmt::format("{}.proxy", scheme), std::string("proxy"), std::string("socksProxy")}) {
    const std::string proxy = system_property(prefix + "Host").value_or("");
    if (proxy.empty()) continue;
    const bool socks = prefix == "socksProxy";
    const uint16_t default_port = socks ? 1080 : scheme == "https" ? 443 : 80;
    const auto port = parse_number<uint16_t>(system_property(prefix + "Port").value_or("")).value_or(default_port);
    return (socks ? "socks5h://" : "http://") + address_text(std::string(trimmed(proxy, "[]")), port);
  }
  return "";
}

}  // namespace castellan::java_compat
