// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Finds uploads that a partition's folder has and its catalog lacks, by their keys alone. Pure.

#pragma once

#include "remote/catalog/catalog.h"
#include "system/io/object_store.h"

namespace castellan::tier {

// The highest start offset among the listed manifests whose segments the catalog does not know.
std::optional<int64_t> last_unknown_upload(std::span<const io::ObjectInfo> listing,
                                           const catalog::PartitionCatalog& known);

}  // namespace castellan::tier
