// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/repair_progress.h"

#include <algorithm>

namespace castellan::store {

const log::DamagedRange* RepairProgress::repairable_from(NodeId source,
                                                         std::span<const log::DamagedRange> damage) const {
  const auto tried = repair_tried.find(source);
  const auto found = std::ranges::find_if(damage, [&](const log::DamagedRange& range) {
    return tried == repair_tried.end() || range.end_offset > tried->second.below;
  });
  return found == damage.end() ? nullptr : &*found;
}

}  // namespace castellan::store
