// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/stores/environment.h"

#include <cstdlib>

#include "auth/java_compat/system_properties.h"
#include "common/base/trimmed.h"
#include "common/base/upper_case.h"

namespace castellan::stores {

Result<Url> url_in(const Environment& environment, const std::string& name) {
  auto url = parse_url(environment(name));
  if (!url) return fail(ErrorCode::INVALID_CONFIG, "{}: {}", name, url.error().message);
  return url;
}

Result<Url> service_endpoint(const Environment& environment, std::string_view service, std::string_view region) {
  for (const std::string& name : {"AWS_ENDPOINT_URL_" + upper_case(service), std::string("AWS_ENDPOINT_URL")}) {
    if (!environment(name).empty()) return url_in(environment, name);
  }
  return parse_url(
      fmt::format("https://{}.{}.amazonaws.com{}", service, region, region.starts_with("cn-") ? ".cn" : ""));
}

Environment process_environment() {
  return [](const std::string& name) {
    if (name.contains('.')) return java_compat::system_property(name).value_or("");
    const char* value = std::getenv(name.c_str());
    return std::string(trimmed(value ? value : "", " \t\r\n"));
  };
}

}  // namespace castellan::stores
