// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/integrity/integrity.h"
#include "log/segment.h"

namespace castellan::log {

void SegmentReading::add(const SegmentScanner& scanner, const record::BatchView& batch) {
  has_gaps |= position > 0 && position == scanner.position() && batch.base_offset() > next_offset;
  position = scanner.end_position();
  next_offset = batch.next_offset();
  digest = extend_digest(digest, batch);
  largest_timestamp = std::max(largest_timestamp, batch.max_timestamp());
}

SegmentScanner VerifyTask::scan(const io::File& file) const {
  return {file,       from.reading.position, size, from.base_offset, from.reading.next_offset,
          end_offset, ScanDepth::checksums};
}

void VerifyTask::run() {
  bad = [&]() -> Result<std::vector<BadBytes>> {
    TRY(const auto file, files.open(path, io::OpenMode::read_only));
    SegmentScanner scanner = scan(*file);
    while (bytes() < max_bytes && reading.position < size) {
      TRY(const auto batch, scanner.next());
      if (batch) reading.add(scanner, *batch);
      else reading.position = size;
    }
    return scanner.bad();
  }();
}

VerifyTask Integrity::make_task(SegmentSet::Iterator at, VerifyCursor& cursor, uint64_t max_bytes) {
  const auto& [base, segment] = *at;
  if (cursor.segment.lock() != segment || cursor.truncations != segments_.truncations())
    cursor = {base, segment, segments_.truncations(), {.next_offset = base}};
  const bool is_scrub = &cursor == &scrub_;
  return {folder_.files(), segment->path(), segment->size(), segments_.end_of(at), max_bytes, is_scrub, cursor};
}

std::optional<VerifyTask> Integrity::begin_verify(uint64_t max_bytes) {
  const auto at = std::ranges::find_if(segments_, [](const auto& one) { return one.second->needs_verification(); });
  return at == segments_.end() ? std::nullopt : std::optional(make_task(at, verification_, max_bytes));
}

std::optional<VerifyTask> Integrity::begin_scrub(uint64_t max_bytes) {
  for (auto at = segments_.lower_bound(scrub_.base_offset); at != segments_.end(); ++at) {
    if (at->second->size() > 0) return make_task(at, scrub_, max_bytes);
  }
  scrub_ = {};
  return std::nullopt;
}

Result<void> Integrity::finish_verify(VerifyTask& task) {
  const auto at = segments_.find(task.from.base_offset);
  const auto segment = task.from.segment.lock();
  if (at == segments_.end() || at->second != segment || task.from.truncations != segments_.truncations()) return {};
  for (BadBytes& bad : task.bad ? std::span(*task.bad) : std::span<BadBytes>()) {
    // What was appended since the task began follows the bad bytes.
    if (!bad.good_follows) bad.resumed_offset = task.end_offset;
    bad.good_follows |= segment->size() > task.size;
    add(at, bad);
  }
  was_compacted_ |= task.reading.has_gaps;
  VerifyCursor& cursor = task.is_scrub ? scrub_ : verification_;
  // After forget_verified the pass begins again.
  if (cursor.segment.lock() != segment || cursor.reading.position != task.from.reading.position) return {};
  cursor.reading = task.reading;
  // A pass must end, also where appends are faster than it is.
  if (!task.bad || task.reading.position >= task.size) {
    cursor = {.base_offset = at->first + 1};
    if (!task.is_scrub) segment->set_needs_verification(false);
  }
  if (!task.bad)
    return fail(task.bad.error().code, "{} cannot be checked for damage: {}", task.path, task.bad.error().message);
  segment->note_verified(task.from.reading.position, task.reading.position);
  if (task.reading.position == segment->size()) compare_with_manifest(at, task.reading);
  return {};
}

VerifyTask Integrity::verify_whole(SegmentSet::Iterator segment) {
  VerifyCursor cursor;
  return make_task(segment, cursor, UINT64_MAX);
}

Result<void> Integrity::verify_now(SegmentSet::Iterator segment) {
  verification_ = {};
  VerifyTask task = make_task(segment, verification_, UINT64_MAX);
  task.run();
  return task.bad ? finish_verify(task) : unexpected(task.bad.error());
}

void Integrity::forget_verified() {
  verification_ = {};
  for (const auto& [base_offset, segment] : segments_) segment->forget_verified();
}

Result<uint64_t> Integrity::sendable_end(SegmentSet::Iterator at, const BatchPlace& place, uint64_t end) {
  Segment& segment = *at->second;
  if (!segment.is_verified(place.position, end)) {
    TRY(const auto file, segment.file());
    SegmentScanner scanner(*file, place.position, segment.size(), at->first,
                           place.position == 0 ? at->first : place.base_offset, segment.limit_offset(),
                           ScanDepth::checksums);
    while (scanner.end_position() < end) TRY_VOID(scanner.next());
    for (const BadBytes& bad : scanner.bad()) add(at, bad);
    segment.note_verified(place.position, scanner.bad().empty() ? scanner.end_position() : scanner.bad()[0].position);
  }
  for (const DamagedRange& range : damaged_) {
    if (range.length > 0 && range.file == segment.path() && range.position + range.length > place.position)
      end = std::clamp(range.position, place.position, end);
  }
  return end;
}

}  // namespace castellan::log
