// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What older software cannot read after a downgrade of metadata.version, and no metadata record removes.
//
// Pure, but for `list_groups`, which is called only when groups matter.

#pragma once

#include <functional>

#include "client/admin/groups.h"
#include "metadata/image/metadata_version.h"
#include "protocol/wire/messages/api_versions_response.h"

namespace castellan::cli {

using GroupLister = std::function<Result<std::vector<client::admin::GroupListing>>()>;

// `cluster` has the levels before the change. Nothing unless `levels` lowers metadata.version.
std::vector<std::string> downgrade_warnings(const wire::ApiVersionsResponse& cluster,
                                            const image::FeatureLevels& levels, const GroupLister& list_groups);

}  // namespace castellan::cli
