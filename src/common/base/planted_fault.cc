// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/base/planted_fault.h"

#include <algorithm>
#include <array>

namespace castellan {
namespace {

using enum Fault;

constexpr std::array faults = std::to_array<PlantedFault>({
    {vote_not_saved, "vote-not-saved", "A granted vote, with the epoch that it belongs to, is not written to quorum-state, so a voter that restarts votes again."},
    {answer_before_saved, "answer-before-saved", "Votes and requests leave before the election state that they rest on is on disk."},
    {vote_granted_twice, "vote-granted-twice", "A voter grants its vote to everybody who asks in an epoch."},
    {vote_for_shorter_log, "vote-for-shorter-log", "A vote is granted without a look at the candidate's log."},
    {vote_by_offset_alone, "vote-by-offset-alone", "Two logs are compared by their end offset, not by their last epoch first."},
    {vote_kept_in_later_epoch, "vote-kept-in-later-epoch", "A vote stays when a later epoch is seen, and is granted there again without a look at the log."},
    {candidacy_not_saved, "candidacy-not-saved", "A candidate does not write its vote for itself to quorum-state."},
    {pre_vote_by_follower, "pre-vote-by-follower", "A voter that hears from its leader grants pre-votes all the same, so leadership is not stable (KAFKA-18439)."},
    {half_is_a_majority, "half-is-a-majority", "Half of an even number of voters is taken for a majority."},
    {pre_vote_counted_as_vote, "pre-vote-counted-as-vote", "Answers to an earlier role's questions still count, so a late pre-vote becomes a vote."},
    {candidate_keeps_epoch, "candidate-keeps-epoch", "A candidate stands in the epoch that it is in, not in the next one."},
    {leader_restarts_as_leader, "leader-restarts-as-leader", "A leader that was restarted goes on leading in its epoch, with a log that may have lost its end."},
    {resigned_stays_in_epoch, "resigned-stays-in-epoch", "A leader that has resigned takes part in its own epoch again, with a vote to give (KAFKA-18379)."},
    {directory_id_ignored, "directory-id-ignored", "A node whose disk was replaced passes for the voter that had its id (KIP-853)."},
    {vote_forgotten_when_standing, "vote-forgotten-when-standing", "A voter that begins to ask for pre-votes forgets whom it voted for in its epoch."},
    {epoch_not_saved, "epoch-not-saved", "A later epoch that a voter hears of is not written to quorum-state, so that after a restart it takes part in one that it had left."},
    {fetch_timeout_ignored, "fetch-timeout-ignored", "A follower that hears nothing of its leader goes on waiting."},
    {check_quorum_missing, "check-quorum-missing", "A leader that no majority fetches from leads on (KIP-835)."},
    {removed_leader_gives_up, "removed-leader-gives-up", "A leader whose removal is not committed does not stand again, though nobody else can win against its log (Raft's dissertation, 4.2.2)."},
    {wiped_voter_votes, "wiped-voter-votes", "A voter that lost what it acknowledged votes by what it has left."},

    {commit_of_earlier_epoch, "commit-of-earlier-epoch", "A leader commits records of earlier epochs by counting, before one of its own epoch (Raft, 5.4.2)."},
    {leader_counts_unsynced, "leader-counts-unsynced", "A leader counts itself for the high watermark before its own sync."},
    {fetch_before_sync, "fetch-before-sync", "A follower fetches on, and so acknowledges, before what it has is on disk."},
    {high_watermark_goes_back, "high-watermark-goes-back", "A lower high watermark is believed and published (KAFKA-14825)."},
    {high_watermark_beyond_log, "high-watermark-beyond-log", "A follower takes the leader's high watermark although its own log ends before it."},
    {truncates_too_far, "truncates-too-far", "A follower whose log diverges cuts the whole epoch, below what is committed."},
    {divergence_not_checked, "divergence-not-checked", "A leader does not compare the epoch of a follower's last record with its own log."},
    {diverging_fetch_counted, "diverging-fetch-counted", "A fetch at a position that is not in the leader's log counts as an acknowledgement."},
    {later_epoch_appended, "later-epoch-appended", "A slow Fetch answer brings batches of a later epoch than it was asked in, and they are appended (KAFKA-18723)."},
    {synced_of_any_id, "synced-of-any-id", "Whatever was synced last, a running sync of the log counts as done."},
    {observer_counted, "observer-counted", "Replicas that are no voters count for the high watermark."},
    {leader_takes_log_for_committed, "leader-takes-log-for-committed", "A new leader takes everything in its log for committed."},
    {restart_takes_log_for_committed, "restart-takes-log-for-committed", "A node that restarts takes everything in its log for committed."},
    {leader_change_not_written, "leader-change-not-written", "A new leader does not begin its epoch with a record of its own, so nothing is committed until a client writes."},
    {large_batch_refused, "large-batch-refused", "A follower refuses a batch above a limit of its own, which the leader took (KAFKA-17375, KAFKA-9617)."},
    {truncates_to_high_watermark, "truncates-to-high-watermark", "A follower cuts its log to its own high watermark when it hears of a new leader (KIP-101)."},

    {two_voter_changes, "two-voter-changes", "A voter change begins although the one before is not committed (KAFKA-17147)."},
    {voter_change_after_commit, "voter-change-after-commit", "A new voter set is in force when it is committed, not when it is appended."},
    {voter_change_survives_truncation, "voter-change-survives-truncation", "A voter set stays in force when its record is truncated away."},
    {old_voters_commit, "old-voters-commit", "A leader goes on counting the voters that were before the change."},
    {removed_leader_counts_itself, "removed-leader-counts-itself", "A leader that is no voter any more counts itself for the high watermark."},
    {removed_leader_stays, "removed-leader-stays", "A leader leads on although its removal is committed."},
    {voter_not_probed, "voter-not-probed", "A voter is added without asking whether anybody is at the address given."},
    {observer_not_synced, "observer-not-synced", "A controller that is no voter does not sync what it fetches, although the leader may count it as a voter already."},
    {own_address_not_told, "own-address-not-told", "A voter whose address has changed does not send the new address to the leader."},
    {own_address_told_late, "own-address-told-late", "A voter with a new address sends it after two fetch timeouts, and is ready before that."},
    {leader_on_first_listener, "leader-on-first-listener", "A request on another listener gets the leader's address on the first listener."},

    {snapshot_without_voters, "snapshot-without-voters", "A log that begins anew at a snapshot forgets who the voters are."},
    {snapshot_of_wrong_epoch, "snapshot-of-wrong-epoch", "A snapshot is named after the current epoch, not after that of its last record."},
    {snapshot_inside_a_batch, "snapshot-inside-a-batch", "A snapshot ends one record before the end of a batch."},
    {snapshot_of_the_tip, "snapshot-of-the-tip", "The active controller snapshots what it has proposed, committed or not."},
    {snapshot_not_synced, "snapshot-not-synced", "A snapshot gets its name before its bytes are on disk."},
    {cleaned_beyond_snapshot, "cleaned-beyond-snapshot", "The log is deleted up to what is committed, not up to what a snapshot covers."},
    {download_not_finished, "download-not-finished", "A crash between a snapshot's download and the log's new beginning is not made good at the next start."},

    {failed_sync_ignored, "failed-sync-ignored", "A sync of the log that failed counts as done."},
    {lost_pages_believed, "lost-pages-believed", "A node that ended by a failed sync is started again, and trusts what the page cache still shows."},
    {damage_ignored, "damage-ignored", "Damage in the metadata log is neither truncated nor left behind."},
    {full_disk_ends_node, "full-disk-ends-node", "A snapshot that finds no disk space stops the node."},
    {quorum_state_not_synced, "quorum-state-not-synced", "quorum-state is replaced without a sync of the new file."},
    {directory_not_synced, "directory-not-synced", "The directory is not synced after a file was put into its place (KAFKA-13391)."},
    {torn_tail_kept, "torn-tail-kept", "A batch that a power cut has torn is not cut off the log."},
    {truncated_tail_served, "truncated-tail-served", "Batches that were truncated away are still served from memory."},
    {metadata_hole_taken_for_damage, "metadata-hole-taken-for-damage", "A hole in the unacknowledged end of the metadata log counts as damage."},
    {restart_forgets_committed, "restart-forgets-committed", "After a restart, a replica truncates its metadata log below its snapshot."},
    {empty_leader_takes_over, "empty-leader-takes-over", "A leader raises its epoch above that of a replica whose log has later epochs than its own."},
    {no_op_tail_refused, "no-op-tail-refused", "A replica refuses a leader that lacks its committed NoOpRecords."},

    {answer_before_commit, "answer-before-commit", "The controller answers when it has decided, not when that is committed."},
    {answer_on_lost_leadership, "answer-on-lost-leadership", "A controller that loses its leadership answers what waits as if it were committed."},
    {applied_before_commit, "applied-before-commit", "Standby controllers and brokers apply records before they are committed."},
    {claims_before_replay, "claims-before-replay", "A new leader's controller is active before it has applied everything before its epoch."},
    {decides_on_committed_image, "decides-on-committed-image", "The controller decides on what is committed, not on what it has already proposed, so one topic is created twice."},
    {reads_do_not_wait, "reads-do-not-wait", "An answer that rests on records which are not committed does not wait for them."},
    {producer_ids_twice, "producer-ids-twice", "Two brokers are given the same block of producer ids."},
    {broker_epoch_reused, "broker-epoch-reused", "A broker that registers anew gets the epoch that it had before."},
    {fenced_in_first_slice, "fenced-in-first-slice", "A broker is fenced with the first slice of its partition changes, so after a failover it still leads the remaining partitions."},

    {downgrade_keeps_credentials, "downgrade-keeps-credentials", "A lossy downgrade keeps the SCRAM credentials that the lower level cannot store."},
    {downgrade_keeps_directories, "downgrade-keeps-directories", "A lossy downgrade keeps the directory assignments that the lower level cannot store."},
    {downgrade_not_atomic, "downgrade-not-atomic", "A lossy downgrade of several batches is written without a metadata transaction."},
    {level_inside_transaction, "level-inside-transaction", "A level without metadata transactions is written before the end of the open transaction."},
    {safe_downgrade_removes, "safe-downgrade-removes", "A downgrade removes metadata although the request did not ask for an unsafe one."},
    {level_support_unchecked, "level-support-unchecked", "A level is finalized although a registered node does not support it."},
    {unsupported_level_applied, "unsupported-level-applied", "A node continues at a level that it does not support."},
    {level_change_without_snapshot, "level-change-without-snapshot", "A node writes no snapshot when a feature level changes."},
    {downgrade_keeps_segments, "downgrade-keeps-segments", "The segments from before a downgrade stay in the metadata log."},

    {replica_cut_to_high_watermark, "replica-cut-to-high-watermark", "A follower truncates its log to its high watermark when it gets a new leader (KIP-101 undone)."},
    {replica_epoch_not_told, "replica-epoch-not-told", "A follower does not send the epoch of its last record, so the leader cannot see that their logs diverge (KIP-279 undone)."},
    {replica_own_epoch_ignored, "replica-own-epoch-ignored", "A follower truncates where the leader's epoch ends, although its own records of that epoch end earlier."},
    {replica_epochs_survive_cut, "replica-epochs-survive-cut", "An epoch without records stays at the end of a follower's log when the leader does not know it."},
    {acks_all_before_isr, "acks-all-before-isr", "Records are acknowledged to acks=all when the leader has them."},
    {acks_all_without_leadership, "acks-all-without-leadership", "A former leader acknowledges records that still wait for replication."},
    {high_watermark_without_one, "high-watermark-without-one", "The high watermark does not wait for one of the replicas in sync."},
    {high_watermark_falls, "high-watermark-falls", "The high watermark of a leader goes back with a follower's log."},
    {consumers_see_everything, "consumers-see-everything", "Consumers are given records that are not committed."},
    {isr_shrunk_unasked, "isr-shrunk-unasked", "A leader counts a smaller ISR that the controller has not granted yet (KIP-497 undone)."},
    {isr_joined_behind, "isr-joined-behind", "A follower joins the ISR although it lacks committed records."},
    {isr_minimum_ignored, "isr-minimum-ignored", "Records are committed though fewer than min.insync.replicas have them (KIP-966 undone)."},
    {fetch_diverging_counted, "fetch-diverging-counted", "A follower whose log diverges from the leader's counts as caught up."},
    {elected_out_of_sync, "elected-out-of-sync", "The controller elects replicas that are not in sync."},
    {sequences_unchecked, "sequences-unchecked", "A batch that an idempotent producer sends again is appended again."},
    {sequences_survive_cut, "sequences-survive-cut", "Batches that were truncated from a follower's log stay in its producer state."},
    {isr_grown_unheeded, "isr-grown-unheeded", "A leader does not wait for a follower that is about to join the ISR (KIP-497 undone)."},
    {lost_power_in_sync, "lost-power-in-sync", "A replica whose broker ended without a clean shutdown still counts as having all committed records (KIP-966 undone)."},
    {added_replica_in_sync, "added-replica-in-sync", "A replica that a reassignment adds is in the ISR from the start."},
    {fetch_epoch_unchecked, "fetch-epoch-unchecked", "A leader takes fetches of any leader epoch for those of its own, and does not compare the logs then (KIP-320 undone)."},
    {sequences_not_copied, "sequences-not-copied", "A follower does not learn from the records that it copies what their producers wrote last."},
    {earlier_life_in_sync, "earlier-life-in-sync", "The controller lets a replica into the ISR for what its broker had in an earlier broker epoch (KIP-903 undone)."},
    {lease_from_response, "lease-from-response", "The broker lease is counted from the heartbeat's response instead of from its sending."},
    {lease_waits_for_isr_only, "lease-waits-for-isr-only", "A leader without a lease waits for the ISR only, not for every electable replica."},
    {lease_survives_disconnect, "lease-survives-disconnect", "A broken heartbeat connection does not end the broker lease."},
    {markers_before_commit, "markers-before-commit", "Markers are sent before the record that decides the transaction is committed."},
    {end_answered_early, "end-answered-early", "The EndTxn response is sent before its record is committed."},
    {add_answered_early, "add-answered-early", "A partition counts as added before its record is committed."},
    {failed_write_kept, "failed-write-kept", "What the coordinator could not write stays in its memory."},
    {completion_not_repeated, "completion-not-repeated", "A transaction whose last record could not be written stays prepared."},
    {prepared_not_resumed, "prepared-not-resumed", "A new coordinator does not send the markers of prepared transactions."},
    {timeouts_not_resumed, "timeouts-not-resumed", "A new coordinator does not look for transactions that have timed out."},
    {partitions_not_loaded, "partitions-not-loaded", "A new coordinator does not know the partitions of open transactions."},
    {complete_after_first_marker, "complete-after-first-marker", "A transaction is complete when one leader has written its markers."},
    {fence_commits, "fence-commits", "The transaction of a fenced producer is committed."},
    {fence_keeps_epoch, "fence-keeps-epoch", "A transaction that timed out is aborted in its own epoch, so that its producer goes on with the rest of it."},
    {init_forgets_transaction, "init-forgets-transaction", "A new instance of a producer leaves the open transaction of the old one without markers."},
    {init_while_prepared, "init-while-prepared", "A new instance of a producer does not wait for the markers of the old one."},
    {added_while_prepared, "added-while-prepared", "The next transaction begins before the markers of the last one are written."},
    {added_in_any_epoch, "added-in-any-epoch", "A fenced producer may add partitions."},
    {added_partitions_replace, "added-partitions-replace", "Partitions that are added take the place of those before."},
    {end_keeps_epoch, "end-keeps-epoch", "With transaction version 2 the next transaction has the same epoch (KIP-890 undone)."},
    {ended_in_any_epoch, "ended-in-any-epoch", "A late EndTxn ends the transaction after its own."},
    {repeated_end_unchecked, "repeated-end-unchecked", "A commit of a transaction that was aborted gets the response of a retry."},
    {marker_refusal_ignored, "marker-refusal-ignored", "A marker that a leader has refused counts as written."},
    {leaderless_taken_for_deleted, "leaderless-taken-for-deleted", "A partition that has no leader at the moment gets no marker."},
    {marker_answered_early, "marker-answered-early", "A marker is acknowledged before the ISR has it."},
    {marker_past_groups, "marker-past-groups", "Markers go into __consumer_offsets without the group coordinator."},
    {aborted_offsets_kept, "aborted-offsets-kept", "The offsets of an aborted transaction become the group's."},
    {verification_skipped, "verification-skipped", "A leader takes transactional records without asking the coordinator."},
    {silence_verifies, "silence-verifies", "A leader takes transactional records when the coordinator does not respond."},
    {open_in_any_epoch, "open-in-any-epoch", "Records of the next epoch join the transaction that is still open on a partition."},
    {stable_offset_of_newest, "stable-offset-of-newest", "The last stable offset is that of the newest open transaction, not of the oldest."},
    {aborted_index_ends_early, "aborted-index-ends-early", "An entry of the transaction index says that nothing was open before its marker."},
    {open_transactions_not_saved, "open-transactions-not-saved", "A producer snapshot lacks the open transactions."},

    {failed_append_kept, "failed-append-kept", "An append whose index entry cannot be written leaves its batch in the segment."},
    {aborted_entry_dropped, "aborted-entry-dropped", "An entry of the transaction index that finds no space is never written, and the shutdown counts as clean."},
    {retention_needs_space, "retention-needs-space", "Retention deletes nothing while it cannot write a file."},
    {offline_log_not_reopened, "offline-log-not-reopened", "A log that could not be opened, or needs recovery, stays offline until a restart."},
    {offline_replica_not_deleted, "offline-replica-not-deleted", "The files of an offline replica stay when its topic is deleted."},
    {compaction_without_backoff, "compaction-without-backoff", "A compaction that failed for lack of space starts again at once."},
    {compaction_ends_on_shortage, "compaction-ends-on-shortage", "A log is never compacted again after one failure for lack of file descriptors."},
    {failed_flush_not_retried, "failed-flush-not-retried", "Records whose flush failed are never flushed again, and never committed."},
    {failed_sync_trusted, "failed-sync-trusted", "A sync that follows a failed one counts for the same bytes."},
    {completion_reenters, "completion-reenters", "A response runs the next request of its connection inside the handler that sent it."},
    {repair_truncates_first, "repair-truncates-first", "A follower truncates its log at the damage before it has the replacement."},
    {damaged_replica_leads, "damaged-replica-leads", "A damaged replica keeps its leadership and its place in the ISR beside an intact one."},
    {empty_epoch_kept, "empty-epoch-kept", "Recovery keeps an epoch without records where a later epoch starts at the same offset."},
    {markers_dropped_at_once, "markers-dropped-at-once", "With delete.retention.ms=0 the cleaner removes a transaction marker without waiting for new records."},
    {silence_taken_for_pause, "silence-taken-for-pause", "A heartbeat without a response is taken for a pause of the broker, which then accepts no records."},
    {join_protocol_unchecked, "join-protocol-unchecked", "A member joins a classic group by the protocols of a change that may be rolled back."},
    {refused_batch_overtaken, "refused-batch-overtaken", "After a retriable error, the log judges the producer's next batch although the refused one has not returned."},
    {other_api_joins_pipeline, "other-api-joins-pipeline", "A request of another API is handled while earlier requests of its connection wait."},
    {refused_request_released, "refused-request-released", "A Produce request with a refused batch lets the next request of its connection in."},
    {batch_follows_lost_batch, "batch-follows-lost-batch", "A pipelined batch is appended although the log may have lost the earlier batch of its connection."},
    {failure_ends_request_early, "failure-ends-request-early", "Later batches are let in when one batch of a waiting request has failed, before its failure is recorded."},
    {logs_not_compared, "logs-not-compared", "When no replica is known to be complete, the last known leader is elected whatever its log holds."},
    {lease_without_metadata, "lease-without-metadata", "Heartbeats renew the lease of a broker that receives no metadata."},
    {unsynced_bytes_taken_for_damage, "unsynced-bytes-taken-for-damage", "Recovery keeps torn unsynced bytes as damage when anything valid follows them."},
    {compaction_gap_taken_for_loss, "compaction-gap-taken-for-loss", "After a crash, the manifest still describes the segments that a compaction has replaced."},
    {idle_fetches_not_counted, "idle-fetches-not-counted", "The requests of a fetch session do not count as fetches of its idle partitions."},
    {valid_batch_proves_sync, "valid-batch-proves-sync", "With flush.messages=1, a valid batch counts as proof that the bytes before it were synced."},
    {duplicate_across_marker, "duplicate-across-marker", "A transactional batch counts as a duplicate of a batch of an ended transaction."},
    {reassigned_stray_deleted, "reassigned-stray-deleted", "A stray is deleted because its partition was reassigned to other brokers."},
    {truncated_records_not_kept, "truncated-records-not-kept", "A follower keeps no file with the committed records that it truncates."},
    {recovery_keeps_producer_ids, "recovery-keeps-producer-ids", "A recovered quorum continues with the next producer id of its log."},

    {journal_not_awaited, "journal-not-awaited", "A follower fetches, and a leader commits, as soon as the records are queued for the journal."},
    {journal_cut_omitted, "journal-cut-omitted", "The journal keeps the entries of truncated records."},
    {journal_entry_before_flush, "journal-entry-before-flush", "The journal takes entries after a truncation that is not synced yet."},
    {journal_tail_passes_entry, "journal-tail-passes-entry", "The journal overwrites entries whose log is not flushed."},
    {journal_stale_group_accepted, "journal-stale-group-accepted", "A start reads the groups of an earlier round of a journal file."},
    {journal_replay_ignores_epoch, "journal-replay-ignores-epoch", "A replay appends an entry to a log that ends in another leader epoch."},
    {move_compares_recovery_points, "move-compares-recovery-points", "A move between log directories gives up records that only the journal has on disk."},
    {waiter_registered_late, "waiter-registered-late", "A Fetch that begins to wait misses a change that came after it read the partition."},
    {leader_checked_early, "leader-checked-early", "Produce checks the leadership under one hold of the partition's lock, and appends under the next."},
    {transaction_checked_early, "transaction-checked-early", "Produce finds the transaction open under one hold of the partition's lock, and appends under the next."},
    {image_published_late, "image-published-late", "The other reactors get an image only after it was reported as applied."},
    {idle_despite_change, "idle-despite-change", "A partition becomes idle in a fetch session although it has changed since it was read."},

    {balancer_ignores_failure_time, "balancer-ignores-failure-time", "The balancer takes a fenced broker for dead at once."},
    {balancer_copies_lost_rack, "balancer-copies-lost-rack", "The balancer moves replicas although many brokers are fenced together."},
    {balancer_removes_first, "balancer-removes-first", "A move removes the old replica in the record that adds the new one."},
    {balancer_keeps_outdated_plan, "balancer-keeps-outdated-plan", "The balancer starts the moves of a plan although brokers have failed or returned since."},
    {balancer_ignores_running_moves, "balancer-ignores-running-moves", "The limit for each broker does not count the moves that are running."},
    {balancer_forgets_throttles, "balancer-forgets-throttles", "A new active controller does not look for the throttles of the previous one."},
    {balancer_waits_for_dead_broker, "balancer-waits-for-dead-broker", "A dead receiver stays in its reassignment."},
    {local_deletion_at_copy_started, "local-deletion-at-copy-started", "A local segment is deleted when its upload has started."},
    {remote_epochs_unchecked, "remote-epochs-unchecked", "A remote segment counts for a log whatever its leader epochs are."},
    {retention_before_catalog_loaded, "retention-before-catalog-loaded", "A leader that has not read all metadata, and knows no remote segment, moves its log start to its local start."},
    {restart_without_producer_snapshot, "restart-without-producer-snapshot", "A replica that starts from the remote tier ignores the producer snapshot."},
    {local_deletion_unverified, "local-deletion-unverified", "A local segment is deleted without a look at its objects."},
    {lost_folder_stays_eligible, "lost-folder-stays-eligible", "A broker that starts without the folder of a replica registers as after a clean shutdown."},
    {only_last_epoch_compared, "only-last-epoch-compared", "The comparison of logs sees only where the last epoch of each log starts."},
    {timeout_without_last_leader, "timeout-without-last-leader", "Without the last leader's log, a timeout ends the wait for the other replicas."},
    {silent_broker_elected, "silent-broker-elected", "A new controller elects a broker that has sent it no heartbeat."},
    {elected_folder_not_created, "elected-folder-not-created", "A broker that is elected without the folder of its replica does not create the folder."},
    {unsynced_topic_stays_eligible, "unsynced-topic-stays-eligible", "The list of a crashed broker's unsynced topics omits a topic."},
    {crashed_replica_not_compared, "crashed-replica-not-compared", "A replica that stays eligible after a crash is elected without the reports of the running logs."},
    {stopped_report_ignored, "stopped-report-ignored", "An election among the running logs ignores the committed records that a stopped broker has reported."},
});

// Name by name, so that the enumeration and the table cannot drift apart.
constexpr bool in_order() {
  for (size_t i = 0; i < faults.size(); ++i) {
    if (static_cast<size_t>(faults[i].fault) != i + 1) return false;
  }
  return faults.size() + 1 == static_cast<size_t>(count_);
}
static_assert(in_order());

}  // namespace

std::span<const PlantedFault> planted_faults() { return faults; }

std::optional<Fault> find_planted_fault(std::string_view name) {
  const auto found = std::ranges::find(faults, name, &PlantedFault::name);
  if (found == faults.end()) return std::nullopt;
  return found->fault;
}

std::string_view name_of(Fault fault) {
  const auto index = static_cast<size_t>(fault);
  return index == 0 || index > faults.size() ? "none" : faults[index - 1].name;
}

}  // namespace castellan
