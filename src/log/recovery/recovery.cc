// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/recovery/recovery.h"

namespace castellan::log {

namespace {

Result<void> remove_orphan(LogFolder& folder, const std::string& path) {
  folder.notice(Notice::Level::warning, fmt::format("{} has no segment and is removed", path));
  return folder.files().remove(path);
}

}  // namespace

Result<void> Recovery::restore() {
  SegmentSet& segments = log_.segments;
  // The remote tier may have a copy of what is lost.
  if (options_.only_replica && !log_.config.is_tiered) log_.integrity.accept_losses();
  if (may_be_compacted(options_, log_.config)) log_.integrity.note_compacted();
  if (plan_.contradicts_clean_shutdown) {
    log_.folder.notice(Notice::Level::warning,
                       fmt::format("{} was shut down cleanly at offset {}, but has later segments. Its files may come "
                                   "from different copies, and are checked from that offset on",
                                   log_.folder.directory(), options_.recovery_point));
  }
  TRY_VOID(restore_segments());
  segments.set_start_offset(std::max(options_.log_start_offset, segments.first_offset()));
  if (log_.config.is_tiered && options_.log_start_offset < segments.first_offset())
    log_.remote_start = options_.log_start_offset;
  TRY_VOID(epochs_.load());
  if (options_.only_replica) {
    const auto last_epoch = epochs_.cache().latest();
    known_end_ = std::max({findings_.witnessed_end, last_epoch ? last_epoch->start_offset : 0,
                           findings_.manifest ? findings_.manifest->synced_end : 0});
  }
  const int64_t witnessed_end = std::exchange(known_end_, std::max(known_end_, options_.known_end));
  // The manifest may know segments behind the last file. They are fetched again, or known_end_ passes over them.
  TRY_VOID(log_.manifest.truncate(segments.active_offset()));
  for (const DamagedRange& range : options_.known_damage) log_.integrity.add_known(range);
  log_.is_unchanged_since_clean_stop = !plan_.scan_from;
  if (findings_.has_scan_start && !plan_.scan_from) TRY_VOID(remove_scan_start());
  TRY_VOID(plan_.scan_from ? scan_segments() : walk_tail());
  // What a scan has found may be in the page cache only.
  log_.recovery_point =
      plan_.scan_from ? std::min({plan_.recovery_point, plan_.rebuild_from.value_or(INT64_MAX), segments.end_offset()})
                      : segments.end_offset();
  if (may_be_behind_remote_tier(findings_, options_, log_.config, std::max(witnessed_end, segments.end_offset())))
    known_end_ = witnessed_end;
  const int64_t end = std::max(segments.end_offset(), known_end_);
  TRY(const bool epochs_changed, epochs_.finish(log_.log_start_offset(), end));
  if (epochs_changed) log_.is_unchanged_since_clean_stop = false;
  // The process that ended may have left the file in the page cache only.
  if (plan_.scan_from && log_.config.is_partition && !log_.epochs.cache().entries().empty())
    log_.epochs.mark_unwritten();
  TRY_VOID(record_segments());
  return find_damage();
}

// An empty segment stands for each lost one, and a repair fills it. At the front it also keeps the log start, or this
// replica's followers would delete those records too.
Result<void> Recovery::restore_segments() {
  SegmentSet& segments = log_.segments;
  std::vector<int64_t> to_repair;
  for (const SealedSegment& lost : plan_.lost) {
    if (const auto before = segments.holding(lost.base_offset); before->first < lost.base_offset) {
      // An operator may have put another replica's segment in the place of several.
      TRY(const int64_t end_before, before->second->read_next_offset());
      if (end_before > lost.base_offset && end_before != INT64_MAX) continue;
    }
    log_.folder.notice(Notice::Level::error,
                       fmt::format("{}: the segment files of offsets {} to {} are missing", log_.folder.directory(),
                                   lost.base_offset, lost.end_offset - 1));
    if (!log_.integrity.accepts_loss_of(lost, 0)) to_repair.push_back(lost.base_offset);
  }
  // An empty active segment would hide the loss, so the log continues behind it.
  if (!to_repair.empty() && to_repair.back() > segments.active_offset())
    to_repair.push_back(plan_.lost.back().end_offset);
  TRY_VOID(remove_orphan_indexes());
  for (const int64_t base : to_repair) TRY_VOID(segments.create(base, options_.now));
  // The repair of a lost segment needs its transaction index.
  for (const auto& [base, checksum] : findings_.transaction_indexes) {
    if (findings_.segments.contains(base) || (segments.contains(base) && checksum)) continue;
    TRY_VOID(remove_orphan(log_.folder, log_.folder.path(segment_file_name(base, transaction_index_suffix))));
  }
  if (segments.count() > 0) return {};
  if (options_.had_records) {
    log_.folder.notice(
        Notice::Level::error,
        fmt::format("{} has held records, but none of its segment files is there any more", log_.folder.directory()));
  }
  return segments.create(restart_offset(findings_, options_, log_.config), options_.now);
}

Result<void> Recovery::remove_orphan_indexes() {
  for (const auto& [base, files] : findings_.index_files) {
    if (findings_.segments.contains(base)) continue;
    for (const std::string_view suffix : {index_suffix, time_index_suffix}) {
      const std::string path = log_.folder.path(segment_file_name(base, suffix));
      if (log_.folder.files().exists(path)) TRY_VOID(remove_orphan(log_.folder, path));
    }
  }
  return {};
}

// Returns whether the segment needs a repair. An only replica reports the loss, and accepts it.
Result<bool> Recovery::lacks_unrecorded_end(SegmentSet::Iterator at) {
  const int64_t end = log_.segments.end_of(at);
  if (at->first < plan_.contiguous_from.value_or(INT64_MAX) || end <= log_.segments.start_offset()) return false;
  const auto scanned = scanned_.find(at->first);
  TRY(const int64_t next, scanned != scanned_.end() ? scanned->second.next_offset : at->second->read_next_offset());
  at->second->let_go();
  const bool has_bad_end =
      std::ranges::any_of(bad_, [&](const auto& bad) { return bad.first == at->first && !bad.second.good_follows; });
  // A follower rolls past a gap of compaction that no segment can span.
  if (next >= end || has_bad_end || end - next > INT32_MAX) return false;
  if (!options_.only_replica) return true;
  log_.folder.notice(Notice::Level::error, fmt::format("offsets {} to {} are missing behind the end of {}", next,
                                                       end - 1, at->second->path()));
  return false;
}

// Each sealed segment gets an entry. Below Plan::contiguous_from, one without an entry is taken as it is.
Result<void> Recovery::record_segments() {
  if (!log_.config.is_partition) return {};
  const SegmentSet& segments = log_.segments;
  if (findings_.manifest) {
    for (const auto& [base, entry] : findings_.manifest->segments) {
      if (!segments.contains(base)) log_.manifest.erase(base);
    }
  }
  for (auto at = segments.begin(); segments.is_sealed(at); ++at) {
    const SealedSegment* known = log_.manifest.find(at->first);
    SealedSegment entry = known ? *known : SealedSegment{.base_offset = at->first, .size = at->second->size()};
    const int64_t end = segments.end_of(at);
    // An entry does not grow over a lost segment. If that one is restored, it would seem to be merged into this one.
    entry.end_offset = known && known->size == at->second->size() ? std::min(known->end_offset, end) : end;
    if (scanned_.contains(at->first)) {
      TRY(const auto* aborted, at->second->aborted());
      entry.transaction_index_checksum = TransactionIndex::checksum(*aborted);
    } else if (const auto index = findings_.transaction_indexes.find(at->first);
               !known && index != findings_.transaction_indexes.end()) {
      entry.transaction_index_checksum = index->second.value_or(0);
    }
    TRY(const bool lacks_end, lacks_unrecorded_end(at));
    if (lacks_end || findings_.marked_gaps.contains(end)) entry.size = SealedSegment::unknown_size;
    log_.manifest.record(entry);
  }
  return {};
}

Result<void> Recovery::find_damage() {
  const SegmentSet& segments = log_.segments;
  Integrity& integrity = log_.integrity;
  for (const auto& [base, bad] : bad_) integrity.add(segments.find(base), bad);
  for (auto at = segments.begin(); at != segments.end(); ++at) {
    const SealedSegment* entry = log_.manifest.find(at->first);
    if (const auto scanned = scanned_.find(at->first); scanned != scanned_.end()) {
      integrity.compare_with_manifest(at, scanned->second);
    } else if (plan_.suspects.contains(at->first) || (entry && entry->size != at->second->size())) {
      TRY_VOID(producers_.check_cancelled());
      TRY_VOID(integrity.verify_now(at));
    }
  }
  integrity.drop_if([&](const DamagedRange& range) {
    return range.first_offset > segments.end_offset() || !log_.folder.files().exists(range.file);
  });
  return {};
}

Result<void> Recovery::load_producers() {
  if (plan_.scan_from) return {};
  return ProducerReplay(log_, options_.now, log_.segments.end_offset()).replay_all(is_tail_verified_);
}

Result<void> Recovery::finish() {
  const SegmentSet& segments = log_.segments;
  const int64_t end = segments.end_offset();
  log_.high_watermark = std::clamp(options_.high_watermark, segments.start_offset(), end);
  log_.inherited_end = options_.is_reopened ? std::min(options_.inherited_end, end) : end;
  TRY_VOID(load_producers());
  log_.producers.expire(options_.now.milliseconds, log_.config.producer_id_expiration_ms);
  log_.producers.on_high_watermark(log_.high_watermark);
  // Snapshots that belong to no segment go, but for the newest.
  TRY_VOID(log_.snapshots.remove_if([&](int64_t at) { return at > end || (at < end && !segments.contains(at)); }));
  for (auto at = segments.begin(); segments.is_sealed(at); ++at) {
    const auto indexes = findings_.index_files.find(at->first);
    const bool has_both = indexes != findings_.index_files.end() && indexes->second == 2;
    const bool was_sealed = findings_.segments.upper_bound(at->first) != findings_.segments.end();
    if (!has_both && was_sealed && at->second->size() > 0 && !scanned_.contains(at->first))
      log_.segments.note_unindexed(at);
  }
  return plan_.rewrites_unsynced ? log_.folder.files().remove(log_.folder.path(failed_sync_mark)) : Result<void>{};
}

}  // namespace castellan::log
