// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/compaction/cleaner.h"

#include "common/base/check.h"
#include "common/base/saturating.h"
#include "log/compaction/large_records.h"
#include "protocol/record/builder.h"
#include "protocol/record/control.h"
#include "protocol/record/old_format.h"
#include "protocol/record/reader.h"
#include "protocol/record/up_convert.h"

namespace castellan::log {

// --- transactions

CleanTask::Transactions::Transactions(std::vector<AbortedTransaction> aborted, int64_t start_offset) : aborted_(std::move(aborted)) {
  std::erase_if(aborted_, [start_offset](const AbortedTransaction& entry) { return entry.last_offset < start_offset; });
  std::ranges::sort(aborted_, {}, &AbortedTransaction::first_offset);
}

void CleanTask::Transactions::open_up_to(int64_t offset) {
  for (; next_ < aborted_.size() && aborted_[next_].first_offset <= offset; ++next_) open_.try_emplace(aborted_[next_].producer_id, Open{aborted_[next_]});
}

Result<bool> CleanTask::Transactions::discards(const record::BatchView& batch, std::vector<AbortedTransaction>* kept) {
  open_up_to(batch.last_offset());
  if (!batch.is_control()) {
    if (!batch.is_transactional()) return false;
    if (const auto found = open_.find(batch.producer_id()); found != open_.end()) {
      found->second.seen = true;
      return true;
    }
    committed_.insert(batch.producer_id());
    return false;
  }
  record::RecordReader reader(batch);
  record::Record record;
  TRY(const bool some, reader.next(record));
  if (!some) return true;  // emptied before
  TRY(const auto type, record::parse_control_key(record.key));
  if (type == record::ControlType::commit) return committed_.erase(batch.producer_id()) == 0;
  if (type != record::ControlType::abort) return false;
  const auto found = open_.find(batch.producer_id());
  if (found == open_.end()) return true;
  const Open open = found->second;
  open_.erase(found);
  if (!open.seen) return true;
  if (kept) kept->push_back(open.transaction);  // its data goes now, the marker with the next round after its horizon
  return false;
}

// --- on any thread

void CleanTask::discard() {
  for (Group& group : groups_)
    for (const auto& cleaned : std::exchange(group.cleaned, {}))
      for (const std::string& path : cleaned->existing_paths()) (void)files_->remove(path);  // a leftover is removed at the next start
}

bool CleanTask::has_new_segments() const {
  return std::ranges::any_of(groups_, [](const Group& group) { return !group.cleaned.empty(); });
}

Result<void> CleanTask::between_batches() const {
  if (cancelled_ && cancelled_->load(std::memory_order_relaxed)) return fail(ErrorCode::OPERATION_NOT_ATTEMPTED, "compaction of {} was cancelled", directory_);
  if (pace_) pace_(mapped_bytes_ + stats_.bytes_read + stats_.bytes_written);
  return {};
}

// Reads the checked batches of a source. A message of format 0 or 1 becomes a batch, so compaction writes only format 2 (KIP-724).
class CleanTask::SourceReader {
 public:
  explicit SourceReader(const Source& source)
      : source_(source), scanner_(*source.file, 0, source.size, source.base_offset, source.base_offset, source.end_offset, ScanDepth::checksums) {}

  // The batch is valid until the next call.
  Result<std::optional<record::BatchView>> next() {
    TRY(const auto batch, scanner_.next());
    if (!scanner_.bad().empty())
      return fail(ErrorCode::CORRUPT_MESSAGE, "{} is damaged at byte {}: {}; it is not compacted", source_.path, scanner_.bad().front().position,
                  scanner_.bad().front().reason);
    if (!batch) return batch;
    const int64_t min_offset = std::exchange(next_offset_, batch->next_offset());
    if (!record::is_old(*batch)) return batch;
    Bytes message(batch->size());  // The scanner returns only its header.
    TRY_VOID(source_.file->read_at(scanner_.position(), message));
    auto converted = record::up_convert(message, min_offset);
    if (!converted) return unexpected(converted.error().with_context(fmt::format("{} cannot be compacted at byte {}", source_.path, scanner_.position())));
    converted_ = std::move(*converted);
    return record::BatchView(converted_);
  }
  // Returns whether the source has this batch of next() in another format.
  bool is_converted(const record::BatchView& batch) const { return batch.bytes().data() == converted_.data(); }

