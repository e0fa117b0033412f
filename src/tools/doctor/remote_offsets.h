// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Finds the offsets of tiered partitions that are in neither tier. Blocks. Any one thread.
//
// Brokers offload and delete segments meanwhile. So read the local starts first, then the catalog, and then check.

#pragma once

#include "client/admin/offsets.h"
#include "metadata/image/image.h"
#include "remote/catalog/remote_segment.h"
#include "tools/doctor/report.h"

namespace castellan::cli::doctor {

// Returns the first local offset of each tiered partition in `image`. Omits those that have an error or start at 0.
client::admin::Offsets read_local_starts(client::admin::Admin& admin, const image::Image& image);

void check_remote_offsets(client::admin::Admin& admin, const image::Image& image,
                          const client::admin::Offsets& local_starts, const std::vector<catalog::SegmentPtr>& segments,
                          Report& report);

}  // namespace castellan::cli::doctor
