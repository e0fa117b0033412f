// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Converts a broker's request for an older controller, and that controller's response for the broker. Pure.

#pragma once

#include "common/base/bytes.h"
#include "common/base/result.h"
#include "protocol/wire/api.h"
#include "protocol/wire/node_api_versions.h"

namespace castellan::node {

struct VersionedBody {
  int16_t version = 0;
  Bytes bytes;
};

// Returns the request in the latest version up to its own that is served. UNSUPPORTED_VERSION if there is none, or if
// that version lacks a field which the request needs.
Result<VersionedBody> convert_request(const wire::ApiInfo& api, VersionedBody request,
                                      const wire::NodeApiVersions& served);

// Fields that the response's own version lacks get their defaults.
Result<Bytes> convert_response(const wire::ApiInfo& api, VersionedBody response, int16_t version);

}  // namespace castellan::node
