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
#include <memory>
#include <string>

#include "log/compaction/log_cleaner.h"
#include "log/flush_task.h"
#include "log/local_tier.h"
#include "log/open_options.h"
#include "log/transaction_index.h"
#include "log/truncated_files.h"
#include "protocol/record/batch.h"

namespace castellan::log {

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

  // Set if the first batch has another leader epoch than the log's cache. The data then is that batch
  // alone, and load() returns it with this epoch.
  std::optional<int32_t> corrected_epoch;

  Result<Bytes> load() const;
  // For a reader that acts on the records: bytes can go bad after the log has checked them. Returns the whole batches before the
  // first damaged one. CORRUPT_MESSAGE if there are none, or if offsets are out of order.
  Result<Bytes> load_checked() const;
};

// Segments go to the disk in pieces of this size (take_filled_piece). A multiple of the largest pages of the page cache, so that no
// append touches a page that is on its way.
inline constexpr uint32_t filled_piece_bytes = 4 << 20;

struct TimestampOffset {
  int64_t timestamp = -1;
  int64_t offset = -1;
  int32_t leader_epoch = -1;

  friend bool operator==(const TimestampOffset&, const TimestampOffset&) = default;
};

enum class TruncationCost : uint8_t {
  low,
  long_replay,  // It reads much to rebuild the producers' states.
  sync,         // It removes segments or keeps committed records, and waits for the disk.
};

class Log {
 public:
  // Opens the folder, made when absent (log/recovery/plan.h). Unsynced bytes are truncated at the first invalid one. Damage in synced bytes is
  // kept and named (damaged_ranges), whoever else has the records: this replica may be asked to lead.
  static Result<std::unique_ptr<Log>> open(io::FileSystem& files, std::string directory, const LogConfig& config, const OpenOptions& options);
  ~Log();
  Log(const Log&) = delete;

  // --- positions
  int64_t log_start_offset() const { return parts_.log_start_offset(); }  // It may lie below segments().start_offset().
  int64_t log_end_offset() const { return parts_.segments.end_offset(); }
  int64_t high_watermark() const { return parts_.high_watermark; }
  int64_t recovery_point() const { return parts_.recovery_point; }            // everything below is synced
  int64_t last_stable_offset() const { return parts_.last_stable_offset(); }  // min(high watermark, first open transaction)
  // Clipped to [log start, log end].
  void set_high_watermark(int64_t offset);
  // Returns the end of the records that a truncation keeps as committed ones although they are above the high watermark, or 0.
  int64_t maybe_committed_end() const { return parts_.trusts_stored_high_watermark || parts_.inherited_end <= high_watermark() ? 0 : parts_.inherited_end; }
  // Says whether the stored high watermark may be lost. All records of earlier processes may then be committed.
  void trust_stored_high_watermark(bool trusts) { parts_.trusts_stored_high_watermark = trusts; }
  // Takes over what `original`, which has the same records, knows about their commit.
  void take_commit_state(const Log& original);

  // --- append
  // Validated batches of a leader: offsets are assigned from the log's end and patched into `batches`, as the epoch is.
  // Idempotent producers are checked first.
  Result<AppendResult> append_as_leader(std::span<uint8_t> batches, int32_t leader_epoch, WallTime now, AppendOrigin origin = AppendOrigin::client);
  // Batches that have their offsets: fetched from a leader, or the metadata log's. Checked: whole, checksum, offsets from
  // the log's end on and rising. Batches from `epoch_limit` on are left out (KAFKA-18723).
  Result<AppendResult> append_as_follower(BytesView batches, WallTime now, int32_t epoch_limit = INT32_MAX);

  // --- read
  // At most max_bytes from the batch that holds `offset` on, of offsets below `limit` (high watermark, last stable offset or log end). Nothing when
  // offset >= limit. With min_one_batch the first batch comes whole, however large. One segment at a time.
  // It checks the batches. With `now`, it skips those that were just written or checked (log/integrity/verified_ranges.h).
  Result<FetchData> read(int64_t offset, uint32_t max_bytes, int64_t limit, bool min_one_batch, std::optional<WallTime> now = std::nullopt);
  // Aborted transactions that overlap [offset, what `data` holds), for read_committed. CORRUPT_MESSAGE when damage may hide a commit marker.
  Result<std::vector<AbortedTransaction>> aborted_transactions(int64_t offset, const FetchData& data);

  // --- epochs, producers
  const LeaderEpochCache& leader_epochs() const { return parts_.epochs.cache(); }
  const ProducerStates& producers() const { return parts_.producers; }
  void expire_producers(WallTime now);

  // --- durability
  // Everything below the log's end; the task's end is the new recovery point.
  FlushTask begin_flush();
  // After a failed run() the next flush does its work again; if a sync itself failed, the log has failed. Returns whether a recovery finds
  // the records below task.offset(). That can hold after a failure too, if only files that it derives have found no space.
  bool finish_flush(const FlushTask& task, const Result<void>& result = {});
  Result<void> flush();  // both, here and now
  // flush.messages or flush.ms say that it is time. Offsets below `flushing` have a flush on its way already.
  bool flush_due(WallTime now, int64_t flushing = 0);
  // For opening the folder again in this process.
  OpenOptions recovery_options(WallTime now) const;
  // Clean close: everything synced, the producers' snapshot written, indexes trimmed. After it only the destructor. In two steps for who
  // closes many: what the task says is synced when finish_flush is called.
  Result<void> close();
  Result<FlushTask> begin_close();
  // Closes the files of all segments until they are needed again.
  void let_go();

