// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/reported_log.h"

#include <ranges>

#include "common/base/planted_fault.h"

namespace castellan::controller {

std::optional<int32_t> ReportedLog::epoch_at(int64_t offset) const {
  if (offset >= end.last_epoch_start) return end.last_epoch;
  for (const wire::EpochStart& start : std::views::reverse(history.earlier_epochs)) {
    if (offset >= start.offset) return start.epoch;
  }
  return std::nullopt;
}

Coverage ReportedLog::coverage_of(const LogPrefix& other) const {
  using enum Coverage;
  if (end.last_epoch < 0 || other.last_epoch < 0 || end.last_epoch == other.last_epoch)
    return end.offset >= other.end ? covers : is_behind;
  if (end.last_epoch < other.last_epoch) return is_behind;
  // Records that differ from committed ones cannot be committed.
  if (history.high_watermark >= other.end || committed().last_epoch > other.last_epoch) return covers;
  if (end.last_epoch_start < other.end) return contradicts;
  if (planted(Fault::only_last_epoch_compared)) return covers;
  const std::optional<int32_t> epoch = epoch_at(other.end - 1);
  if (!epoch) return unknown;
  return *epoch == other.last_epoch ? covers : contradicts;
}

}  // namespace castellan::controller
