// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Damage in a compacted segment reaches over the gaps around its batches, where the other replica may still have
// deleted records. A repair therefore prefers exactly those batches that the damaged bytes were.

#include "log/repair.h"
#include "log/segment.h"

namespace castellan::log {

namespace {

using Batches = std::vector<record::BatchView>;

Batches intact_batches_before(BytesView batches, int64_t end_offset) {
  Batches intact;
  record::BatchScanner scanner(batches);
  for (auto batch = scanner.next(); batch && *batch; batch = scanner.next()) {
    if ((*batch)->next_offset() <= end_offset && (*batch)->crc_valid()) intact.push_back(**batch);
  }
  return intact;
}

Result<Bytes> header_at(const io::File& file, uint64_t position) {
  Bytes header(record::batch_header_size);
  TRY_VOID(file.read_at(position, header));
  return header;
}

Batches original_of_one(const Batches& candidates, const record::BatchView& damaged, uint64_t size) {
  Batches same_checksum, same_offset;
  for (const record::BatchView& one : candidates) {
    if (one.size() != size) continue;
    if (one.crc() == damaged.crc()) same_checksum.push_back(one);
    if (one.base_offset() == damaged.base_offset()) same_offset = {one};
  }
  // Either field may be the damaged one, and batches with equal records have equal checksums.
  return same_checksum.size() == 1 ? same_checksum : same_offset;
}

// Two batches whose offsets overlap. Only a base offset is damaged, so their checksums identify them.
Batches originals_of_two(Batches candidates, const record::BatchView& first, const record::BatchView& second) {
  std::erase_if(candidates, [&](const auto& one) { return one.crc() != first.crc() && one.crc() != second.crc(); });
  const bool are_both =
      candidates.size() == 2 && candidates[0].crc() == first.crc() && candidates[1].crc() == second.crc();
  return are_both ? candidates : Batches{};
}

}  // namespace

Result<Batches> RepairTask::find_originals(BytesView batches) const {
  const DamagedRange& range = ranges_[range_];
  if (!may_have_gaps_ || took_any_ || skipped_ > 0) return Batches{};
  TRY(const Bytes first_header, header_at(*source_, range.position));
  const record::BatchView first(first_header);
  if (range.reason == overlap_reason && first.size() < range.length) {
    TRY(const Bytes second_header, header_at(*source_, range.position + first.size()));
    const record::BatchView second(second_header);
    if (first.size() + second.size() == range.length)
      return originals_of_two(intact_batches_before(batches, range.end_offset), first, second);
  }
  if (may_have_lost_bytes(range)) return Batches{};
  return original_of_one(intact_batches_before(batches, range.end_offset), first, range.length);
}

}  // namespace castellan::log
