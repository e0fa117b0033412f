// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The environment variables that the AWS SDKs read. Tests pass their own.

#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "remote/stores/http/url.h"

namespace castellan::stores {

// It returns an empty text for a variable that is not set. A name with a dot is a Java system property.
using Environment = std::function<std::string(const std::string& name)>;

// The endpoint of "s3" or "sts": AWS_ENDPOINT_URL_SERVICE, else AWS_ENDPOINT_URL, else Amazon's for that region.
Result<Url> service_endpoint(const Environment& environment, std::string_view service, std::string_view region);

// The URL in a variable. INVALID_CONFIG names the variable.
Result<Url> url_in(const Environment& environment, const std::string& name);

Environment process_environment();

}  // namespace castellan::stores
