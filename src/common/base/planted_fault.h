// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Known mistakes, each of which can be planted on purpose, to show that the simulator and the explorer would find it. A hook stands
// where the mistake would be made:
//
//   if (planted(Fault::vote_not_saved)) ...            // in the code that it spoils
//   const ScopedFault fault(Fault::vote_not_saved);    // in the simulator, the explorer and tests, never in the server
//
// One variable for the whole process, set before the first thread that looks at it is started. The presets that build the
// program for users define CASTELLAN_WITHOUT_PLANTED_FAULTS. The compiler then removes every hook, and ScopedFault does not exist.

#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace castellan {

// In the order of the table in planted_fault.cc, which has a name and a sentence for each.
enum class Fault : uint8_t {
  none,
  // Elections
  vote_not_saved,
  answer_before_saved,
  vote_granted_twice,
  vote_for_shorter_log,
  vote_by_offset_alone,
  vote_kept_in_later_epoch,
  candidacy_not_saved,
  pre_vote_by_follower,
  half_is_a_majority,
  pre_vote_counted_as_vote,
  candidate_keeps_epoch,
  leader_restarts_as_leader,
  resigned_stays_in_epoch,
  directory_id_ignored,
  vote_forgotten_when_standing,
  epoch_not_saved,
  fetch_timeout_ignored,
  check_quorum_missing,
  removed_leader_gives_up,
  wiped_voter_votes,
  // Replication
  commit_of_earlier_epoch,
  leader_counts_unsynced,
  fetch_before_sync,
  high_watermark_goes_back,
  high_watermark_beyond_log,
  truncates_too_far,
  divergence_not_checked,
  diverging_fetch_counted,
  later_epoch_appended,
  synced_of_any_id,
  observer_counted,
  leader_takes_log_for_committed,
  restart_takes_log_for_committed,
  leader_change_not_written,
  large_batch_refused,
  truncates_to_high_watermark,
  // Changes of the voters
  two_voter_changes,
  voter_change_after_commit,
  voter_change_survives_truncation,
  old_voters_commit,
  removed_leader_counts_itself,
  removed_leader_stays,
  voter_not_probed,
  observer_not_synced,
  own_address_not_told,
  own_address_told_late,
  leader_on_first_listener,
  // Snapshots
  snapshot_without_voters,
  snapshot_of_wrong_epoch,
  snapshot_inside_a_batch,
  snapshot_of_the_tip,
  snapshot_not_synced,
  cleaned_beyond_snapshot,
  download_not_finished,
  // The disk
  failed_sync_ignored,
  lost_pages_believed,
  damage_ignored,
  full_disk_ends_node,
  quorum_state_not_synced,
  directory_not_synced,
  torn_tail_kept,
  truncated_tail_served,
  metadata_hole_taken_for_damage,
  restart_forgets_committed,
  empty_leader_takes_over,
  no_op_tail_refused,
  // The controller
  answer_before_commit,
  answer_on_lost_leadership,
  applied_before_commit,
  claims_before_replay,
  decides_on_committed_image,
  reads_do_not_wait,
  producer_ids_twice,
  broker_epoch_reused,
  fenced_in_first_slice,
  // Feature levels
  downgrade_keeps_credentials,
  downgrade_keeps_directories,
  downgrade_not_atomic,
  level_inside_transaction,
  safe_downgrade_removes,
  level_support_unchecked,
  unsupported_level_applied,
  level_change_without_snapshot,
  downgrade_keeps_segments,
  // Replicas of partitions: found by worlds of brokers
  replica_cut_to_high_watermark,
  replica_epoch_not_told,
  replica_own_epoch_ignored,
  replica_epochs_survive_cut,
  acks_all_before_isr,
  acks_all_without_leadership,
  high_watermark_without_one,
  high_watermark_falls,
  consumers_see_everything,
  isr_shrunk_unasked,
  isr_joined_behind,
  isr_minimum_ignored,
  fetch_diverging_counted,
  elected_out_of_sync,
  sequences_unchecked,
  sequences_survive_cut,
  isr_grown_unheeded,
  lost_power_in_sync,
  added_replica_in_sync,
  fetch_epoch_unchecked,
  sequences_not_copied,
  earlier_life_in_sync,
  lease_from_response,
  lease_waits_for_isr_only,
  lease_survives_disconnect,
  // Transactions: found by worlds of brokers with transactional producers
  markers_before_commit,
  end_answered_early,
  add_answered_early,
  failed_write_kept,
  completion_not_repeated,
  prepared_not_resumed,
  timeouts_not_resumed,
  partitions_not_loaded,
  complete_after_first_marker,
  fence_commits,
  fence_keeps_epoch,
  init_forgets_transaction,
  init_while_prepared,
  added_while_prepared,
  added_in_any_epoch,
  added_partitions_replace,
  end_keeps_epoch,
  ended_in_any_epoch,
  repeated_end_unchecked,
  marker_refusal_ignored,
  leaderless_taken_for_deleted,
  marker_answered_early,
  marker_past_groups,
  aborted_offsets_kept,
  verification_skipped,
  silence_verifies,
  open_in_any_epoch,
  stable_offset_of_newest,
  aborted_index_ends_early,
  open_transactions_not_saved,
  // Storage and the event loop
  failed_append_kept,
  aborted_entry_dropped,
  retention_needs_space,
  offline_log_not_reopened,
  offline_replica_not_deleted,
  compaction_without_backoff,
  compaction_ends_on_shortage,
  failed_flush_not_retried,
  failed_sync_trusted,
  completion_reenters,
  repair_truncates_first,
  damaged_replica_leads,
  empty_epoch_kept,
  markers_dropped_at_once,
  silence_taken_for_pause,
  join_protocol_unchecked,
  refused_batch_overtaken,
  other_api_joins_pipeline,
  refused_request_released,
  batch_follows_lost_batch,
  failure_ends_request_early,
  logs_not_compared,
  lease_without_metadata,
  unsynced_bytes_taken_for_damage,
  compaction_gap_taken_for_loss,
  idle_fetches_not_counted,
  valid_batch_proves_sync,
  duplicate_across_marker,
  reassigned_stray_deleted,
  truncated_records_not_kept,
  recovery_keeps_producer_ids,
  // The journal
  journal_not_awaited,
  journal_cut_omitted,
  journal_entry_before_flush,
  journal_tail_passes_entry,
  journal_stale_group_accepted,
  journal_replay_ignores_epoch,
  move_compares_recovery_points,
  // Several reactors
  waiter_registered_late,
  leader_checked_early,
  transaction_checked_early,
  image_published_late,
  idle_despite_change,
  // The balancer
  balancer_ignores_failure_time,
  balancer_copies_lost_rack,
  balancer_removes_first,
  balancer_keeps_outdated_plan,
  balancer_ignores_running_moves,
  balancer_forgets_throttles,
  balancer_waits_for_dead_broker,
  // Tiered storage
  local_deletion_at_copy_started,
  remote_epochs_unchecked,
  retention_before_catalog_loaded,
  restart_without_producer_snapshot,
  local_deletion_unverified,
  // The election of partition leaders: found by its explorer
  lost_folder_stays_eligible,
  only_last_epoch_compared,
  timeout_without_last_leader,
  silent_broker_elected,
  elected_folder_not_created,
  unsynced_topic_stays_eligible,
  crashed_replica_not_compared,
  stopped_report_ignored,
  count_,
};

