// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The check of batches before a reader gets them.

#include "log/integrity/integrity.h"

namespace castellan::log {

Result<Integrity::Sendable> Integrity::find_sendable(SegmentSet::Iterator at, const BatchPlace& place, uint64_t end,
                                                     const LeaderEpochCache& epochs, std::optional<WallTime> now) {
  Sendable sendable{.end = end};
  if (!now || !at->second->verified().cover(place.position, end, *now)) {
    TRY(sendable, check_batches(at, place, end, epochs, now));
  }
  for (const DamagedRange& range : damaged_) {
    if (range.length > 0 && range.file == at->second->path() && range.position + range.length > place.position)
      sendable.end = std::clamp(range.position, place.position, sendable.end);
  }
  return sendable;
}

// No checksum covers a batch's offset and epoch. A wrong offset overlaps a neighbour or the end of the log.
Result<Integrity::Sendable> Integrity::check_batches(SegmentSet::Iterator at, const BatchPlace& place, uint64_t end,
                                                     const LeaderEpochCache& epochs, std::optional<WallTime> now) {
  Segment& segment = *at->second;
  TRY(const auto file, segment.file());
  SegmentScanner scanner(*file, place.position, segment.size(), at->first,
                         place.position == 0 ? at->first : place.base_offset, segments_.end_of(at),
                         ScanDepth::checksums);
  scanner.expect(end - place.position);
  Sendable sendable{.end = end};
  uint64_t verified_end = place.position;
  while (scanner.end_position() < end) {
    TRY(const auto batch, scanner.next());
    if (!batch || !scanner.bad().empty()) break;
    const bool has_epoch = folder_.is_partition() && batch->magic() == record::current_magic &&
                           batch->leader_epoch() != record::no_leader_epoch;
    if (const auto epoch = has_epoch ? epochs.epoch_for_offset(batch->last_offset()) : std::nullopt;
        epoch && *epoch != batch->leader_epoch()) {
      if (verified_end == place.position) sendable = {std::min(end, scanner.end_position()), epoch};
      else sendable.end = verified_end;
      break;
    }
    verified_end = scanner.end_position();
  }
  if (!scanner.bad().empty() && folder_.is_partition()) TRY_VOID(segment.check_size());
  for (const BadBytes& bad : scanner.bad()) add(at, bad);
  if (now) segment.verified().add(place.position, verified_end, *now);
  return sendable;
}

}  // namespace castellan::log
