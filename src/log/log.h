// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// One partition's log on disk: segments with their indexes, the leader epochs, the producers' states, in Apache Kafka's
// files (doc/internals/formats/log-directory.md). The metadata log is one too.
//
//   TRY(auto log, Log::open(files, directory, config, {.clean_shutdown = clean, .recovery_point = 17, .now = now}));
//   TRY(auto appended, log->append_as_leader(batch, epoch, now));
//   TRY(auto data, log->read(offset, 1 << 20, high_watermark, true));     // a range of a file, for sendfile
//
// Offsets are Kafka's: first/last inclusive, next/end exclusive. `now` is wall clock in milliseconds.
//
// Threads: a Log belongs to one thread, except
//  - a FlushTask or CleanTask made there may run on another thread meanwhile (they touch files only), and is finished here;
//  - FetchData may be read and sent from any thread: it keeps its file open, also when the segment is deleted meanwhile.
//
// Errors: KAFKA_STORAGE_ERROR is the disk's, and the directory should go offline; OFFSET_OUT_OF_RANGE the reader's;
// CORRUPT_MESSAGE means damage inside a file, named with its position: reads elsewhere are served.
//
// A change completes, or leaves the log as it was, or sets failed(): then the log takes no more changes, and its owner opens the folder
// again with recovery_options(). Files that can be derived from the batches (indexes, producer snapshots, epochs) never fail a change for lack
// of space or descriptors. They wait in memory, and no flush or close succeeds before they are written.

#pragma once

#include <atomic>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "common/base/time.h"
#include "common/base/uuid.h"
#include "system/io/file.h"
#include "log/config.h"
#include "log/flush_task.h"
#include "log/leader_epochs.h"
#include "log/open_options.h"
#include "log/producer_states.h"
#include "log/transaction_index.h"
#include "log/verify.h"
#include "protocol/record/batch.h"

namespace castellan::log {

class CleanTask;
class RepairTask;
class Segment;
struct BadBytes;
struct CleanCandidate;
struct CleanStats;
struct BatchPlace;
struct TransactionEvidence;

// Files that have left a log, and when they may be removed.
struct PendingRemoval {
  WallTime due;
  std::vector<std::string> paths;
};

// A line for the operator about what a log found or did; the shell prints it.
struct Notice {
  enum class Level { debug, info, warning, error } level = Level::info;
  std::string text;
};

struct AppendResult {
  int64_t first_offset = -1;
  int64_t last_offset = -1;
  int64_t max_timestamp = -1;
  int64_t log_append_time = -1;
  int64_t bytes = 0;
  bool duplicate = false;  // nothing was appended: these are the offsets it had the first time
};

enum class AppendOrigin {
  client,       // sequence numbers are checked
  coordinator,  // a broker's own: sequences as they are; transaction markers are checked
};

// A range of one segment's file.
struct FetchData {
  std::shared_ptr<const io::File> file;  // none when there is nothing
  uint64_t position = 0;
  uint32_t length = 0;
  int64_t segment_base_offset = -1;
  int64_t segment_end_offset = -1;
  // Of the first batch, as the log remembers it.
  int64_t first_offset = -1;
  int64_t first_end_offset = -1;
  uint32_t first_size = 0;
  // The first batch did not fit into max_bytes and min_one_batch was not asked for: length is 0 then.
  bool first_batch_too_large = false;

  // Set by Log::check_first_batch if the first batch has another leader epoch than the log's cache. The data then is that batch
  // alone, and load() returns it with this epoch.
  std::optional<int32_t> corrected_epoch;

  Result<Bytes> load() const;
  // For a reader that acts on the records: bytes can go bad after the log has checked them. Returns the whole batches before the
  // first damaged one. CORRUPT_MESSAGE if there are none, or if offsets are out of order.
  Result<Bytes> load_checked() const;
};

// Segments go to the disk in pieces of this size (Log::take_filled_piece). A multiple of the largest pages of the page cache, so that no
// append touches a page that is on its way.
inline constexpr uint32_t filled_piece_bytes = 4 << 20;

struct TimestampOffset {
  int64_t timestamp = -1;
  int64_t offset = -1;
  int32_t leader_epoch = -1;

