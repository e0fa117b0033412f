// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What one metadata record changes. Pure.

#pragma once

#include "metadata/history/change.h"
#include "metadata/image/image.h"
#include "metadata/image/metadata_record.h"

namespace castellan::history {

// Adds the record's changes without their offset, time, author and reason. `before` is the image without the record.
// A new partition extends the last change of its topic in `changes`, from `first` on.
void add_record_changes(const image::Image& before, const image::MetadataRecord& record, const Filter& filter,
                        size_t first, std::vector<Change>& changes);

}  // namespace castellan::history
