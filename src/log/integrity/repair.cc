// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/integrity/repair.h"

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

RepairTask::RepairTask(Log& log, Scope scope, std::vector<VerifyTask> sources, uint64_t roll_bytes, uint64_t max_bytes)
    : folder_(log.folder().files(), log.folder().directory(), true),
      scope_(scope),
      damage_(log.integrity().damaged_ranges()),
      log_start_offset_(log.segments().start_offset()),
      old_epochs_(log.leader_epochs()),
      sources_(std::move(sources)),
      copy_(folder_, next_, roll_bytes, max_bytes) {
  for (const auto& [id, state] : log.producers().all()) last_offsets_[id] = state.last_offset();
}

Result<std::unique_ptr<RepairTask>> RepairTask::begin(Log& log, DamagedRange range, WallTime now, Purpose purpose,
                                                      uint64_t max_bytes) {
  if (log.failed()) return unexpected(*log.failed());
  TRY_VOID(log.cleaner().finish_pending_swap());
  const SegmentSet& segments = log.segments();
  const auto at = std::ranges::find_if(segments, [&](const auto& one) { return one.second->path() == range.file; });
  if (at == segments.end()) return fail(ErrorCode::OPERATION_NOT_ATTEMPTED, "{} is not in the log", range.file);
  if (log.log_end_offset() == at->first) return fail(ErrorCode::CORRUPT_MESSAGE, "{} holds no offset", range.file);
  if (!segments.is_sealed(at)) TRY_VOID(log.roll(now));
  const SealedSegment* entry = log.integrity().manifest().find(at->first);
  const auto digest = entry && purpose == Purpose::repair ? entry->digest : std::nullopt;
  const bool is_compacted = purpose != Purpose::salvage && log.integrity().was_compacted();
  const Scope scope = is_compacted && !digest ? Scope::log : Scope::segment;
  // A gap of unknown size may stand for many segments, which one file could not hold.
  const bool may_be_many = purpose == Purpose::repair && entry && entry->size == SealedSegment::unknown_size;
  const uint64_t roll_bytes = scope == Scope::log || may_be_many ? log.config().segment_bytes : INT32_MAX;
  if (scope == Scope::log) TRY_VOID(log.roll(now));
  std::vector<VerifyTask> sources;
  for (auto source = segments.begin(); segments.is_sealed(source); ++source) {
    if (scope == Scope::log || source == at) sources.push_back(log.integrity().verify_whole(source));
  }
  std::unique_ptr<RepairTask> task(new RepairTask(log, scope, std::move(sources), roll_bytes, max_bytes));
  task->may_widen_ = is_compacted && digest;
  if (is_compacted || range.kind == DamagedRange::Kind::headers) task->digest_ = digest;
  task->cause_ = std::move(range);
  task->producers_expire_before_ = now.milliseconds - log.config().producer_id_expiration_ms;
  return task;
}

bool RepairTask::is_current(const Log& log) const {
  const SegmentSet& segments = log.segments();
  const VerifyCursor& old = sources_.front().from;
  if (log.failed() || old.truncations != segments.truncations()) return false;
  if (log.leader_epochs().epoch_for_offset(INT64_MAX) != old_epochs_.epoch_for_offset(INT64_MAX)) return false;
  if (scope_ == Scope::log) return segments.end_offset() == old_end_;
  return segments.holding(old.base_offset)->second == old.segment.lock();
}

Result<void> RepairTask::scan() {
  if (scope_ == Scope::segment) TRY_VOID(copy_.check_fits(sources_.front().size));
  const std::vector<DamagedRange> known = std::exchange(damage_, {});
  for (VerifyTask& source : sources_) {
    source.run();
    if (!source.bad && io::is_not_found(source.bad.error())) continue;  // Retention has deleted it.
    TRY(const auto bad, source.bad);
    for (const BadBytes& bytes : bad) damage_.push_back(DamagedRange::of(bytes, source.path, source.end_offset));
    const bool lacks_end =
        std::ranges::any_of(known, [&](auto& one) { return one.is_gap() && one.file == source.path; });
    const int64_t end = source.reading.next_offset;
    if (lacks_end && end < source.end_offset && (bad.empty() || bad.back().good_follows))
      damage_.push_back({end, source.end_offset, source.path, source.size, 0, "", DamagedRange::Kind::gap});
  }
  if (digest_ && cause_.kind == DamagedRange::Kind::headers) damage_ = {cause_};
  // A copy is written all the same if the disk returns good bytes again, or if the bad ones stand for no offset.
  const auto needs_no_batch = [&](const DamagedRange& range) { return !range.overlaps(log_start_offset_, INT64_MAX); };
  improved_ = damage_.empty() || std::erase_if(damage_, needs_no_batch) > 0;
  return advance();
}

