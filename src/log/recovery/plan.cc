// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/recovery/plan.h"

#include "common/base/planted_fault.h"

namespace castellan::log {

namespace {

Survived what_survived(const Findings& findings, const OpenOptions& options, const LogConfig& config) {
  const bool sync_failed = findings.has_failed_sync || options.rewrite_unsynced;
  if ((options.clean_shutdown || options.is_reopened) && !sync_failed) return Survived::everything;
  // Many batches share one sync, and its pages reach the disk in any order. So a valid batch proves nothing.
  if (planted(Fault::valid_batch_proves_sync) && config.flush_messages == 1) return Survived::every_append;
  return config.is_partition ? Survived::synced_bytes : Survived::every_append;
}

void compare_segments(const Findings& findings, const OpenOptions& options, const LogConfig& config, Plan& plan) {
  int64_t active = findings.segments.empty() ? -1 : findings.segments.rbegin()->first;
  // No leader refills the end of an only replica, but the remote tier may have the sealed segments that it has lost.
  if (config.is_tiered && options.only_replica && active >= 0) active = INT64_MAX;
  for (const auto& [base, entry] : findings.manifest->segments) {
    if (base >= active || entry.end_offset <= options.log_start_offset) continue;
    const auto file = findings.segments.find(base);
    if (file == findings.segments.end()) {
      plan.lost.push_back(entry);
    } else if (file->second == entry.size) {
      const auto index = findings.transaction_indexes.find(base);
      const auto checksum = index == findings.transaction_indexes.end() ? std::optional(0U) : index->second;
      if (checksum != entry.transaction_index_checksum) plan.rebuild_from = plan.rebuild_from.value_or(base);
    }
  }
  plan.suspects.insert(findings.manifest->damaged.begin(), findings.manifest->damaged.end());
}

// The checkpoints and the manifest may be older than the segments. Then another segment may be an old copy too.
void compare_ages(const Findings& findings, const OpenOptions& options, const LogConfig& config, Plan& plan) {
  if (!config.is_partition || options.is_reopened || findings.segments.size() < 2) return;
  const auto behind_recovery_point = findings.segments.upper_bound(options.recovery_point);
  plan.contradicts_clean_shutdown =
      options.clean_shutdown && options.recovery_point > 0 && behind_recovery_point != findings.segments.end();
  if (findings.manifest) plan.contiguous_from = findings.manifest->synced_end;
  else if (!may_be_compacted(options, config) && (plan.contradicts_clean_shutdown || findings.manifest_files > 1))
    plan.contiguous_from = 0;
}

}  // namespace

bool may_be_compacted(const OpenOptions& options, const LogConfig& config) {
  return config.cleanup_compact || options.compacted_end > 0 || options.was_compacted;
}

Plan decide(const Findings& findings, const OpenOptions& options, const LogConfig& config) {
  const int64_t manifest_end = findings.manifest ? findings.manifest->synced_end : 0;
  Plan plan{.survived = what_survived(findings, options, config),
            .has_manifest = findings.manifest.has_value(),
            .recovery_point = std::max(options.recovery_point, manifest_end),
            .rewrites_unsynced = findings.has_failed_sync || options.rewrite_unsynced,
            .suspects = findings.marked_damaged};
  plan.synced_end = std::max(plan.recovery_point, options.compacted_end);
  // After a power failure a gap above the cleaner's checkpoint is more likely a loss, which another replica can fill.
  plan.keeps_gaps = !findings.manifest && (options.only_replica || !config.is_partition);
  if (findings.manifest) compare_segments(findings, options, config, plan);
  compare_ages(findings, options, config, plan);
  const auto rebuild_from = [&plan](int64_t base) {
    plan.rebuild_from = std::min(base, plan.rebuild_from.value_or(base));
  };
  for (const auto& [base, checksum] : findings.transaction_indexes) {
    if (!checksum && findings.segments.contains(base)) rebuild_from(base);
  }
  // Local retention marks the last offset that it deletes. A crash may leave that damaged segment in place, and a scan
  // across it would replace the correct snapshot behind it.
  for (const int64_t mark : findings.rescans) {
    const auto next = findings.segments.lower_bound(mark);
    rebuild_from(config.is_tiered && next != findings.segments.end() && next->first - 1 == mark ? next->first : mark);
  }
  const bool is_clean = options.clean_shutdown && !plan.contradicts_clean_shutdown;
  if (is_clean && !plan.rewrites_unsynced && !plan.rebuild_from) return plan;
  // The checkpoint alone does not prove that the indexes of the segment before it were synced. The manifest does.
  const int64_t first_unsynced = std::max(options.recovery_point - 1, manifest_end);
  plan.scan_from = std::min(first_unsynced, plan.rebuild_from.value_or(first_unsynced));
  plan.may_use_scan_start = findings.has_scan_start && plan.survived == Survived::synced_bytes && !plan.rebuild_from &&
                            !plan.rewrites_unsynced && plan.suspects.empty() && options.known_damage.empty();
  return plan;
}

// A segment at the log start would hide the remote tier, and an only replica has no leader that corrects it. It
// continues where its active segment began.
int64_t restart_offset(const Findings& findings, const OpenOptions& options, const LogConfig& config) {
  if (!config.is_tiered || !options.only_replica) return options.log_start_offset;
  std::optional<int64_t> active = findings.first_snapshot;
  if (!findings.index_files.empty()) active = findings.index_files.rbegin()->first;
  if (findings.manifest && !findings.manifest->segments.empty())
    active = std::max(active.value_or(0), findings.manifest->segments.rbegin()->second.end_offset);
  return std::max(options.log_start_offset, active.value_or(options.is_reopened ? options.known_end : 0));
}

bool may_be_behind_remote_tier(const Findings& findings, const OpenOptions& options, const LogConfig& config,
                               int64_t witnessed_end) {
  if (!config.is_tiered || !options.only_replica || options.is_reopened) return false;
  const bool is_empty = findings.segments.empty() && witnessed_end <= options.log_start_offset;
  return is_empty || witnessed_end < options.recovery_point;
}

// The first row that fits decides.
//
//   flaw             synced   survived       also                                        verdict
//   missing offsets  yes                                                                 keep
//                    no       everything                                                 keep
//                    no                      Plan::keeps_gaps                            keep
//                    no                                                                  truncate
//   invalid bytes    yes                                                                 damage
//                    no       everything     a batch or a segment follows                damage
//                    no       every append   a batch follows                             damage
//                    no       every append   a segment follows, and no manifest          damage
//                    no                                                                  truncate
//
// With a manifest, a later segment proves nothing: the flush that had synced any of it would have recorded this one.
Verdict decide(const Flaw& flaw, const Plan& plan) {
  const bool is_synced = flaw.offset < plan.synced_end;
  if (flaw.kind == Flaw::Kind::missing_offsets)
    return is_synced || plan.survived == Survived::everything || plan.keeps_gaps ? Verdict::keep : Verdict::truncate;
  if (is_synced) return Verdict::damage;
  const bool anything_follows = flaw.batch_follows || flaw.segment_follows;
  if (planted(Fault::unsynced_bytes_taken_for_damage) && anything_follows) return Verdict::damage;
  switch (plan.survived) {
    case Survived::everything: return anything_follows ? Verdict::damage : Verdict::truncate;
    case Survived::every_append:
      return flaw.batch_follows || (flaw.segment_follows && !plan.has_manifest) ? Verdict::damage : Verdict::truncate;
    case Survived::synced_bytes: break;
  }
  return Verdict::truncate;
}

}  // namespace castellan::log
