// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "protocol/wire/node_api_versions.h"

#include <algorithm>

#include "protocol/wire/messages/api_versions_response.h"

namespace castellan::wire {

NodeApiVersions::NodeApiVersions(const ApiVersionsResponse& response) {
  for (const auto& api : response.api_keys) offered_[api.api_key] = {api.min_version, api.max_version};
}

VersionRange NodeApiVersions::intersect(int16_t api_key, VersionRange own) const {
  const auto found = offered_.find(api_key);
  if (found == offered_.end()) return {};
  return {std::max(own.first, found->second.first), std::min(own.last, found->second.last)};
}

std::optional<int16_t> NodeApiVersions::latest_usable_version(int16_t api_key, VersionRange own) const {
  const VersionRange usable = intersect(api_key, own);
  return usable.empty() ? std::nullopt : std::optional(usable.last);
}

}  // namespace castellan::wire
