// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/recovery/survey.h"

#include "log/segment.h"
#include "log/truncated_files.h"

namespace castellan::log {

namespace {

// The end of a segment by its offset index, as far as that makes sense.
Result<int64_t> indexed_end(const LogFolder& folder, int64_t base) {
  OffsetIndex offsets(folder.files(), folder.path(segment_file_name(base, index_suffix)), base);
  TRY(const bool is_sane, offsets.sane(UINT32_MAX));
  TRY(const auto last, offsets.last());
  return is_sane && last ? last->offset + 1 : base;
}

Result<void> read_transaction_index(LogFolder& folder, int64_t base, Findings& findings) {
  const auto entries =
      TransactionIndex::read(folder.files(), folder.path(segment_file_name(base, transaction_index_suffix)));
  if (!entries && entries.error().code != ErrorCode::CORRUPT_MESSAGE) return unexpected(entries.error());
  if (!entries) folder.notice(Notice::Level::warning, entries.error().message);
  findings.transaction_indexes[base] = entries ? std::optional(TransactionIndex::checksum(*entries)) : std::nullopt;
  return {};
}

}  // namespace

Result<Findings> survey(LogParts& log, std::span<const io::DirectoryEntry> entries, WallTime now) {
  LogFolder& folder = log.folder;
  log.snapshots.use_listing(entries);
  TRY_VOID(log.manifest.load(entries));
  Findings findings;
  if (log.manifest.has_file()) findings.manifest = log.manifest.content();
  for (const auto& entry : entries) {
    findings.has_failed_sync |= entry.name == failed_sync_mark;
    findings.has_scan_start |= entry.name == scan_start_name;
    findings.manifest_files += entry.name.ends_with(manifest_suffix) ? 1 : 0;
    if (entry.name == "castellan.stale-epochs") {
      findings.old_marks.push_back(entry.name);
      findings.has_stale_epochs = true;
    }
    const auto base = parse_segment_file_name(entry.name);
    if (!base || entry.is_directory) continue;
    const std::string_view suffix = std::string_view(entry.name).substr(entry.name.find('.'));
    if (suffix == log_suffix) {
      // Only the last segment stays open, because each recovery reads it.
      if (log.segments.count() > 0) log.segments.active().let_go();
      TRY(auto segment, Segment::open_and_hold(folder.files(), folder.directory(), *base, false, now.milliseconds));
      if (segment->size() == 0) segment->let_go();
      findings.segments[*base] = segment->size();
      log.segments.insert(std::move(segment));
    } else if (suffix == index_suffix || suffix == time_index_suffix) {
      ++findings.index_files[*base];
    } else if (suffix == transaction_index_suffix) {
      TRY_VOID(read_transaction_index(folder, *base, findings));
    } else if (suffix == snapshot_suffix) {
      findings.witnessed_end = *base;
      findings.first_snapshot = findings.first_snapshot.value_or(*base);
    } else if (suffix == rescan_suffix) {
      findings.rescans.insert(*base);
    } else if (suffix.ends_with(moved_entries_suffix)) {
      findings.moved_entries.push_back(entry.name);
    } else if (suffix.ends_with(truncated_suffix)) {
      note_truncated_file(folder, entry.name);
    } else if (suffix == ".damaged" || suffix == ".gap" || suffix == ".unconfirmed") {
      findings.old_marks.push_back(entry.name);
      (suffix == ".damaged" ? findings.marked_damaged : findings.marked_gaps).insert(*base);
    }
  }
  if (findings.index_files.empty()) return findings;
  const int64_t last_indexed = findings.index_files.rbegin()->first;
  const bool is_beyond_log = findings.segments.empty() || last_indexed > findings.segments.rbegin()->first;
  if (is_beyond_log && last_indexed < INT64_MAX - INT32_MAX) {
    TRY(const int64_t end, indexed_end(folder, last_indexed));
    findings.witnessed_end = std::max(findings.witnessed_end, end);
  }
  return findings;
}

}  // namespace castellan::log