  friend bool operator==(const TimestampOffset&, const TimestampOffset&) = default;
};

struct SegmentInfo {
  int64_t base_offset = 0;
  int64_t end_offset = 0;  // base of the next one, or the log's end
  uint64_t size = 0;
  int64_t largest_timestamp = -1;
  bool active = false;
};

class Log {
 public:
  // Opens the folder, made when absent. Leftovers of a crash are put right first (.deleted, .cleaned, .swap). Damage in the middle is kept
  // and named (damaged_ranges), whoever else has the records: this replica may be asked to lead.
  static Result<std::unique_ptr<Log>> open(io::FileSystem& files, std::string directory, const LogConfig& config, const OpenOptions& options);
  ~Log();
  Log(const Log&) = delete;

  // --- positions
  int64_t log_start_offset() const { return log_start_offset_; }
  int64_t log_end_offset() const { return log_end_offset_; }
  int64_t high_watermark() const { return high_watermark_; }
  int64_t recovery_point() const { return recovery_point_; }     // everything below is synced
  int64_t last_stable_offset() const;                            // min(high watermark, first open transaction)
  // Clipped to [log start, log end].
  void set_high_watermark(int64_t offset);

  // --- append
  // Validated batches of a leader: offsets are assigned from the log's end and patched into `batches`, as the epoch is.
  // Idempotent producers are checked first.
  Result<AppendResult> append_as_leader(std::span<uint8_t> batches, int32_t leader_epoch, WallTime now, AppendOrigin origin = AppendOrigin::client);
  // Batches that have their offsets: fetched from a leader, or the metadata log's. Checked: whole, checksum, offsets from
  // the log's end on and rising. Batches from `epoch_limit` on are left out (KAFKA-18723).
  Result<AppendResult> append_as_follower(BytesView batches, WallTime now, int32_t epoch_limit = INT32_MAX);

  // An append looks at the last segment's beginning and at its indexes' ends. After a start, and after let_go, they are in files only: who does
  // not want to wait for those reads them first (system/io/cached_reads.h).
  bool end_known() const { return end_known_; }
  void read_end();

  // --- read
  // At most max_bytes from the batch that holds `offset` on, of offsets below `limit` (high watermark, last stable offset or log end). Nothing when
  // offset >= limit. With min_one_batch the first batch comes whole, however large. One segment at a time.
  Result<FetchData> read(int64_t offset, uint32_t max_bytes, int64_t limit, bool min_one_batch);
  // For a reader that copies or replays: no checksum covers the base offset and the length of the first batch, and no earlier batch in
  // `data` confirms them. CORRUPT_MESSAGE, and known damage, if they are no longer what the log remembers. A wrong leader epoch is corrected.
  Result<void> check_first_batch(FetchData& data);
  // A follower appends one leader epoch per fetch (log/confirmed_batches.h). Shortens `data` to its first epoch; true if it had more.
  Result<bool> end_at_next_epoch(FetchData& data);
  // What a reader that copies or replays may use of `data`: batches with a correct checksum and a confirmed offset (log/confirmed_batches.h).
  Result<Bytes> load_confirmed(FetchData data);
  // Whether `end` lies in a later segment than `offset`: then a read there gives what is left of that segment, and no append adds to it.
  bool is_in_earlier_segment(int64_t offset, int64_t end);
  // Aborted transactions that overlap [offset, what `data` holds), for read_committed. CORRUPT_MESSAGE when damage may hide a commit marker.
  Result<std::vector<AbortedTransaction>> aborted_transactions(int64_t offset, const FetchData& data);
  // The first record whose timestamp is at least `timestamp`, below `limit`.
  Result<std::optional<TimestampOffset>> offset_for_timestamp(int64_t timestamp, int64_t limit = INT64_MAX);
  // The record with the largest timestamp (the first of equals).
  Result<std::optional<TimestampOffset>> offset_of_max_timestamp();

  // --- epochs, producers
  const LeaderEpochCache& leader_epochs() const { return leader_epochs_; }
  // The next flush writes them.
  bool has_unwritten_epochs() const { return epochs_unwritten_; }
  // A new leader's epoch starts at the log's end. On disk with the next flush.
  Result<void> start_leader_epoch(int32_t epoch);
  // For a copy of `original`. Its batches do not tell where an epoch began whose first records are compacted away.
  void copy_epochs_from(const Log& original);
  const ProducerStates& producers() const { return producers_; }
  void expire_producers(WallTime now);