  // --- shape
  Result<void> roll(WallTime now);
  // A truncation or the swap of a compaction is not synced yet. A roll or a repair would wait for the disk.
  bool has_unsynced_change() const { return parts_.has_unsynced_truncation || cleaner_.is_swapping(); }
  // Cuts everything from `offset` on; false when there was nothing to cut. A partition keeps what may have been committed in
  // a side file. On a full disk the log can then end before `offset` (log/truncation.h).
  Result<bool> truncate_to(int64_t offset, WallTime now = {});
  TruncationCost truncation_cost(int64_t offset) const;
  // Only a truncation with Keep::until_removed ends before `offset` for lack of space.
  Keep what_to_keep_from(int64_t offset) const;
  // Empties the log; it goes on at `offset`.
  Result<void> truncate_fully_and_start_at(int64_t offset);
  // Skips the offsets up to `known_end`, whose records are lost.
  Result<void> continue_at(int64_t known_end, WallTime now);
  // open() leaves that call to the owner if the remote tier may have those records. This is its offset, or 0.
  int64_t lost_end() const { return lost_end_; }
  // Moves the log start forward (DeleteRecords, snapshots); not beyond the high watermark. The caller has it in the directory's
  // checkpoint before it answers. Segments below are deleted by the next delete_old_segments.
  Result<void> advance_log_start(int64_t offset);
  // Retention. Answers the number of segments deleted.
  // On a full disk the active segment goes too when all its records lie before the log start.
  // No segment that ends above `max_log_start` is deleted.
  Result<int> delete_old_segments(WallTime now, bool disk_full = false, int64_t max_log_start = INT64_MAX);

  void set_config(const LogConfig& config);
  const LogConfig& config() const { return parts_.config; }
  const std::optional<Error>& failed() const { return parts_.failed; }  // set: a change could neither be ended nor undone, and nothing is written any more

  // --- its parts
  const SegmentSet& segments() const { return parts_.segments; }
  LogFolder& folder() { return parts_.folder; }
  const LogFolder& folder() const { return parts_.folder; }
  EpochFile& epoch_file() { return parts_.epochs; }
  Integrity& integrity() { return parts_.integrity; }
  const Integrity& integrity() const { return parts_.integrity; }
  LogCleaner& cleaner() { return cleaner_; }
  LocalTier& local() { return local_; }

 private:
  Log(io::FileSystem& files, std::string directory, const LogConfig& config);

  Result<void> recover(const OpenOptions& options);
  FlushTask make_flush(bool may_stage_scan_start);
  Result<void> maybe_roll(size_t incoming, int64_t first_offset, int64_t last_offset, int64_t timestamp, WallTime now);
  Result<void> roll_at(int64_t base_offset, WallTime now);
  // `batches_` describes `bytes`.
  Result<AppendResult> append_batches(BytesView bytes, WallTime now);
  // The batch that this one repeats, from what is known and, after a start, from the log's end (log/producers/producer_history.cc).
  Result<std::optional<BatchMetadata>> find_duplicate(const record::BatchView& batch);
  Result<void> truncate_files(int64_t offset, Keep keep, WallTime now);
  Result<void> run_flush(FlushTask task);

  LogParts parts_;
  LogCleaner cleaner_{parts_};
  LocalTier local_{parts_};
  std::vector<BatchPlace> batches_;  // of the append at hand
  int64_t last_flush_ms_ = 0;
  int64_t lost_end_ = 0;
};

// --- log_copy.cc: for a reader that copies or replays
// No checksum covers the base offset and the length of the first batch, and no earlier batch in `data` confirms them. CORRUPT_MESSAGE, and
// known damage, if they are no longer what the log remembers. A wrong leader epoch is corrected.
Result<void> check_first_batch(Log& log, FetchData& data);
// A base offset that is too high looks like a gap of compaction, and only the next batch exposes it. So a batch in doubt is left to come first in
// the next read, and with `of_one_epoch` so is a batch of another epoch. Malformed bytes are left to the reader. Any thread.
BytesView confirmed_batches(BytesView records, bool of_one_epoch = false);
// A follower appends one leader epoch per fetch. Shortens `data` to its first epoch; true if it had more.
Result<bool> end_at_next_epoch(Log& log, FetchData& data);
// What may be used of `data`: batches with a correct checksum and a confirmed offset.
Result<Bytes> load_confirmed(Log& log, FetchData data);

// --- log_time.cc
// The first record whose timestamp is at least `timestamp`, below `limit`.
Result<std::optional<TimestampOffset>> offset_for_timestamp(Log& log, int64_t timestamp, int64_t limit = INT64_MAX);
// The record with the largest timestamp (the first of equals).
Result<std::optional<TimestampOffset>> offset_of_max_timestamp(Log& log);

// --- log_flush.cc
// A sealed segment, or a truncation, is not synced yet.
inline bool needs_background_flush(const Log& log) {
  return log.recovery_point() < log.segments().active_offset() || log.has_unsynced_change();
}
// The next piece of the active segment that appends have filled, each once; without a file when there is none.
FetchData take_filled_piece(Log& log);

}  // namespace castellan::log