 private:
  const Source& source_;
  SegmentScanner scanner_;
  int64_t next_offset_ = source_.base_offset;
  Bytes converted_;
};

Result<void> CleanTask::run(OffsetMap& map, const std::atomic<bool>* cancelled, Pace pace) {
  cancelled_ = cancelled;
  pace_ = std::move(pace);
  outcome_ = clean(map);
  if (!outcome_) discard();  // they may hold the disk's last free space
  return outcome_;
}

Result<void> CleanTask::clean(OffsetMap& map) {
  map.clear();
  TRY_VOID(build_map(map));
  stats_.end_offset = std::max(map.latest_offset() + 1, first_dirty_offset_);
  // Neighbours are put together as long as they fit into one segment.
  uint64_t size = 0;
  for (const Source& source : sources_) {
    if (source.base_offset >= stats_.end_offset) break;
    const bool joins = !groups_.empty() && size + source.size <= static_cast<uint64_t>(config_.segment_bytes) &&
                       source.end_offset - groups_.back().sources.front().base_offset <= INT32_MAX;
    if (!joins) {
      groups_.emplace_back();
      size = 0;
    }
    groups_.back().sources.push_back(source);
    size += source.size;
  }
  Transactions transactions(aborted_, 0);
  for (Group& group : groups_) TRY_VOID(clean_group(group, map, transactions));
  return {};
}

Result<void> CleanTask::build_map(OffsetMap& map) {
  map.set_latest_offset(first_dirty_offset_ - 1);
  const auto first = std::ranges::find_if(sources_, [this](const Source& source) { return source.end_offset > first_dirty_offset_; });
  if (first == sources_.end()) return {};
  Transactions transactions(aborted_, first->base_offset);
  for (const Source& source : std::span(first, sources_.end())) {
    SourceReader batches(source);
    for (;;) {
      TRY_VOID(between_batches());
      TRY(const auto batch, batches.next());
      if (!batch) break;
      mapped_bytes_ += batch->size();
      TRY(const bool discards, transactions.discards(*batch, nullptr));
      if (!discards && !batch->is_control()) {
        KeyReader reader(*batch);
        record::Record record;
        for (;;) {
          TRY(const bool more, reader.next(record));
          if (!more) break;
          if (!record.key || record.offset < first_dirty_offset_) continue;
          if (!map.put(*record.key, record.offset)) {
            // Full. What was taken in is compacted now, the rest in a later round.
            if (map.latest_offset() < first_dirty_offset_)
              return fail(ErrorCode::RECORD_LIST_TOO_LARGE, "{}: the {} keys that the cleaner's buffer holds do not suffice for one batch; raise log.cleaner.dedupe.buffer.size",
                          source.path, map.capacity());
            return {};
          }
        }
      }
      if (batch->last_offset() >= first_dirty_offset_) map.set_latest_offset(batch->last_offset());
    }
    // Compacted away at the end or not: all of the segment has been seen.
    map.set_latest_offset(std::max(map.latest_offset(), source.end_offset - 1));
  }
  return {};
}

Result<std::shared_ptr<Segment>> CleanTask::new_segment(int64_t base_offset) {
  // An earlier task may have failed to remove its files.
  for (const std::string_view suffix : {log_suffix, index_suffix, time_index_suffix, transaction_index_suffix})
    TRY_VOID(files_->remove(io::join(directory_, segment_file_name(base_offset, suffix) + std::string(cleaned_suffix))));
  auto segment = Segment::open(*files_, directory_, base_offset, true, now_.milliseconds, std::string(cleaned_suffix));
  if (!segment) (void)files_->remove(io::join(directory_, segment_file_name(base_offset, log_suffix) + std::string(cleaned_suffix)));
  return segment;
}

Result<void> CleanTask::close_segment(Segment& segment, std::vector<AbortedTransaction>& aborted, int64_t modified_ms) {
  TRY_VOID(segment.seal());
  TRY_VOID(segment.write_aborted(std::exchange(aborted, {})));
  std::vector<std::shared_ptr<io::File>> files;
  TRY_VOID(segment.files_to_sync(files, true));
  for (const auto& file : files) TRY_VOID(file->sync());
  segment.let_go();
  return files_->set_modified_ms(segment.path(), modified_ms);
}

Result<void> CleanTask::append(Segment& segment, const record::BatchView& batch) {
  const BatchPlace place{0, static_cast<uint32_t>(batch.size()), batch.base_offset(), batch.last_offset(), batch.max_timestamp()};
  stats_.bytes_written += batch.size();
  return segment.append(batch.bytes(), {&place, 1}, config_.index_interval_bytes);
}

// Creates the group's first new segment, with a copy of the first `unchanged_bytes` of its first source.
Result<void> CleanTask::begin_writing(Group& group, uint64_t unchanged_bytes) {
  const Source& source = group.sources.front();
  TRY(const auto segment, new_segment(source.base_offset));
  group.cleaned.push_back(segment);
  for (SourceReader batches(source); segment->size() < unchanged_bytes;) {
    TRY_VOID(between_batches());
    TRY(const auto batch, batches.next());
    if (!batch) return fail(ErrorCode::OPERATION_NOT_ATTEMPTED, "{} changed while it was compacted", source.path);
    TRY_VOID(append(*segment, *batch));
  }
  return {};
}

// Writes nothing before the first batch that changes, unless segments are merged or split.
Result<void> CleanTask::clean_group(Group& group, const OffsetMap& map, Transactions& transactions) {
  const Source& first = group.sources.front();
  if (group.sources.size() > 1 || first.size > static_cast<uint64_t>(config_.segment_bytes)) TRY_VOID(begin_writing(group, 0));
  uint64_t unchanged_bytes = 0;
  std::vector<AbortedTransaction> aborted;
  for (const Source& source : group.sources) {
    SourceReader batches(source);
    for (;;) {
      TRY_VOID(between_batches());
      TRY(const auto batch, batches.next());
      if (!batch) break;
      stats_.bytes_read += batch->size();
      const size_t aborted_before = aborted.size();
      TRY(const bool discards, transactions.discards(*batch, &aborted));
      TRY(const auto changed, filter(*batch, map, discards, discards && batch->is_control()));
      const BytesView kept = changed ? BytesView(*changed) : batch->bytes();
      stats_.bytes_kept += kept.size();
      if (group.cleaned.empty() && !changed && !batches.is_converted(*batch)) {
        unchanged_bytes += kept.size();
        continue;
      }
      if (group.cleaned.empty()) TRY_VOID(begin_writing(group, unchanged_bytes));
      if (kept.empty()) continue;
      Segment* target = group.cleaned.back().get();
      const bool overflows = target->size() > 0 && (target->size() + kept.size() > static_cast<uint64_t>(config_.segment_bytes) ||
                                                    batch->last_offset() - target->base_offset() > INT32_MAX);
      if (overflows) {
        std::vector<AbortedTransaction> before(aborted.begin(), aborted.begin() + static_cast<ptrdiff_t>(aborted_before));
        aborted.erase(aborted.begin(), aborted.begin() + static_cast<ptrdiff_t>(aborted_before));
        TRY_VOID(close_segment(*target, before, source.modified_ms));
        TRY(auto next, new_segment(batch->base_offset()));
        group.cleaned.push_back(std::move(next));
        target = group.cleaned.back().get();
      }
      TRY_VOID(append(*target, record::BatchView(kept)));
    }
  }
  if (group.cleaned.empty() && unchanged_bytes == first.size && aborted.size() == first.aborted_count) return {};
  if (group.cleaned.empty()) TRY_VOID(begin_writing(group, unchanged_bytes));
  return close_segment(*group.cleaned.back(), aborted, group.sources.back().modified_ms);
}

// Returns what takes the place of a batch: one with fewer records, an empty one, or no bytes. Returns nothing if the batch stays as it is.
// `discard`: its records may go (of a marker: once its horizon has passed).
Result<std::optional<Bytes>> CleanTask::filter(const record::BatchView& batch, const OffsetMap& map, bool discard, bool marker_of_nothing) {
  const auto horizon = batch.delete_horizon();
  const bool horizon_passed = horizon && *horizon <= now_.milliseconds;
  const bool discard_records = discard && (!batch.is_control() || (horizon_passed && !keeps_markers_));

  std::vector<bool> kept;
  size_t count = 0;
  bool tombstones = false;
  KeyReader reader(batch);
  record::Record record;
  for (;;) {
    TRY(const bool more, reader.next(record));
    if (!more) break;
    ++stats_.records_read;
    bool keep = false;
    if (!discard_records) {
      if (batch.is_control() || record.offset > map.latest_offset()) {
        keep = true;
      } else if (!record.key && record.key_size >= 0) {
        keep = true;  // Its key is too large to read, so all records of that key stay.
      } else if (!record.key) {
        ++stats_.records_without_key;
      } else {
        keep = record.offset >= map.find(*record.key) && (record.value || !horizon || now_.milliseconds < *horizon);
      }
    }
    kept.push_back(keep);
    if (!keep) continue;
    ++count;
    tombstones |= !record.value;
  }
  stats_.records_kept += count;

  if (count == 0) {
    const auto last = batch.has_producer_id() ? last_records_.find(batch.producer_id()) : last_records_.end();
    const bool last_of_producer = last != last_records_.end() && (last->second.data_offset ? batch.last_offset() == *last->second.data_offset
                                                                                          : batch.is_control() && batch.producer_epoch() == last->second.epoch);
    // The batch before the high watermark keeps the log's end where it is.
    if (!last_of_producer && batch.next_offset() != high_watermark_) return Bytes{};
    Bytes empty = record::empty_batch(batch);
    if (std::ranges::equal(empty, batch.bytes())) return std::nullopt;
    return empty;
  }
  const bool set_horizon = (tombstones || marker_of_nothing) && !horizon;
  if (count == kept.size() && !set_horizon) return std::nullopt;

  record::BatchOptions options{.base_offset = batch.base_offset(), .leader_epoch = batch.leader_epoch(), .compression = batch.compression(),
                               .producer_id = batch.producer_id(), .producer_epoch = batch.producer_epoch(), .base_sequence = batch.base_sequence(),
                               .transactional = batch.is_transactional(), .control = batch.is_control()};
  if (batch.timestamp_type() == record::TimestampType::log_append_time) options.log_append_time = batch.max_timestamp();
  options.delete_horizon = set_horizon ? std::optional(saturating_add(now_.milliseconds, config_.delete_retention_ms)) : horizon;
  if (reader.has_large_record()) return copy_records(batch, kept, options);
  record::BatchBuilder builder(options);
  record::RecordReader again(batch);
  for (size_t i = 0;; ++i) {
    TRY(const bool more, again.next(record));
    if (!more) break;
    if (kept[i]) builder.append_record(record.offset, record);
  }
  return builder.finish(batch.last_offset());
}

}  // namespace castellan::log
