// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/stores/environment.h"

#include <algorithm>
#include <cstdlib>

#include "auth/java_compat/system_properties.h"
#include "common/base/trimmed.h"
#include "common/base/upper_case.h"
#include "common/base/words.h"

namespace castellan::stores {
namespace {

struct AwsPartition {
  std::string_view region_prefix, domain, dual_stack_domain;
};

// The last row matches every region.
constexpr AwsPartition aws_partitions[] = {{"cn-", "amazonaws.com.cn", "api.amazonwebservices.com.cn"},
                                           {"eusc-", "amazonaws.eu", "api.amazonwebservices.eu"},
                                           {"us-iso-", "c2s.ic.gov", "api.aws.ic.gov"},
                                           {"us-isob-", "sc2s.sgov.gov", "api.aws.scloud"},
                                           {"eu-isoe-", "cloud.adc-e.uk", "api.cloud-aws.adc-e.uk"},
                                           {"us-isof-", "csp.hci.ic.gov", "api.aws.hci.ic.gov"},
                                           {"", "amazonaws.com", "api.aws"}};

// The system property takes precedence over the variable.
bool is_switched_on(const Environment& environment, const std::string& property, const std::string& variable) {
  return words::lower_case(environment(environment(property).empty() ? variable : property)) == "true";
}

std::string amazon_host(const Environment& environment, std::string_view service, std::string_view region) {
  const AwsPartition& partition = *std::ranges::find_if(
      aws_partitions, [&](const AwsPartition& one) { return region.starts_with(one.region_prefix); });
  const bool is_dual_stack = is_switched_on(environment, "aws.useDualstackEndpoint", "AWS_USE_DUALSTACK_ENDPOINT");
  std::string_view fips = is_switched_on(environment, "aws.useFipsEndpoint", "AWS_USE_FIPS_ENDPOINT") ? "-fips" : "";
  if (service == "s3")
    return fmt::format("s3{}{}.{}.{}", fips, is_dual_stack ? ".dualstack" : "", region, partition.domain);
  // The ordinary STS endpoint of GovCloud is its FIPS endpoint.
  if (region.starts_with("us-gov-") && !is_dual_stack) fips = "";
  return fmt::format("{}{}.{}.{}", service, fips, region,
                     is_dual_stack ? partition.dual_stack_domain : partition.domain);
}

}  // namespace

Result<Url> url_in(const Environment& environment, const std::string& name) {
  auto url = parse_url(environment(name));
  if (!url) return fail(ErrorCode::INVALID_CONFIG, "{}: {}", name, url.error().message);
  return url;
}

Result<Url> service_endpoint(const Environment& environment, std::string_view service, std::string_view region) {
  for (const std::string& name : {"AWS_ENDPOINT_URL_" + upper_case(service), std::string("AWS_ENDPOINT_URL")}) {
    if (!environment(name).empty()) return url_in(environment, name);
  }
  return parse_url("https://" + amazon_host(environment, service, region));
}

Environment process_environment() {
  return [](const std::string& name) {
    if (name.contains('.')) return java_compat::system_property(name).value_or("");
    const char* value = std::getenv(name.c_str());
    return std::string(trimmed(value ? value : "", " \t\r\n"));
  };
}

}  // namespace castellan::stores
