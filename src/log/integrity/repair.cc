// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/integrity/repair.h"

#include <algorithm>

#include "protocol/record/old_format.h"

namespace castellan::log {

std::string damaged_bytes_path(const DamagedRange& range) {
  return io::join(io::parent(range.file), fmt::format("damaged-offset-{}-byte-{}", range.first_offset, range.position));
}

Result<void> keep_damaged_bytes(io::FileSystem& files, const DamagedRange& range) {
  if (files.exists(damaged_bytes_path(range))) return {};
  TRY(const auto segment, files.open(range.file, io::OpenMode::read_only));
  Bytes bytes(range.length);
  TRY_VOID(segment->read_at(range.position, bytes));
  return files.replace_file(damaged_bytes_path(range), bytes);
}

RepairTask::RepairTask(Log& log, Scope scope, int64_t base_offset)
    : files_(log.folder().files()),
      directory_(log.folder().directory()),
      scope_(scope),
      truncations_(log.segments().truncations()),
      log_start_offset_(log.log_start_offset()),
      epochs_(log.leader_epochs()),
      copy_(files_, directory_, log.config(), base_offset, scope == Scope::log),
      next_offset_(base_offset),
      last_epoch_(epochs_.epoch_for_offset(base_offset - 1).value_or(-1)),
      needs_rescan_(scope == Scope::log) {}

Result<std::unique_ptr<RepairTask>> RepairTask::begin(Log& log, const DamagedRange& range, WallTime now,
                                                      std::optional<Scope> scope) {
  if (log.failed()) return unexpected(*log.failed());
  const std::string file = range.file;
  TRY_VOID(log.cleaner().finish_pending_swap());
  const SegmentSet& segments = log.segments();
  const auto damaged = std::ranges::find_if(segments, [&](const auto& one) { return one.second->path() == file; });
  if (damaged == segments.end()) return fail(ErrorCode::OPERATION_NOT_ATTEMPTED, "{} is not in the log", file);
  if (log.log_end_offset() == damaged->first) return fail(ErrorCode::CORRUPT_MESSAGE, "{} holds no offset", file);
  const Scope narrow = range.kind == DamagedRange::Kind::headers ? Scope::segment : Scope::damage;
  if (!segments.is_sealed(damaged)) TRY_VOID(log.roll(now));
  const auto digest = log.integrity().recorded_digest(damaged->first);
  const bool may_widen = !scope && log.integrity().was_compacted();
  scope = scope.value_or(may_widen && !digest ? Scope::log : narrow);
  if (scope == Scope::log) TRY_VOID(log.roll(now));
  const auto first = scope == Scope::log ? segments.begin() : damaged;
  std::unique_ptr<RepairTask> task(new RepairTask(log, *scope, first->first));
  for (auto at = first; at != (scope == Scope::log ? segments.last() : std::next(damaged)); ++at) {
    const auto is_its_gap = [&](const DamagedRange& one) { return one.is_gap() && one.file == at->second->path(); };
    task->sources_.push_back({at->second->path(), at->first, segments.end_of(at), at->second->size(),
                              std::ranges::any_of(log.integrity().damaged_ranges(), is_its_gap)});
  }
  task->end_offset_ = task->sources_.back().end_offset;
  task->file_ = file;
  task->segment_ = damaged->second;
  task->digest_ = digest;
  task->may_widen_ = may_widen && scope != Scope::log;
  TRY(task->modified_ms_, task->files_.modified_ms(file));
  for (const auto& [id, state] : log.producers().all()) task->last_offsets_[id] = state.last_offset();
  task->producers_expire_before_ = now.milliseconds - log.config().producer_id_expiration_ms;
  return task;
}

bool RepairTask::is_current(const Log& log) const {
  const SegmentSet& segments = log.segments();
  if (log.failed() || truncations_ != segments.truncations()) return false;
  if (scope_ == Scope::log) return segments.end_offset() == sources_.back().end_offset;
  const auto found = segments.find(base_offset());
  return found != segments.end() && found->second == segment_.lock();
}

// False when retention has deleted the segment since.
Result<bool> RepairTask::open_source(size_t index) {
  const Source& source = sources_[index];
  old_scanner_.reset();
  auto file = files_.open(source.path, io::OpenMode::read_only);
  if (!file) return io::is_not_found(file.error()) ? Result<bool>(false) : unexpected(file.error());
  old_file_ = std::move(*file);
  old_scanner_.emplace(*old_file_, 0, source.size, source.base_offset, source.base_offset, source.end_offset,
                       ScanDepth::checksums);
  return true;
}

Result<void> RepairTask::scan() {
  for (size_t index = 0; index < sources_.size(); ++index) {
    Source& source = sources_[index];
    TRY(const bool exists, open_source(index));
    if (!exists) continue;
    for (bool more = true; more;) {
      TRY(const auto batch, old_scanner_->next());
      more = batch.has_value();
    }
    const auto& bad = old_scanner_->bad();
    source.bad_ranges = bad.size();
    for (const BadBytes& bytes : bad) damage_.push_back(to_damaged_range(bytes, source.path, source.end_offset));
    const int64_t end = old_scanner_->next_offset();
    if (source.lacks_end && end < source.end_offset && (bad.empty() || bad.back().good_follows))
      damage_.push_back({end, source.end_offset, source.path, source.size, 0, "", DamagedRange::Kind::gap});
  }
  old_scanner_.reset();
  // A copy is written all the same if the disk returns good bytes again, or if the bad ones stand for no offset.
  const auto needs_no_batch = [this](const DamagedRange& range) {
    return range.end_offset <= std::max(range.first_offset, log_start_offset_);
  };
  improved_ = damage_.empty() || std::ranges::any_of(damage_, needs_no_batch);
  std::erase_if(damage_, needs_no_batch);
  return advance();
}

std::optional<int64_t> RepairTask::wanted() const {
  return next_offset_ < end_offset_ ? std::optional(next_offset_) : std::nullopt;
}

// The damaged range that holds next_offset_, or the first one behind it.
const DamagedRange* RepairTask::next_damage() const {
  const auto found = std::ranges::upper_bound(damage_, next_offset_, {}, &DamagedRange::end_offset);
  return found == damage_.end() ? nullptr : &*found;
}

// Takes the old batches up to the next offset that the other replica is asked for.
Result<void> RepairTask::advance() {
  if (next_offset_ < log_start_offset_) TRY_VOID(take_old(std::min(log_start_offset_, end_offset_)));
  if (scope_ != Scope::damage) return {};
  const DamagedRange* range = next_damage();
  return take_old(range ? range->first_offset : end_offset_);
}

// Copies the intact old batches from next_offset_ on that begin before `end_offset`.
Result<void> RepairTask::take_old(int64_t end_offset) {
  while (next_offset_ < end_offset && (old_scanner_ || next_source_ < sources_.size())) {
    if (!old_scanner_) {
      TRY_VOID(open_source(next_source_++));
    } else if (!old_batch_) {
      TRY(old_batch_, old_scanner_->next());
      if (old_scanner_->bad().size() > sources_[next_source_ - 1].bad_ranges)
        return fail(ErrorCode::CORRUPT_MESSAGE, "{} was damaged again during the repair", old_file_->path());
      if (!old_batch_) old_scanner_.reset();
    } else if (old_batch_->base_offset() >= end_offset) {
      break;
    } else if (const auto batch = *std::exchange(old_batch_, std::nullopt);
               batch.base_offset() >= copy_.end_offset() && batch.next_offset() > next_offset_) {
      Bytes bytes = to_bytes(batch.bytes());
      if (record::is_old(batch)) {  // The scanner makes up the header of an old message.
        bytes.resize(batch.size());
        TRY_VOID(old_file_->read_at(old_scanner_->position(), bytes));
      }
      TRY_VOID(copy_.append(bytes, batch.next_offset()));
      next_offset_ = batch.next_offset();
      last_epoch_ = epochs_.epoch_for_offset(batch.last_offset()).value_or(-1);
    }
  }
  next_offset_ = std::max(next_offset_, end_offset);
  return {};
}

Result<void> RepairTask::take(const record::BatchView& batch, bool compare_epochs) {
  const int64_t old_end = sources_.back().end_offset;
  const int64_t limit = scope_ == Scope::log       ? INT64_MAX
                        : scope_ == Scope::segment ? old_end
                                                   : next_damage()->end_offset;
  // The same epoch at the same offset is the same batch on every replica.
  const int64_t first_offset = std::max(batch.base_offset(), log_start_offset_);
  const auto epoch = epochs_.epoch_for_offset(first_offset);
  if (batch.base_offset() < copy_.end_offset() || batch.next_offset() > limit ||
      (compare_epochs && first_offset < old_end && epoch != batch.leader_epoch())) {
    return fail(ErrorCode::INVALID_RECORD, "the batch of offsets {} to {} and epoch {} does not fit offset {} of {}",
                batch.base_offset(), batch.last_offset(), batch.leader_epoch(), next_offset_, directory_);
  }
  TRY_VOID(copy_.append(batch.bytes(), batch.next_offset()));
  const DamagedRange* range = next_damage();
  improved_ |= range && range->first_offset < batch.next_offset();
  next_offset_ = batch.next_offset();
  last_epoch_ = batch.leader_epoch();
  skipped_ = 0;
  if (batch.leader_epoch() > epoch.value_or(record::no_leader_epoch)) {
    found_epochs_.push_back({batch.leader_epoch(), first_offset});
    epochs_.insert(found_epochs_.back());
  }
  needs_rescan_ |= batch.is_transactional();
  if (batch.has_producer_id() && batch.max_timestamp() > producers_expire_before_) {
    const auto known = last_offsets_.find(batch.producer_id());
    needs_rescan_ |= known == last_offsets_.end() || known->second < batch.last_offset();
  }
  return {};
}

// The other replica has no batch before `end_offset`, and does not know of a loss there.
Result<void> RepairTask::pass(int64_t end_offset, const record::BatchView& next) {
  if (next_offset_ >= end_offset) return {};
  if (scope_ == Scope::log) return {};  // Its cleaner has removed them.
  const DamagedRange* range = scope_ == Scope::damage ? next_damage() : nullptr;
  // What a salvage puts in the place of lost offsets has no records of a client.
  const bool is_salvaged = next.records_count() == 0 || next.is_control();
  if (range && !is_salvaged && !range->is_gap() && !may_widen_) {
    TRY_VOID(copy_.append_placeholder());
  } else if (range) {
    accepted_gap_ |= !is_salvaged && !may_widen_;
    improved_ = true;
  }
  next_offset_ = end_offset;
  return {};
}

Result<void> RepairTask::add(BytesView batches, bool compare_epochs, int64_t committed_end) {
  // The other replica's cleaner may have removed a batch for a successor that lies behind this log's end.
  const int64_t old_end = sources_.back().end_offset;
  if (scope_ == Scope::log && next_offset_ < old_end) end_offset_ = std::max(old_end, committed_end);
  const int64_t end = scope_ == Scope::damage ? next_damage()->end_offset : end_offset_;
  record::BatchScanner scanner(batches);
  for (bool first = true; next_offset_ < end; first = false) {
    const auto batch = scanner.next();
    const bool is_intact = batch && *batch && (*batch)->crc_valid();
    if (!is_intact && first) return keep();
    if (!is_intact) break;
    TRY_VOID(pass(std::min((*batch)->base_offset(), end), **batch));
    if (next_offset_ < end) TRY_VOID(take(**batch, compare_epochs));
  }
  end_offset_ = std::max(end_offset_, copy_.end_offset());
  return advance();
}

Result<void> RepairTask::keep() {
  const int64_t from = next_offset_;
  const int64_t step_end = from + std::max<int64_t>(skipped_, 1);
  const int64_t old_end = sources_.back().end_offset;
  const DamagedRange* range = next_damage();
  if (from >= old_end) {
    end_offset_ = from;
  } else if (!range || from < range->first_offset) {
    TRY_VOID(take_old(std::min(step_end, range ? range->first_offset : old_end)));
  } else {
    TRY_VOID(copy_.append_placeholder());
    next_offset_ = from + 1 < range->end_offset ? std::min(step_end, range->end_offset - 1) : range->end_offset;
  }
  skipped_ += next_offset_ - from;
  return advance();
}

Result<void> RepairTask::finish() {
  old_scanner_.reset();
  old_file_.reset();
  if ((scope_ == Scope::segment || may_widen_) && copy_.digest() != digest_) improved_ = false;
  if (!improved_) return {};
  TRY(remaining_, copy_.finish(end_offset_));
  for (const DamagedRange& range : damage_) {
    const auto overlaps = [&](const DamagedRange& left) {
      return left.first_offset < range.end_offset && range.first_offset < left.end_offset;
    };
    if (!range.is_gap() && std::ranges::any_of(remaining_, overlaps)) TRY_VOID(keep_damaged_bytes(files_, range));
  }
  return {};
}

// The cache was completed from the log while these batches were unreadable, or compacted away. Recovery rebuilds an
// empty or corrupt one.
Result<void> RepairTask::store_found_epochs() {
  if (found_epochs_.empty()) return {};
  const std::string path = io::join(directory_, leader_epochs_name);
  auto cache = LeaderEpochCache::read(files_, path);
  if (!cache && cache.error().code != ErrorCode::CORRUPT_MESSAGE) return unexpected(std::move(cache).error());
  if (!cache || cache->entries().empty()) return {};
  for (const EpochEntry& entry : found_epochs_) cache->insert(entry);
  return cache->write(files_, path, true);
}

// A crash before the manifest is changed costs another repair. In the other order it would hide a lost segment.
Result<void> RepairTask::install() {
  TRY_VOID(store_found_epochs());
  LogFolder folder(files_, directory_, true);
  if (needs_rescan_)
    TRY_VOID(files_.open(folder.path(segment_file_name(base_offset(), rescan_suffix)), io::OpenMode::create));
  Manifest manifest(folder);
  TRY(const auto names, files_.list(directory_));
  TRY_VOID(manifest.load(names));
  TRY_VOID(scope_ == Scope::log ? copy_.replace_all() : copy_.replace_segment(modified_ms_));
  return manifest.forget(base_offset(), end_offset_);
}

}  // namespace castellan::log
