// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/integrity/integrity.h"

#include "log/segment.h"
#include "system/io/cached_reads.h"

namespace castellan::log {

DamagedRange DamagedRange::of(const BadBytes& bad, std::string file, int64_t segment_end_offset) {
  const int64_t end = bad.good_follows ? bad.resumed_offset : segment_end_offset;
  return {bad.next_offset, end, std::move(file), bad.position, bad.end - bad.position, bad.reason};
}

std::string DamagedRange::text() const {
  return fmt::format("{} is damaged at byte {} ({} bytes, offsets {} to {}): {}", file, position, length, first_offset,
                     end_offset - 1, reason);
}

Result<void> Integrity::check_readable(int64_t offset, int64_t end_offset) const {
  for (const DamagedRange& range : damaged_) {
    if (range.kind == DamagedRange::Kind::bytes && range.overlaps(offset, end_offset))
      return fail(ErrorCode::CORRUPT_MESSAGE, "offset {} cannot be read: {}", offset, range.text());
  }
  return {};
}

// A replay that has passed over damage may have missed a transaction marker. Readers and the cleaner distrust its
// result only while the damage is known, so no open may forget it.
void Integrity::update_manifest() {
  std::set<int64_t> bases;
  for (const DamagedRange& range : damaged_) bases.insert(*parse_segment_file_name(io::base_name(range.file)));
  manifest_.set_damaged(std::move(bases));
}

void Integrity::add_known(DamagedRange range) {
  const auto at = std::ranges::upper_bound(damaged_, range.first_offset, {}, &DamagedRange::first_offset);
  damaged_.insert(at, std::move(range));
  update_manifest();
}

void Integrity::drop_if(const std::function<bool(const DamagedRange&)>& which) {
  std::erase_if(damaged_, which);
  update_manifest();
}

void Integrity::report(DamagedRange range, bool is_accepted) {
  const auto is_same = [&](const DamagedRange& known) { return known.file == range.file && known.kind == range.kind; };
  if (range.kind != DamagedRange::Kind::bytes && std::ranges::any_of(damaged_, is_same)) return;
  folder_.notice(Notice::Level::error, range.is_gap()
                                           ? fmt::format("offsets {} to {} are missing behind the end of {}",
                                                         range.first_offset, range.end_offset - 1, range.file)
                                           : range.text() + "; the records before and behind it are served");
  if (!is_accepted) add_known(std::move(range));
}

void Integrity::add(SegmentSet::Iterator at, const BadBytes& bad) {
  Segment& segment = *at->second;
  for (const DamagedRange& known : damaged_) {
    if (known.file == segment.path() && known.position <= bad.position && bad.position < known.position + known.length)
      return;
  }
  DamagedRange range = DamagedRange::of(bad, segment.path(), segments_.end_of(at));
  // A scan that began right at the damage does not know which offset came before it.
  const io::WaitingReads whole;
  if (const auto file = segment.file()) {
    SegmentScanner scanner(**file, segment.position_before(bad.position).value_or(0), bad.position, at->first,
                           at->first, segments_.end_of(at), ScanDepth::headers);
    while (scanner.next().value_or(std::nullopt)) range.first_offset = std::max(bad.next_offset, scanner.next_offset());
  }
  // The batch behind the damage may have a lowered offset. No repair would cover a range that ends below the log start.
  range.end_offset = std::max(range.end_offset, range.first_offset);
  report(std::move(range), false);
}

Result<void> Integrity::record(SegmentSet::Iterator at) {
  if (!folder_.is_partition()) return {};
  Segment& segment = *at->second;
  TRY(const auto* aborted, segment.aborted());
  manifest_.record({at->first, segments_.end_of(at), segment.size(), segment.digest(), segment.largest_timestamp(),
                    TransactionIndex::checksum(*aborted)});
  return {};
}

// Without the abort markers of a lost segment, read_committed consumers would get aborted records. A salvage writes
// them again.
bool Integrity::accepts_loss_of(const SealedSegment& entry, uint64_t remaining_bytes) const {
  const bool has_lost_aborts = remaining_bytes == 0 && entry.transaction_index_checksum != 0;
  return accepts_losses_ && entry.size != SealedSegment::unknown_size && !has_lost_aborts;
}

void Integrity::compare_with_manifest(SegmentSet::Iterator at, const SegmentReading& reading) {
  Segment& segment = *at->second;
  uint64_t bad_end = 0;
  for (const DamagedRange& range : damaged_) {
    if (range.file == segment.path() && range.length > 0) bad_end = std::max(bad_end, range.position + range.length);
  }
  const auto digest = bad_end == 0 ? std::optional(reading.digest) : std::nullopt;
  const SealedSegment* entry = manifest_.find(at->first);
  if (!entry && digest && !segment.digest()) segment.set_digest(*digest);
  if (!entry) return;
  const int64_t end = segments_.end_of(at);
  const bool accepts = accepts_loss_of(*entry, segment.size());
  if (segment.size() < entry->size && reading.next_offset < end && (digest || bad_end < segment.size())) {
    if (end <= segments_.start_offset()) return;
    const char* reason = "the file ends before them";
    report({reading.next_offset, end, segment.path(), segment.size(), 0, reason, DamagedRange::Kind::gap}, accepts);
    if (!accepts) return;
  } else if (!digest) {
    return;
  } else if (segment.size() != entry->size && entry->size != SealedSegment::unknown_size) {
    folder_.notice(Notice::Level::warning,
                   fmt::format("{} has {} bytes, not the {} of the manifest. Its batches are valid, and it is taken as "
                               "it is",
                               segment.path(), segment.size(), entry->size));
  } else if (entry->digest && entry->digest != digest) {
    const char* reason = "the offset or the leader epoch of a batch has changed since the segment was sealed";
    report({at->first, end, segment.path(), 0, 0, reason, DamagedRange::Kind::headers}, accepts);
    if (!accepts) return;
  }
  manifest_.record({at->first, entry->end_offset, segment.size(), digest, reading.largest_timestamp,
                    entry->transaction_index_checksum});
}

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
  if (task.bad && !task.bad->empty() && folder_.is_partition()) {
    if (auto whole = segment->check_size(); !whole) task.bad = unexpected(std::move(whole).error());
  }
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
  if (task.bad) cursor.reading = task.reading;
  // A pass must end, also where appends are faster than it is. The verification waits for descriptors.
  if (task.bad ? task.reading.position >= task.size : task.is_scrub || !io::is_shortage(task.bad.error())) {
    cursor = {.base_offset = at->first + 1};
    if (!task.is_scrub) segment->set_needs_verification(false);
  }
  if (!task.bad) return unexpected(task.bad.error().with_context(task.path + " cannot be checked for damage"));
  if (task.reading.position == segment->size()) compare_with_manifest(at, task.reading);
  return {};
}

Result<void> Integrity::verify_now(SegmentSet::Iterator segment) {
  VerifyTask task = verify_whole(segment);
  task.run();
  return task.bad ? finish_verify(task) : unexpected(task.bad.error());
}

void Integrity::forget_verified() {
  verification_ = {};
  for (const auto& [base_offset, segment] : segments_) segment->forget_verified();
}

}  // namespace castellan::log
