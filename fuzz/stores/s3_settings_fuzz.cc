// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A properties file as the settings of the S3 store, and as the environment. No error quotes the secret key, and the
// settings that are accepted give a valid URL.

#include "common/base/bytes.h"
#include "common/base/check.h"
#include "common/config/properties.h"
#include "remote/stores/s3/settings.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace castellan;
  using namespace castellan::stores;
  const auto given = config::parse_properties(as_text({data, size}), "input");
  if (!given) return 0;
  std::map<std::string, std::string> values(given->begin(), given->end());
  const std::string secret = "the secret " + std::to_string(std::hash<std::string_view>()(as_text({data, size})));
  if (values.contains("aws.secret.access.key")) values["aws.secret.access.key"] = secret;
  Properties properties(values, "");
  const auto variable = [&](const std::string& name) { return values.contains(name) ? values.at(name) : ""; };
  const auto settings = parse_s3_settings(properties, variable);
  if (settings) CHECK(parse_url(settings->bucket_url.text()));
  else CHECK(!settings.error().message.contains(secret));
  return 0;
}