  // --- durability
  // Everything below the log's end; the task's end is the new recovery point.
  FlushTask begin_flush();
  void finish_flush(const FlushTask& task);
  // Its run() has failed. The next flush does its work again; if a sync itself failed, the log has failed.
  void fail_flush(const FlushTask& task, const Error& error);
  Result<void> flush();  // both, here and now
  // A segment to which nothing more comes is not synced yet.
  // No start finds the log beginning before it.
  int64_t first_segment_offset() const { return segments_.begin()->first; }
  int64_t active_segment_offset() const { return segments_.rbegin()->first; }
  bool has_unsynced_sealed_segment() const { return recovery_point_ < segments_.rbegin()->first; }
  // The next piece of the active segment that appends have filled, each once; without a file when there is none.
  FetchData take_filled_piece();
  // flush.messages or flush.ms say that it is time. Offsets below `flushing` have a flush on its way already.
  bool flush_due(WallTime now, int64_t flushing = 0);
  bool sync_failed() const { return *sync_failed_; }
  // For opening the folder again in this process.
  OpenOptions recovery_options(WallTime now) const;
  // Clean close: everything synced, the producers' snapshot written, indexes trimmed. After it only the destructor. In two steps for who
  // closes many: what the task says is synced when finish_flush is called.
  Result<void> close();
  // Closes the files of all segments until they are needed again.
  void let_go();
  Result<FlushTask> begin_close();

  // --- shape
  Result<void> roll(WallTime now);
  // Cuts everything from `offset` on; false when there was nothing to cut.
  Result<bool> truncate_to(int64_t offset);
  // How many bytes truncate_to would read to rebuild the producers' states, at most.
  uint64_t truncation_replay_bytes(int64_t offset);
  // Epochs that begin there or later are none of this log's, also where it has no record of them.
  Result<void> forget_epochs_from(int64_t offset);
  // Empties the log; it goes on at `offset`.
  Result<void> truncate_fully_and_start_at(int64_t offset);
  // Moves the log start forward (DeleteRecords, snapshots); not beyond the high watermark. The caller has it in the directory's
  // checkpoint before it answers. Segments below are deleted by the next delete_old_segments.
  Result<void> advance_log_start(int64_t offset);
  // Retention. Answers the number of segments deleted. What it is to be, without deleting any, is asked for by who does not
  // want to wait for the indexes (system/io/cached_reads.h).
  // On a full disk the active segment goes too when all its records lie before the log start.
  Result<int> delete_old_segments(WallTime now, bool disk_full = false);
  Result<int> count_old_segments(WallTime now, bool disk_full = false);
  // Removes files whose delay has passed.
  void remove_deleted_files(WallTime now);
  // Instead of that: the caller removes the files.
  std::deque<PendingRemoval> take_removals();
  // Renames the folder to NAME.<32 hex>-delete, which is the end of this log but for its files. Answers the new path. The caller
  // syncs the log directory.
  Result<std::string> rename_for_deletion(const Uuid& unique);

  // --- compaction (log/cleaner.h)
  // `checkpoint`: of cleaner-offset-checkpoint.
  Result<CleanCandidate> clean_candidate(std::optional<int64_t> checkpoint, WallTime now);
  Result<std::unique_ptr<CleanTask>> begin_clean(const CleanCandidate& candidate, WallTime now);
  // OPERATION_NOT_ATTEMPTED when the log changed meanwhile: the task was for nothing.
  Result<CleanStats> finish_clean(CleanTask& task, WallTime now);
  // The same in steps, for an owner that syncs on another thread: begin_swap, a sync of directory(), finish_swap with the sync's result.
  Result<void> begin_swap(CleanTask& task);
  Result<void> finish_swap(const Result<void>& synced, WallTime now);
  // Between those steps a truncation, a repair or a close would have to sync.
  bool is_swapping() const { return swap_.has_value(); }

  void set_config(const LogConfig& config);
  const LogConfig& config() const { return config_; }
  const std::string& directory() const { return directory_; }
  const std::optional<Error>& failed() const { return failed_; }  // set: a change could neither be ended nor undone, and nothing is written any more
  uint64_t size() const;
  size_t segment_count() const { return segments_.size(); }
  std::vector<SegmentInfo> segments() const;

