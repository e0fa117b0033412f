// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/repair.h"

#include <algorithm>

#include "log/segment.h"

namespace castellan::log {

namespace {

// It ends as the cleaner's files do, so that both Apache Kafka and we remove what a crash leaves.
constexpr std::string_view repair_suffix = ".repair.cleaned";
constexpr uint64_t copy_block_bytes = 1 << 20;

std::vector<DamagedRange> ranges_of(const std::vector<BadBytes>& bad, const std::string& file, int64_t end_offset) {
  std::vector<DamagedRange> ranges;
  ranges.reserve(bad.size());
  for (const BadBytes& bytes : bad) {
    ranges.push_back({.first_offset = bytes.next_offset,
                      .end_offset = bytes.good_follows ? bytes.resumed_offset : end_offset,
                      .file = file,
                      .position = bytes.position,
                      .length = bytes.end - bytes.position,
                      .reason = bytes.reason});
  }
  return ranges;
}

}  // namespace

Result<std::unique_ptr<RepairTask>> Log::begin_repair(const DamagedRange& range, WallTime now) {
  TRY_VOID(usable());
  TRY_VOID(finish_pending_swap());
  const auto at = std::ranges::find_if(segments_, [&](const auto& one) { return one.second->path() == range.file; });
  if (at == segments_.end()) return fail(ErrorCode::OPERATION_NOT_ATTEMPTED, "{} is not in the log", range.file);
  if (std::next(at) == segments_.end()) {
    if (log_end_offset_ == at->first) return fail(ErrorCode::CORRUPT_MESSAGE, "{} holds no offset", range.file);
    TRY_VOID(roll(now));
  }
  Segment& segment = *at->second;
  std::unique_ptr<RepairTask> task(new RepairTask);
  task->files_ = &files_;
  task->directory_ = directory_;
  task->segment_ = at->second;
  task->truncations_ = truncations_;
  TRY(task->source_, segment.file());
  task->source_path_ = segment.path();
  task->source_size_ = segment.size();
  TRY(task->modified_ms_, files_.modified_ms(segment.path()));
  task->base_offset_ = at->first;
  task->end_offset_ = end_of(at);
  task->log_start_offset_ = log_start_offset_;
  task->index_interval_bytes_ = config_.index_interval_bytes;
  task->epochs_ = leader_epochs_;
  TRY(const auto* aborted, segment.aborted());
  TRY(task->transactions_, transaction_evidence(at));
  task->may_have_gaps_ = config_.cleanup_compact || was_compacted_;
  task->may_lack_tombstones_ =
      config_.cleanup_compact && now.milliseconds - task->modified_ms_ >= config_.delete_retention_ms;
  for (const AbortedTransaction& entry : *aborted) {
    if (const ProducerState* state = producers_.find(entry.producer_id)) task->producers_[entry.producer_id] = *state;
  }
  for (const auto& [id, state] : producers_.all())
    task->last_offsets_[id] = state.batches.empty() ? -1 : state.last_offset();
  task->producers_expire_before_ = now.milliseconds - config_.producer_id_expiration_ms;
  task->ends_in_gap_ =
      std::ranges::any_of(damaged_, [&](const auto& one) { return one.file == segment.path() && one.is_gap(); });
  return task;
}

bool Log::is_current(const RepairTask& task) const {
  const auto found = segments_.find(task.base_offset_);
  return !failed_ && task.truncations_ == truncations_ && found != segments_.end() &&
         found->second == task.segment_.lock();
}

Result<void> RepairTask::scan(bool has_other_replica) {
  SegmentScanner scanner(*source_, 0, source_size_, base_offset_, base_offset_, end_offset_, ScanDepth::checksums);
  if (may_have_gaps_ && has_other_replica) scanner.distrust_both_of_an_overlap();
  for (bool more = true; more;) {
    TRY(const auto batch, scanner.next());
    more = batch.has_value();
  }
  ranges_ = ranges_of(scanner.bad(), source_path_, end_offset_);
  const bool reaches_end =
      scanner.next_offset() == end_offset_ || (!ranges_.empty() && ranges_.back().end_offset == end_offset_);
  if (ends_in_gap_ && !reaches_end)
    ranges_.push_back({.first_offset = scanner.next_offset(), .end_offset = end_offset_, .position = source_size_});
  if (ranges_.empty()) improved_ = true;  // the disk returns good bytes again: a copy is written all the same
  else next_offset_ = ranges_.front().first_offset;
  return {};
}

std::optional<int64_t> RepairTask::wanted() const {
  if (range_ == ranges_.size()) return std::nullopt;
  return std::max(next_offset_, log_start_offset_) + skipped_;
}

Result<void> RepairTask::write(BytesView bytes) {
  if (!copy_) {
    for (const std::string_view suffix : {log_suffix, index_suffix, time_index_suffix, transaction_index_suffix})
      TRY_VOID(files_->remove(io::join(directory_, segment_file_name(base_offset_, suffix).append(repair_suffix))));
    TRY(copy_, Segment::open(*files_, directory_, base_offset_, true, modified_ms_, std::string(repair_suffix)));
    copy_->set_limit_offset(end_offset_);
  }
  if (copy_->size() + bytes.size() > INT32_MAX)
    return fail(ErrorCode::INVALID_RECORD, "{} would grow beyond the 2 GiB that a segment may have", source_path_);
  TRY(const auto file, copy_->file());
  TRY_VOID(file->write_at(copy_->size(), bytes));
  copy_->set_size(copy_->size() + bytes.size());
  return {};
}

Result<void> RepairTask::copy_bytes(uint64_t begin, uint64_t end) {
  Bytes block;
  for (; begin < end; begin += block.size()) {
    block.resize(std::min(copy_block_bytes, end - begin));
    TRY(const size_t got, source_->read_at(begin, block));
    if (got < block.size())
      return fail(ErrorCode::OPERATION_NOT_ATTEMPTED, "{} was truncated during its repair", source_path_);
    TRY_VOID(write(block));
  }
  return {};
}

Result<void> RepairTask::copy_up_to(uint64_t position) {
  const uint64_t from = std::exchange(copied_, std::max(copied_, position));
  return copy_bytes(from, position);
}

Result<void> RepairTask::complete_copy() {
  TRY_VOID(write({}));
  return copy_up_to(source_size_);
}

// The damaged bytes stand where offsets were skipped, or a reader would pass over them without an error.
Result<void> RepairTask::copy_kept_bytes() {
  const DamagedRange& range = ranges_[range_];
  TRY_VOID(copy_up_to(range.position));
  if (std::exchange(skipped_, 0) == 0) return {};
  source_lacked_offsets_ = true;
  // A truncated batch at the end of the file would seem to contain the batches that now follow it.
  if (range.position + range.length == source_size_) TRY_VOID(write(Bytes(record::batch_header_size)));
  return copy_bytes(range.position, range.position + range.length);
}

Result<void> RepairTask::end_range() {
  const DamagedRange& range = ranges_[range_];
  if (took_any_ || (skipped_ == 0 && !range.is_gap())) {
    TRY_VOID(copy_kept_bytes());
    copied_ = range.position + range.length;
    improved_ = true;
  } else if (skipped_ == 0) {
    gap_confirmed_ = true;
  }
  source_lacked_offsets_ |= std::exchange(skipped_, 0) > 0;
  took_any_ = false;
  taken_bytes_ = 0;
  if (++range_ < ranges_.size()) next_offset_ = ranges_[range_].first_offset;
  return {};
}

// The file may have gone on, or the bytes stand for offsets that an earlier repair has skipped.
bool RepairTask::may_have_lost_bytes(const DamagedRange& range) const {
  return range.position + range.length == source_size_ || range.length <= record::batch_header_size;
}

Result<void> RepairTask::take(const record::BatchView& batch, bool compare_epochs) {
  const DamagedRange& range = ranges_[range_];
  // The same epoch at the same offset is the same batch on every replica.
  const auto epoch = epochs_.epoch_for_offset(std::max(batch.base_offset(), log_start_offset_));
  if (batch.base_offset() < next_offset_ || batch.next_offset() > range.end_offset ||
      (compare_epochs && epoch != batch.leader_epoch())) {
    return fail(ErrorCode::INVALID_RECORD,
                "the batch of offsets {} to {} and epoch {} does not fit offsets {} to {} of {}", batch.base_offset(),
                batch.last_offset(), batch.leader_epoch(), next_offset_, range.end_offset - 1, source_path_);
  }
  // A delete horizon makes each timestamp delta up to nine bytes longer.
  const uint64_t growth = batch.delete_horizon() ? 9 * static_cast<uint64_t>(batch.records_count()) : 0;
  if (!batch.is_control()) taken_bytes_ += batch.size() - std::min<uint64_t>(growth, batch.size());
  if (may_lack_tombstones_ && !may_have_lost_bytes(range) && taken_bytes_ > range.length) {
    return fail(ErrorCode::INVALID_RECORD,
                "the leader has compacted offsets {} to {} less than {} had, and deleted records might come back",
                range.first_offset, range.end_offset - 1, source_path_);
  }
  TRY_VOID(copy_kept_bytes());
  TRY_VOID(write(batch.bytes()));
  next_offset_ = batch.next_offset();
  has_transactions_ |= batch.is_transactional();
  if (batch.leader_epoch() > epoch.value_or(record::no_leader_epoch)) {
    found_epochs_.push_back({batch.leader_epoch(), std::max(batch.base_offset(), log_start_offset_)});
    epochs_.insert(found_epochs_.back());
  }
  if (batch.has_producer_id() && !batch.is_transactional() && batch.max_timestamp() > producers_expire_before_) {
    const auto known = last_offsets_.find(batch.producer_id());
    has_unknown_sequences_ |= known == last_offsets_.end() || known->second < batch.last_offset();
  }
  took_any_ = true;
  return {};
}

Result<void> RepairTask::add(BytesView batches, bool compare_epochs) {
  TRY(const auto originals, find_originals(batches));
  for (const record::BatchView& original : originals) TRY_VOID(take(original, compare_epochs));
  if (!originals.empty()) return end_range();
  const int64_t end = ranges_[range_].end_offset;
  record::BatchScanner scanner(batches);
  for (bool first = true; *wanted() < end; first = false) {
    auto batch = scanner.next();
    if (batch && *batch && !(*batch)->crc_valid())
      batch = fail(ErrorCode::CORRUPT_MESSAGE, "the batch at offset {} has a wrong checksum", (*batch)->base_offset());
    if (!batch && first) return fail(ErrorCode::CORRUPT_MESSAGE, "{}", batch.error().message);
    if (!batch || !*batch) return {};
    // The other replica has lost these offsets too.
    if ((*batch)->base_offset() >= end && !may_have_gaps_ && !ranges_[range_].is_gap()) return keep();
    // Or some of them. What a salvage puts in their place has no records of a client.
    const bool has_records = (*batch)->records_count() > 0 && !(*batch)->is_control();
    if (!may_have_gaps_ && !ranges_[range_].is_gap() && has_records)
      skipped_ += std::max<int64_t>((*batch)->base_offset() - *wanted(), 0);
    TRY_VOID(pass_missing_offsets(std::min((*batch)->base_offset(), end), false));
    if ((*batch)->base_offset() >= end) break;  // compaction has removed the rest
    TRY_VOID(is_emptied_marker(**batch) ? take_emptied_marker(**batch, compare_epochs) : take(**batch, compare_epochs));
  }
  return end_range();
}

Result<void> RepairTask::keep() {
  const DamagedRange& range = ranges_[range_];
  const int64_t left = range.end_offset - 1 - *wanted();
  const bool goes_on = left > 0;
  skipped_ += goes_on ? std::clamp<int64_t>(skipped_, 1, left) : 1;
  return goes_on ? Result<void>{} : end_range();
}

Result<void> RepairTask::drop() {
  transactions_.later_damage.clear();
  TRY_VOID(take_recovered_markers());
  TRY_VOID(pass_missing_offsets(ranges_[range_].end_offset, true));
  took_any_ = true;
  return end_range();
}

Result<void> RepairTask::finish() {
  TRY(const LostMarkers lost, search_markers());
  std::ranges::copy(lost.unknown, std::back_inserter(unknown_outcomes_));
  improved_ |= !lost.commits.empty();
  if (!improved_) return {};
  TRY_VOID(complete_copy());
  TRY_VOID(fill_missing_offsets(lost));
  TRY(const auto bad, copy_->rebuild_indexes(index_interval_bytes_, ScanDepth::checksums));
  remaining_ = ranges_of(bad, source_path_, end_offset_);
  std::vector<std::shared_ptr<io::File>> files;
  TRY_VOID(copy_->files_to_sync(files, true));
  for (const auto& file : files) TRY_VOID(file->sync());
  copy_->let_go();
  return files_->set_modified_ms(copy_->path(), modified_ms_);
}

// The cache was completed from the log while these batches were unreadable. Recovery rebuilds an empty or corrupt one.
Result<void> RepairTask::store_found_epochs() {
  if (found_epochs_.empty()) return {};
  const std::string path = io::join(directory_, leader_epochs_name);
  auto cache = LeaderEpochCache::read(*files_, path);
  if (!cache && cache.error().code != ErrorCode::CORRUPT_MESSAGE) return unexpected(std::move(cache).error());
  if (!cache || cache->entries().empty()) return {};
  for (const EpochEntry& entry : found_epochs_) cache->insert(entry);
  return cache->write(*files_, path, true);
}

Result<void> RepairTask::install() {
  source_.reset();
  TRY_VOID(store_found_epochs());
  const auto path_of = [this](std::string_view suffix) {
    return io::join(directory_, segment_file_name(base_offset_, suffix));
  };
  // A replay that passed over the damage has missed these batches, and has taken later transactions for others.
  if (has_transactions_ || has_unknown_sequences_) TRY_VOID(files_->open(path_of(rescan_suffix), io::OpenMode::create));
  // No index may ever stand beside the other version of the segment. One that is missing is rebuilt.
  for (const std::string_view suffix : {index_suffix, time_index_suffix}) TRY_VOID(files_->remove(path_of(suffix)));
  TRY_VOID(files_->sync_directory(directory_));
  TRY_VOID(files_->rename(copy_->path(), source_path_));
  TRY_VOID(files_->sync_directory(directory_));
  for (const std::string_view suffix : {index_suffix, time_index_suffix})
    TRY_VOID(files_->rename(copy_->path_of(suffix), path_of(suffix)));
  return {};
}

void RepairTask::discard() {
  if (!copy_) return;
  for (const std::string& path : copy_->existing_paths()) {
    if (!files_->remove(path)) break;  // the next open removes it
  }
  copy_.reset();
}

}  // namespace castellan::log
