// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The effects of a downgrade that the controller cannot see: the running groups that it stops, and what older software
// cannot read afterwards.
//
// Pure, but for `list_groups`, which is called only when groups matter.

#pragma once

#include <functional>

#include "client/admin/groups.h"
#include "metadata/image/metadata_version.h"
#include "protocol/wire/messages/api_versions_response.h"

namespace castellan::cli {

using GroupLister = std::function<Result<std::vector<client::admin::GroupListing>>()>;

// `cluster` has the levels before the change. Call it before the change, which empties the groups.
std::vector<std::string> downgrade_warnings(const wire::ApiVersionsResponse& cluster,
                                            const image::FeatureLevels& levels, const GroupLister& list_groups);

}  // namespace castellan::cli