  // The open has found sealed segments that lack an index file. A rebuild reads all headers of a segment, so the owner runs it on a thread
  // that may wait. What is left after an error or a cancellation is rebuilt on its first use.
  bool lacks_indexes() const { return !unindexed_.empty(); }
  void rebuild_missing_indexes(const std::atomic<bool>& cancelled);

  // --- damage
  const std::vector<DamagedRange>& damaged_ranges() const { return damaged_; }
  // Where a recovery has found segments that may not fit together, in order. Nothing is dropped: only another replica can tell. Every open
  // finds them again, until one of the next two is called.
  const std::vector<SegmentBoundary>& unconfirmed_boundaries() const { return unconfirmed_; }
  void confirm_boundaries();
  // The offsets that are missing at them count as damage from now on, also in a compacted log.
  void report_unconfirmed_gaps();
  // A reader has passed from one segment's end to the next one's beginning. Missing offsets count as damage unless compaction explains them.
  void check_boundary(const SegmentBoundary& boundary, bool is_lost = false);
  // The next piece, about max_bytes, that this process has neither written nor checked; nothing when all is checked (log/verify.h).
  std::optional<VerifyTask> begin_verify(uint64_t max_bytes);
  // The next piece of a pass over all segments, checked before or not. Nothing at the end of the pass; the next call starts another.
  std::optional<VerifyTask> begin_scrub(uint64_t max_bytes);
  Result<void> finish_verify(VerifyTask& task);
  // A reader has found bad bytes that were good once: everything is checked again before it is sent.
  void forget_verified();
  // For the segment that holds `range`, which is rolled if it is the active one (log/repair.h).
  Result<std::unique_ptr<RepairTask>> begin_repair(const DamagedRange& range, WallTime now);
  // The leader has the same gap behind that segment.
  void dismiss_gap(const std::string& file);
  // False when that segment was truncated or deleted since.
  bool is_current(const RepairTask& task) const;
  std::vector<Notice> take_notices() { return std::exchange(notices_, {}); }

 private:
  friend class Recovery;
  friend class CleanTask;
  Log(io::FileSystem& files, std::string directory, const LogConfig& config);
  using SegmentMap = std::map<int64_t, std::shared_ptr<Segment>>;
  // Compacted segments that have their .swap names, and the base offsets of those that they replace.
  struct PendingSwap {
    std::vector<int64_t> replaced;
    std::vector<std::shared_ptr<Segment>> cleaned;
  };