// The damaged range that holds next_, or the first one behind it.
const DamagedRange* RepairTask::next_damage() const {
  const auto found = std::ranges::upper_bound(damage_, next_, {}, &DamagedRange::end_offset);
  return found == damage_.end() ? nullptr : &*found;
}

// Takes the old batches up to the next offset that the other replica is asked for.
Result<void> RepairTask::advance() {
  TRY_VOID(take_old(std::min(log_start_offset_, end_)));
  if (scope_ == Scope::log) return {};
  return take_old(next_damage() ? next_damage()->first_offset : end_);
}

// Copies the intact old batches from next_ on that begin before `end_offset`. With a wrong digest any old batch may be
// the changed one, so a batch that holds `end_offset` is left to the other replica.
Result<void> RepairTask::take_old(int64_t end_offset) {
  while (next_ < end_offset && (old_scanner_ || next_source_ < sources_.size())) {
    if (!old_scanner_) {
      const VerifyTask& source = sources_[next_source_++];
      auto file = folder_.files().open(source.path, io::OpenMode::read_only);
      if (!source.bad || (!file && io::is_not_found(file.error()))) continue;  // Retention has deleted it.
      TRY(old_file_, std::move(file));
      old_scanner_.emplace(source.scan(*old_file_));
    } else if (!old_batch_) {
      TRY(old_batch_, old_scanner_->next());
      if (old_scanner_->bad().size() > sources_[next_source_ - 1].bad->size())
        return fail(ErrorCode::CORRUPT_MESSAGE, "{} was damaged again during the repair", old_file_->path());
      if (!old_batch_) old_scanner_.reset();
    } else if ((digest_ ? old_batch_->last_offset() : old_batch_->base_offset()) >= end_offset) {
      break;
    } else if (const auto batch = *std::exchange(old_batch_, std::nullopt);
               batch.base_offset() >= copy_.end_offset() && batch.next_offset() > next_) {
      Bytes bytes = to_bytes(batch.bytes());
      bytes.resize(batch.size());
      // The scanner makes up the header of an old message.
      if (record::is_old(batch)) TRY_VOID(old_file_->read_at(old_scanner_->position(), bytes));
      // A recovery may have copied the changed epoch of a segment's last batch into the checkpoint.
      only_deleted_are_unchecked_ &= old_epochs_.epoch_for_offset(batch.last_offset()) == batch.leader_epoch() &&
                                     (batch.next_offset() < end_ || batch.leader_epoch() <= last_header_epoch_);
      only_deleted_are_unchecked_ |= batch.last_offset() < log_start_offset_;
      TRY_VOID(copy_.append(batch, bytes));
      last_header_epoch_ = batch.leader_epoch();
      next_ = batch.next_offset();
      last_epoch_ = epochs_.epoch_for_offset(batch.last_offset()).value_or(-1);
    }
  }
  next_ = std::max(next_, end_offset);
  return {};
}

Result<void> RepairTask::take(const record::BatchView& batch, bool compare_epochs) {
  const DamagedRange* range = next_damage();
  // The same epoch at the same offset is the same batch on every replica.
  const int64_t first_offset = std::max(batch.base_offset(), log_start_offset_);
  const auto epoch = epochs_.epoch_for_offset(first_offset);
  if (batch.base_offset() < copy_.end_offset() || (scope_ != Scope::log && batch.next_offset() > range->end_offset) ||
      (compare_epochs && first_offset < old_end_ && epoch != batch.leader_epoch())) {
    return fail(ErrorCode::INVALID_RECORD, "the batch of offsets {} to {} and epoch {} does not fit offset {} of {}",
                batch.base_offset(), batch.last_offset(), batch.leader_epoch(), next_, folder_.directory());
  }
  TRY_VOID(copy_.append(batch, batch.bytes()));
  only_deleted_are_unchecked_ &=
      old_epochs_.epoch_for_offset(first_offset).value_or(record::no_leader_epoch) == batch.leader_epoch();
  improved_ |= range && range->first_offset < batch.next_offset();
  next_ = batch.next_offset();
  last_epoch_ = last_header_epoch_ = batch.leader_epoch();
  skipped_ = 0;
  if (last_epoch_ > epoch.value_or(record::no_leader_epoch)) epochs_.insert({last_epoch_, first_offset});
  needs_rescan_ |= batch.is_transactional();
  if (batch.has_producer_id() && batch.max_timestamp() > producers_expire_before_)
    needs_rescan_ |= last_offsets_.try_emplace(batch.producer_id(), -1).first->second < batch.last_offset();
  return {};
}

// The other replica has no batch before `end_offset`, and does not know of a loss there. In a copy of the whole log,
// its cleaner has removed them.
Result<void> RepairTask::pass(int64_t end_offset, bool was_salvaged) {
  if (next_ >= end_offset || scope_ == Scope::log) return {};
  const bool is_loss = !digest_ && !was_salvaged;
  const bool stays_damaged = is_loss && !next_damage()->is_gap();
  next_ = end_offset;
  if (stays_damaged) return copy_.append_placeholder();
  accepted_gap_ |= is_loss;
  improved_ = true;
  return {};
}