struct PlantedFault {
  Fault fault = Fault::none;
  std::string_view name;      // for the command line
  std::string_view sentence;  // what the program does wrong

  // Made by brokers, not by the quorum: another kind of world has them (sim/replicas/).
  bool of_replicas() const { return fault >= Fault::replica_cut_to_high_watermark; }
  bool of_transactions() const { return fault >= Fault::markers_before_commit && fault < Fault::failed_append_kept; }
  // These need failing disks, background work or groups beside replication.
  bool of_cluster() const { return fault >= Fault::failed_append_kept && fault < Fault::balancer_ignores_failure_time; }
  bool of_balancer() const { return fault >= Fault::balancer_ignores_failure_time && fault < Fault::local_deletion_at_copy_started; }
  bool of_tiered_storage() const { return fault >= Fault::local_deletion_at_copy_started && !of_leadership(); }
  bool of_leadership() const { return fault >= Fault::lost_folder_stays_eligible; }
};

// All but `none`.
std::span<const PlantedFault> planted_faults();
std::optional<Fault> find_planted_fault(std::string_view name);
std::string_view name_of(Fault fault);

#ifdef CASTELLAN_WITHOUT_PLANTED_FAULTS

constexpr bool planted(Fault) { return false; }

#else

namespace fault_internal {
inline Fault current = Fault::none;
}

inline bool planted(Fault fault) { return fault_internal::current == fault; }

// Planted while this lives.
class ScopedFault {
 public:
  explicit ScopedFault(Fault fault) : before_(fault_internal::current) { fault_internal::current = fault; }
  ~ScopedFault() { fault_internal::current = before_; }
  ScopedFault(const ScopedFault&) = delete;
  ScopedFault& operator=(const ScopedFault&) = delete;

 private:
  Fault before_;
};

#endif

}  // namespace castellan