  Segment& active() const;
  int64_t end_of(SegmentMap::const_iterator segment) const;  // the next one's base, or the log's end
  SegmentMap::iterator segment_holding(int64_t offset);      // the last one that begins at or below
  void set_segment_limits();
  Result<void> usable() const;
  // For steps that cannot be undone: an error of theirs sets failed().
  Result<void> or_fail(Result<void> steps);
  // The first segment that a flush syncs and that a recovery scans.
  SegmentMap::iterator first_unsynced_segment(int64_t recovery_point) { return segment_holding(recovery_point - 1); }
  Result<void> epochs_changed();
  // Without a sync. An epoch file that begins before the first segment is how a start tells that segments were lost.
  Result<void> write_epochs_if_possible();
  void mark_epochs_stale();
  // The file leaves the log: renamed to .deleted and added to `removal`, or removed at once without one.
  Result<void> retire(const std::string& file, PendingRemoval* removal);
  // Before anything else changes which segments there are.
  Result<void> finish_pending_swap();
  VerifyTask verify_task(SegmentMap::const_iterator segment, uint64_t begin, uint64_t end, uint64_t max_bytes);
  Result<void> assign_epoch(int32_t epoch, int64_t start_offset);
  Result<void> write_epochs();
  Result<void> write_epochs_until_flush(const LeaderEpochCache& epochs);
  Result<void> maybe_roll(size_t incoming, int64_t first_offset, int64_t last_offset, int64_t timestamp, WallTime now);
  Result<void> roll_at(int64_t base_offset, WallTime now);
  // `batches_` describes `bytes`.
  Result<AppendResult> append_batches(BytesView bytes, WallTime now);
  Result<void> take_in(const record::BatchView& batch);  // producers and transaction index, after the append
  Result<void> remove_segments(SegmentMap::iterator first, SegmentMap::iterator last, WallTime now, bool at_once);
  // Of the producers' states as they are. Without space or a descriptor it waits for the next flush.
  Result<void> take_producer_snapshot(int64_t offset);
  Result<void> write_producer_snapshot();
  Result<void> remove_producer_snapshots(const std::function<bool(int64_t offset)>& which);
  // The batch that this one repeats, from what is known and, after a start, from the log's end (log/producer_history.cc).
  Result<std::optional<BatchMetadata>> find_duplicate(const record::BatchView& batch);
  // From the newest snapshot at or below log end and the batches behind it.
  Result<void> load_producers(WallTime now);
  // Sends are cut before damage: the position up to which [place, end) may be sent.
  Result<uint64_t> sendable_end(SegmentMap::iterator segment, const BatchPlace& place, uint64_t end);
  Result<Bytes> load_batch(SegmentMap::iterator segment, const BatchPlace& place);
  std::unexpected<Error> damaged(const DamagedRange& range, int64_t offset) const;
  const DamagedRange* damaged_bytes_in(int64_t first_offset, int64_t end_offset) const;
  Result<TransactionEvidence> transaction_evidence(SegmentMap::const_iterator segment);
  void add_damage(SegmentMap::const_iterator segment, const BadBytes& bad);
  // The last batch of a sealed segment ends at `next_offset`. `is_lost`: compaction does not explain it, by other evidence.
  void check_for_gap(SegmentMap::const_iterator segment, int64_t next_offset, bool is_lost = false);
  // Without space or a descriptor the mark is written by the next flush.
  void set_mark(int64_t next_base, std::string_view suffix);
  Result<void> write_marks();
  void remove_mark(int64_t next_base, std::string_view suffix);
  void mark_gap(int64_t next_base);
  void remove_stale_gap_marks();
  void notice(Notice::Level level, std::string text) { notices_.push_back({level, std::move(text)}); }
  std::string path(std::string_view name) const { return io::join(directory_, name); }

  io::FileSystem& files_;
  std::string directory_;
  LogConfig config_;
  SegmentMap segments_;
  LeaderEpochCache leader_epochs_;
  ProducerStates producers_;
  int64_t log_start_offset_ = 0;
  int64_t log_end_offset_ = 0;
  int64_t high_watermark_ = 0;
  int64_t recovery_point_ = 0;
  int64_t last_flush_ms_ = 0;
  std::vector<DamagedRange> damaged_;
  std::vector<SegmentBoundary> unconfirmed_;
  std::vector<Notice> notices_;
  std::deque<PendingRemoval> removals_;
  std::vector<BatchPlace> batches_;                         // of the append at hand
  std::vector<std::shared_ptr<io::File>> unsynced_snapshots_;
  std::vector<std::weak_ptr<Segment>> unindexed_;
  std::set<int64_t> unverifiable_;                          // segments whose check came to nothing
  std::optional<std::pair<int64_t, Bytes>> unwritten_snapshot_;
  std::optional<PendingSwap> swap_;
  std::set<int64_t> reported_gaps_;  // by their end offsets
  std::set<int64_t> marked_gaps_;    // likewise: compaction does not explain them
  std::set<std::string> unwritten_marks_;
  bool repairs_gaps_ = false;
  bool was_compacted_ = false;       // batches inside a segment do not follow one another
  // Where the scrub goes on. The position counts only in that very segment.
  int64_t scrub_offset_ = -1;
  std::weak_ptr<Segment> scrub_segment_;
  uint64_t scrub_position_ = 0;
  std::shared_ptr<std::atomic<bool>> sync_failed_ = std::make_shared<std::atomic<bool>>(false);  // set by flush tasks
  std::optional<Error> failed_;
  bool end_known_ = false;
  bool directory_dirty_ = false;                            // names were made since the last sync of the folder
  bool unchanged_since_clean_stop_ = false;  // no batch came or went: all that a close writes is on disk already
  bool epochs_dirty_ = false;     // the epochs' file was written since the last flush began
  bool epochs_unwritten_ = false;  // it says less than leader_epochs_
  bool epochs_marked_stale_ = false;
  uint64_t truncations_ = 0;                                // a flush that began before one proves nothing
};

}  // namespace castellan::log
