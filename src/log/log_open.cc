// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Opening a log: the steps of its recovery (log/recovery/plan.h), and those that need an open log.

#include <tuple>

#include "log/leftovers.h"
#include "log/log.h"
#include "log/recovery/recovery.h"
#include "log/recovery/superseded.h"
#include "log/recovery/survey.h"
#include "log/start_mark.h"
#include "protocol/record/builder.h"

namespace castellan::log {

Result<std::unique_ptr<Log>> Log::open(io::FileSystem& files, std::string directory, const LogConfig& config,
                                       const OpenOptions& options) {
  if (options.listing.empty()) TRY_VOID(files.make_directories(directory));
  std::unique_ptr<Log> log(new Log(files, std::move(directory), config));
  const auto recovered = log->recover(options);
  if (options.sync_failed != nullptr && log->folder().sync_failed()) *options.sync_failed = true;
  TRY_VOID(recovered);
  log->let_go();
  return log;
}

Result<void> Log::recover(const OpenOptions& options) {
  TRY(const auto entries, remove_leftovers(folder().files(), folder().directory(), options.listing));
  const int64_t marked_start = find_start_mark(entries);
  if (marked_start >= 0 && marked_start <= options.log_start_offset && !options.is_reopened)
    TRY_VOID(remove_start_mark(folder()));
  OpenOptions marked = options;
  marked.log_start_offset = std::max(options.log_start_offset, marked_start);
  TRY(Findings findings, survey(parts_, entries, options.now));
  // No stop has closed this folder. It may have crashed in another directory, or an open may have failed in its replay.
  if (!findings.moved_entries.empty() && std::exchange(marked.clean_shutdown, false))
    marked.has_unsynced_truncation = true;
  TRY_VOID(set_superseded_segments_aside(parts_, marked, findings));
  const Plan plan = decide(findings, marked, config());
  Recovery recovery(parts_, marked, findings, plan);
  TRY_VOID(recovery.restore());
  last_flush_ms_ = options.now.milliseconds;
  if (options.journal || !findings.moved_entries.empty()) {
    TRY_VOID(recovery.load_producers());
    TRY_VOID(replay_journal(*this, findings.moved_entries, options));
  }
  if (log_end_offset() < log_start_offset()) {
    folder().notice(Notice::Level::warning,
                    fmt::format("{} ends at offset {}, before its start offset {}: it begins again there",
                                folder().directory(), log_end_offset(), log_start_offset()));
    TRY_VOID(truncate_fully_and_start_at(log_start_offset()));
  }
  const bool has_lost_end = log_end_offset() < recovery.known_end();
  if (has_lost_end) {
    TRY_VOID(recovery.load_producers());  // A roll writes their snapshot.
    TRY_VOID(continue_at(recovery.known_end(), options.now));
  }
  if (log_end_offset() < options.known_end) lost_end_ = options.known_end;
  TRY_VOID(recovery.finish());
  trust_stored_high_watermark(options.trusts_stored_high_watermark);
  if (!findings.moved_entries.empty()) {
    // No cut reaches these files, so they must be gone before the log can be truncated.
    TRY_VOID(flush());
    for (const std::string& name : findings.moved_entries) TRY_VOID(folder().files().remove(folder().path(name)));
    TRY_VOID(folder().files().sync_directory(folder().directory()));
  }
  // If the flush fails, the marks stay, and the next open does the same work again.
  if ((has_lost_end || plan.rebuild_from || !findings.old_marks.empty()) && flush()) {
    for (const int64_t base : findings.rescans)
      TRY_VOID(folder().files().remove(folder().path(segment_file_name(base, rescan_suffix))));
    for (const std::string& name : findings.old_marks) {
      if (!parts_.manifest.is_unwritten()) TRY_VOID(folder().files().remove(folder().path(name)));
    }
  }
  return parts_.usable();
}

// Files went while the node was down, or were never synced when the machine stopped. Offsets that readers have seen are
// not used again.
Result<void> Log::continue_at(int64_t known_end, WallTime now) {
  folder().notice(Notice::Level::error,
                  fmt::format("{}: the records from offset {} to {} are gone, their files are not there any more; it "
                              "goes on at offset {}",
                              folder().directory(), log_end_offset(), known_end - 1, known_end));
  if (log_end_offset() == log_start_offset() && !config().is_tiered) return truncate_fully_and_start_at(known_end);
  // Consumers and new replicas learn from an empty batch, as compaction leaves them, that nothing comes before the
  // log's end.
  const int64_t last = known_end - 1;
  const int32_t epoch = leader_epochs().epoch_for_offset(last).value_or(record::no_leader_epoch);
  const Bytes empty = record::BatchBuilder({.base_offset = last, .leader_epoch = epoch}).finish(last);
  auto filled = append_as_follower(empty, now);
  if (filled) return {};
  if (parts_.failed || !io::is_no_space(filled.error())) return unexpected(std::move(filled).error());
  TRY_VOID(roll_at(known_end, now));
  parts_.segments.set_end_offset(known_end);
  parts_.has_unrecorded_gap = true;
  return {};
}

}  // namespace castellan::log
