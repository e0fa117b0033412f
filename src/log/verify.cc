// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/verify.h"

#include "log/integrity/integrity.h"
#include "log/segment.h"

namespace castellan::log {

void SegmentReading::add(const record::BatchView& batch) {
  next_offset = batch.next_offset();
  digest = extend_digest(digest, batch);
  largest_timestamp = std::max(largest_timestamp, batch.max_timestamp());
}

void VerifyTask::run() {
  const auto read = [&]() -> Result<void> {
    TRY(const auto file, files_->open(path_, io::OpenMode::read_only));
    SegmentScanner scanner(*file, begin_, size_, base_offset_, reading_.next_offset, end_offset_, ScanDepth::checksums);
    while (bytes() < most_ && reading_.position < size_) {
      TRY(const auto batch, scanner.next());
      const bool follows_damage = scanner.bad().size() > bad_.size();
      bad_.insert(bad_.end(), scanner.bad().begin() + std::ssize(bad_), scanner.bad().end());
      reading_.position = scanner.end_position();
      if (!batch) break;
      has_gaps_ |= !follows_damage && scanner.position() > 0 && batch->base_offset() > reading_.next_offset;
      reading_.add(*batch);
    }
    return {};
  }();
  if (!read) unreadable_ = read.error();
}

VerifyTask Integrity::make_task(SegmentSet::Iterator segment, Cursor& cursor, uint64_t max_bytes) {
  if (cursor.segment.lock() != segment->second || cursor.truncations != segments_.truncations())
    cursor = {segment->first, segment->second, segments_.truncations(), {.next_offset = segment->first}};
  VerifyTask task;
  task.files_ = &folder_.files();
  task.segment_ = segment->second;
  task.path_ = segment->second->path();
  task.begin_ = cursor.reading.position;
  task.most_ = max_bytes;
  task.base_offset_ = segment->first;
  task.size_ = segment->second->size();
  task.end_offset_ = segments_.end_of(segment);
  task.truncations_ = segments_.truncations();
  task.scrub_ = &cursor == &scrub_;
  task.reading_ = cursor.reading;
  return task;
}

std::optional<VerifyTask> Integrity::begin_verify(uint64_t max_bytes) {
  for (auto at = segments_.begin(); at != segments_.end(); ++at) {
    if (at->second->needs_verification()) return make_task(at, verification_, max_bytes);
  }
  return std::nullopt;
}

std::optional<VerifyTask> Integrity::begin_scrub(uint64_t max_bytes) {
  for (auto at = segments_.lower_bound(scrub_.base_offset); at != segments_.end(); ++at) {
    if (at->second->size() > 0) return make_task(at, scrub_, max_bytes);
  }
  scrub_ = {};
  return std::nullopt;
}

Result<void> Integrity::finish_verify(VerifyTask& task) {
  const auto found = segments_.find(task.base_offset_);
  const bool has_changed =
      found == segments_.end() || found->second != task.segment_ || task.truncations_ != segments_.truncations();
  if (has_changed) return {};
  Segment& segment = *found->second;
  for (BadBytes& bad : task.bad_) {
    if (!bad.good_follows && segment.size() > task.size_) {  // what was appended since follows it
      bad.good_follows = true;
      bad.resumed_offset = task.end_offset_;
    }
    add(found, bad);
  }
  was_compacted_ |= task.has_gaps_;
  Cursor& cursor = task.scrub_ ? scrub_ : verification_;
  // After forget_verified the pass begins again.
  if (cursor.segment.lock() != task.segment_ || cursor.reading.position != task.begin_) return {};
  if (task.bytes() > 0) segment.verified().add(task.begin_, task.reading_.position);
  cursor.reading = task.reading_;
  // A pass must end, also where appends are faster than it is.
  if (task.unreadable_ || task.reading_.position >= task.size_) {
    cursor = {.base_offset = task.base_offset_ + 1};
    if (!task.scrub_) segment.set_needs_verification(false);
  }
  if (task.unreadable_) return fail(ErrorCode::KAFKA_STORAGE_ERROR, "{} cannot be checked for damage: {}", task.path_, task.unreadable_->message);
  if (task.reading_.position == segment.size()) compare_with_manifest(found, task.reading_);
  return {};
}

Result<void> Integrity::verify_now(SegmentSet::Iterator segment) {
  verification_ = {};
  VerifyTask task = make_task(segment, verification_, UINT64_MAX);
  task.run();
  if (task.unreadable_) return unexpected(*task.unreadable_);
  return finish_verify(task);
}

void Integrity::forget_verified() {
  verification_ = {};
  for (const auto& [base_offset, segment] : segments_) {
    segment->set_needs_verification(segment->size() > 0);
    segment->verified().truncate(0);
    for (const DamagedRange& range : damaged_)
      if (range.file == segment->path()) segment->verified().add(range.position, range.position + range.length);
  }
}

Result<uint64_t> Integrity::sendable_end(SegmentSet::Iterator segment, const BatchPlace& place, uint64_t end) {
  Segment& bytes = *segment->second;
  if (!bytes.verified().cover(place.position, end)) {
    TRY(const auto file, bytes.file());
    const int64_t first_offset = place.position == 0 ? segment->first : place.base_offset;
    SegmentScanner scanner(*file, place.position, bytes.size(), segment->first, first_offset, bytes.limit_offset(), ScanDepth::checksums);
    while (scanner.end_position() < end) {
      TRY(const auto batch, scanner.next());
      if (!batch) break;
      bytes.verified().add(scanner.position(), scanner.end_position());
    }
    for (const BadBytes& bad : scanner.bad()) add(segment, bad);
  }
  for (const DamagedRange& range : damaged_)
    if (range.length > 0 && range.file == bytes.path() && range.position < end && range.position + range.length > place.position) end = std::max(range.position, place.position);
  return end;
}

}  // namespace castellan::log