Result<void> RepairTask::add(BytesView batches, bool compare_epochs, int64_t committed_end) {
  // The other replica's cleaner may have removed a batch for a successor that lies behind this log's end.
  if (scope_ == Scope::log && next_ < old_end_) end_ = std::max(old_end_, committed_end);
  const int64_t end = scope_ == Scope::log ? end_ : next_damage()->end_offset;
  record::BatchScanner scanner(batches);
  for (bool first = true; next_ < end; first = false) {
    const auto batch = scanner.next().value_or(std::nullopt);
    const bool is_intact = batch && batch->crc_valid();
    if (!is_intact && first) return keep();
    if (!is_intact) break;
    // What a salvage puts in the place of lost offsets has no records of a client.
    TRY_VOID(pass(std::min(batch->base_offset(), end), batch->records_count() <= 0 || batch->is_control()));
    if (next_ < end) TRY_VOID(take(*batch, compare_epochs));
  }
  end_ = std::max(end_, copy_.end_offset());
  return advance();
}

Result<void> RepairTask::add_remote(BytesView batches, int64_t segment_end, int64_t committed_end) {
  // The copy could not get the successors behind this log's end.
  if (scope_ == Scope::log && segment_end >= old_end_)
    return fail(ErrorCode::OPERATION_NOT_ATTEMPTED,
                "the log was compacted, and must first fetch beyond the remote tier");
  if (!batches.empty()) return add(batches, false, committed_end);
  if (scope_ == Scope::log) {
    improved_ |= next_damage() && next_damage()->first_offset < segment_end;
    next_ = segment_end;
    end_ = std::max(old_end_, committed_end);
  } else {
    TRY_VOID(pass(std::min(segment_end, next_damage()->end_offset), false));
  }
  last_epoch_ = epochs_.epoch_for_offset(next_ - 1).value_or(-1);
  return advance();
}

Result<void> RepairTask::keep() {
  // Beside a gap, the batch that the other replica cannot send may be in the old segment with a changed offset.
  const VerifyTask& old = sources_.front();
  only_deleted_are_unchecked_ &=
      old.bad && old.bad->empty() && !old.reading.has_gaps && old.reading.next_offset == old.end_offset;
  const int64_t from = next_;
  const int64_t step_end = from + std::max<int64_t>(skipped_, 1);
  const DamagedRange* range = next_damage();
  const int64_t readable_end = range && range->kind != DamagedRange::Kind::headers ? range->first_offset : old_end_;
  if (from >= old_end_) {
    end_ = from;
  } else if (from < readable_end) {
    TRY_VOID(take_old(std::min(step_end, readable_end)));
  } else {
    TRY_VOID(copy_.append_placeholder());
    next_ = from + 1 < range->end_offset ? std::min(step_end, range->end_offset - 1) : range->end_offset;
  }
  skipped_ += next_ - from;
  return advance();
}

Result<void> RepairTask::finish() {
  old_scanner_.reset();
  old_file_.reset();
  // No replica sends a batch before the log start, so the digest stays wrong if such a batch has changed. The size then
  // shows that the other replica has lost none of the later ones.
  const bool has_same_size = copy_.size() == sources_.front().size;
  if (digest_) improved_ = copy_.digest() == digest_ || (!may_widen_ && only_deleted_are_unchecked_ && has_same_size);
  if (!improved_) return {};
  TRY(auto remaining, copy_.finish(end_));
  for (const DamagedRange& old : std::exchange(damage_, std::move(remaining))) {
    const auto overlaps = [&](const DamagedRange& left) { return left.overlaps(old.first_offset, old.end_offset); };
    if (old.length > 0 && std::ranges::any_of(damage_, overlaps)) TRY_VOID(keep_damaged_bytes(folder_.files(), old));
  }
  return {};
}

// A crash before the manifest is changed costs another repair. In the other order it would hide a lost segment.
Result<void> RepairTask::install() {
  if (epochs_.entries() != old_epochs_.entries())
    TRY_VOID(epochs_.write(folder_.files(), folder_.path(leader_epochs_name), true));
  const bool swaps = scope_ == Scope::log || copy_.file_count() > 1;
  if (needs_rescan_ || swaps)
    TRY_VOID(folder_.files().open(folder_.path(segment_file_name(base_offset(), rescan_suffix)), io::OpenMode::create));
  Manifest manifest(folder_);
  TRY(const auto names, folder_.files().list(folder_.directory()));
  TRY_VOID(manifest.load(names));
  TRY_VOID(swaps ? copy_.replace_all(names) : copy_.replace_segment());
  return manifest.forget(base_offset(), end_);
}

}  // namespace castellan::log
