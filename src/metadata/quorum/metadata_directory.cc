// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/metadata_directory.h"

#include <algorithm>

#include "common/base/crc32c.h"
#include "common/base/planted_fault.h"
#include "log/directory/partition_metadata.h"
#include "log/metadata_snapshot.h"
#include "log/quorum_state_file.h"
#include "log/segment.h"
#include "metadata/quorum/acknowledged.h"
#include "metadata/quorum/copy_file.h"
#include "metadata/raft/control_records.h"
#include "metadata/raft/rebuild_advice.h"
#include "protocol/record/reader.h"
#include "protocol/wire/messages/quorum_state_data.h"

namespace castellan::quorum {
namespace {

using log::Notice;
using raft::LogPosition;

constexpr std::string_view drop_advice = ". If other controllers have a leader, run `castellan quorum drop-metadata --config FILE --yes` instead. "
                                         "If the quorum was restored or recovered since this node last ran, give the node empty directories. "
                                         "If no leader can be elected, rebuild the quorum with `castellan quorum recover --config FILE --from DIR`";

log::SnapshotId file_id(raft::SnapshotId id) { return {id.offset.value, id.epoch.value}; }
raft::SnapshotId core_id(log::SnapshotId id) { return {Offset{id.end_offset}, Epoch{id.epoch}}; }

class Opening {
 public:
  Opening(io::FileSystem& files, const DirectoryOptions& options) : files_(files), options_(options) {}

  Result<MetadataDirectory> run() {
    TRY_VOID(find_folder());
    TRY_VOID(read_acknowledged());
    TRY_VOID(find_snapshots());
    TRY_VOID(open_log());
    TRY_VOID(read_control_records());
    TRY_VOID(check_damage());
    TRY_VOID(read_promises());
    TRY_VOID(read_committed());
    say_who_is_missing();
    TRY_VOID(read_bootstrap_records());
    TRY_VOID(remove_leftovers());
    return std::move(result_);
  }

 private:
  void notice(Notice::Level level, std::string text) { result_.notices.push_back({level, std::move(text)}); }
  std::string legacy_bootstrap_path() const { return io::join(options_.directory, "bootstrap.checkpoint"); }

  const raft::VoterSet& voters() const {
    const auto last = result_.recovered.voters.last();
    return last ? last->value : options_.static_voters;
  }
  bool is_only_voter() const { return options_.self.id.value >= 0 && voters().is_only_voter(options_.self); }

  // Whether nobody else can have the metadata. The checkpoint that `storage format` wrote says who voted on the first day; without the log
  // nobody here knows who does now, and then the configuration's word counts.
  bool is_alone() const {
    if (!options_.is_controller) return false;  // it follows controllers elsewhere
    const auto set = result_.recovered.voters.last();
    const bool who_votes_is_known = !voters().empty() && (!set || set->offset.value >= 0);
    // `castellan quorum drop-metadata` leaves no voters, but the leader's epoch.
    const auto& election = result_.recovered.election;
    if (voters().empty() && election && election->leader != options_.self.id) return false;
    return (is_only_voter() || voters().empty()) && (who_votes_is_known || !options_.knows_others);
  }

  Result<void> find_folder() {
    result_.folder = io::join(options_.directory, metadata_folder_name);
    if (files_.is_directory(result_.folder)) return write_topic_id();
    // The storage tool makes the folder on a controller; one from before Kafka 4.0 wrote bootstrap.checkpoint beside it instead.
    if (options_.is_controller && !files_.exists(legacy_bootstrap_path())) {
      if (options_.knows_others) {
        notice(Notice::Level::warning, fmt::format("{}: the metadata log's folder is missing from a formatted directory. It is made anew, to be filled by the "
                                                   "quorum's leader; until then this node does not vote",
                                                   result_.folder));
        return make_folder();
      }
      return fail(ErrorCode::KAFKA_STORAGE_ERROR,
                  "{}: the metadata log's folder is missing from a formatted directory. {}. Otherwise bring the folder back from a backup; only a "
                  "cluster whose metadata may be lost can be formatted anew",
                  result_.folder, raft::rebuild_advice);
    }
    return make_folder();
  }

  Result<void> make_folder() {
    TRY_VOID(files_.make_directories(result_.folder));
    TRY_VOID(files_.sync_directory(options_.directory));
    return write_topic_id();
  }

  // The storage tool does not write partition.metadata; Kafka expects it before the first record.
  Result<void> write_topic_id() {
    if (files_.exists(io::join(result_.folder, log::partition_metadata_name))) return {};
    return log::write_partition_metadata(files_, result_.folder, metadata_topic_id);
  }

  Result<void> read_acknowledged() {
    // Who never votes promises nothing: an observer without the controller role does not even sync its log.
    if (!options_.is_controller) return {};
    TRY(const auto recorded, AcknowledgedFile(files_, options_.directory).read());
    // A file with another cluster id or directory id was copied by mistake, and is ignored.
    if (recorded && recorded->cluster_id == options_.cluster_id && recorded->directory == options_.self.directory) result_.recovered.acknowledged = recorded->position;
    return {};
  }

  // Newest first; damaged ones are put aside.
  Result<void> find_snapshots() {
    TRY(auto ids, log::list_snapshots(files_, result_.folder));
    while (!ids.empty()) {
      const auto id = ids.back();
      TRY(const bool whole, check_snapshot(id));
      if (whole) break;
      ids.pop_back();
    }
    for (const auto id : ids) result_.recovered.log.snapshots.insert(core_id(id));
    if (!ids.empty()) result_.snapshot = core_id(ids.back());
    return {};
  }

  // What a crash left of snapshots that were written or deleted. Last of all: where a snapshot is missing, one that was about to go may be it.
  Result<void> remove_leftovers() {
    TRY(const auto ids, log::list_snapshots(files_, result_.folder, true));
    for (const log::SnapshotId id : ids) {
      if (id.end_offset < result_.recovered.log.start.value) TRY_VOID(log::delete_snapshot(files_, result_.folder, id));
    }
    return {};
  }

  Result<bool> check_snapshot(log::SnapshotId id) {
    const std::string path = log::snapshot_path(result_.folder, id);
    auto reader = log::SnapshotReader::open(files_, result_.folder, id);
    auto checked = reader ? (*reader)->check() : Result<void>(unexpected(reader.error()));
    if (checked) return true;
    if (checked.error().code == ErrorCode::KAFKA_STORAGE_ERROR) return unexpected(checked.error());
    damaged_snapshots_.push_back({core_id(id), path, checked.error().message});
    return false;
  }

  Result<void> open_files() {
    // As a reopened log, it reads all segments and truncates no valid batch. check_damage decides on the holes.
    auto opened = log::Log::open(files_, result_.folder, options_.log, {.now = options_.now, .is_reopened = true});
    if (!opened) return unexpected(opened.error());
    result_.log = std::move(*opened);
    const std::string epochs = io::join(result_.folder, log::leader_epochs_name);
    for (Notice& line : result_.log->folder().take_notices()) {
      // A reopened log expects no power failure. But this file is renamed before it is synced, and the batches have all that it says.
      if (line.text.starts_with(epochs)) line = {Notice::Level::info, epochs + " is rebuilt from the log"};
      result_.notices.push_back(std::move(line));
    }
    return {};
  }

  // When a snapshot takes the place of the log's beginning the epochs of that go; of the records only whole segments do. So the log begins after a
  // restart with records of which nobody would know the epoch, and a follower that diverges there would not be told.
  Result<void> begin_where_epochs_do(Offset covered) {
    const auto& epochs = result_.log->leader_epochs().entries();
    const int64_t start = epochs.empty() ? result_.log->log_end_offset() : epochs.front().start_offset;
    if (start <= result_.log->log_start_offset()) return {};
    if (start <= covered.value) {
      result_.log->set_high_watermark(start);
      return result_.log->advance_log_start(start);
    }
    // That snapshot is damaged: the batches say their epochs too.
    result_.log.reset();
    TRY_VOID(files_.remove(io::join(result_.folder, log::leader_epochs_name)));
    return open_files();
  }

  // After a sync that failed, the system may go on to show bytes that never got to the disk, as if they were there, and a node that ended by it
  // is started again on them ("Can Applications Recover from fsync Failures?", ATC 2020). So what is not known to have been synced is
  // compared with the disk itself.
  Result<void> read_from_disk_again(Offset covered) {
    const int64_t known = result_.recovered.acknowledged.value_or(LogPosition{}).offset.value;
    bool differs = false;
    for (const log::SegmentInfo& segment : result_.log->segments().list()) {
      if (segment.end_offset <= known || segment.size == 0) continue;
      uint64_t position = 0;
      if (segment.base_offset < known) {
        if (const auto data = result_.log->read(known, 1, segment.end_offset, true)) position = data->position;
      }
      const std::string path = io::join(result_.folder, fmt::format("{:020}.log", segment.base_offset));
      TRY(const auto file, files_.open(path, io::OpenMode::read_write));
      TRY_VOID(file->sync());
      TRY(const uint32_t shown, checksum(*file, position));
      if (!planted(Fault::lost_pages_believed)) file->forget_cached(position);
      TRY(const uint32_t there, checksum(*file, position));
      if (shown == there) continue;
      differs = true;
      notice(Notice::Level::warning, fmt::format("{}: the disk does not have all that was written before the last end of this node; what it has counts", path));
    }
    if (!differs) return {};
    result_.log.reset();
    TRY_VOID(open_files());
    return begin_where_epochs_do(covered);
  }

  static Result<uint32_t> checksum(const io::File& file, uint64_t position) {
    Bytes piece(1 << 20);
    for (uint32_t sum = 0;;) {
      TRY(const size_t got, file.read_at(position, piece));
      sum = crc32c(BytesView(piece).first(got), sum);
      position += got;
      if (got < piece.size()) return sum;
    }
  }

  Result<void> open_log() {
    TRY_VOID(open_files());
    const Offset covered = result_.snapshot ? result_.snapshot->offset : Offset{0};
    TRY_VOID(begin_where_epochs_do(covered));
    if (options_.is_controller && !was_closed_cleanly()) TRY_VOID(read_from_disk_again(covered));
    // A process that was killed leaves what it had not synced in the page cache. What this one says of its log must outlive a power cut, and
    // so must the names.
    if (options_.is_controller) {
      TRY_VOID(result_.log->flush());
      TRY_VOID(files_.sync_directory(result_.folder));
    }
    log::Log& log = *result_.log;

    const Offset start{log.log_start_offset()};
    if (start > covered) {
      if (!damaged_snapshots_.empty()) return refuse_damaged_snapshot(fmt::format("and the log begins at offset {}", start));
      return fail(ErrorCode::KAFKA_STORAGE_ERROR, "{}: the log begins at offset {}, and there is no snapshot that ends there or later. Bring the .checkpoint files back{}",
                  result_.folder, start, drop_advice);
    }
    take_summary();
    if (!damaged_snapshots_.empty()) TRY_VOID(put_damaged_snapshots_aside());

    // A download that a crash cut off from its truncation.
    const auto snapshot = result_.snapshot;
    const bool finish = !planted(Fault::download_not_finished);
    const bool is_ahead = snapshot && (*snapshot > result_.recovered.log.last() || snapshot->offset > result_.recovered.log.end);
    if (finish && is_ahead && *snapshot != raft::bootstrap_snapshot) {
      if (log.log_end_offset() > log.log_start_offset()) {
        notice(Notice::Level::info, fmt::format("{}: the log ends at {}, snapshot {} goes on from there: the log begins anew at its end", result_.folder,
                                                result_.recovered.log.last(), *snapshot));
      }
      TRY_VOID(log.truncate_fully_and_start_at(snapshot->offset.value));
      take_summary();
    }
    return {};
  }

  void take_summary() {
    raft::LogSummary& summary = result_.recovered.log;
    summary.start = Offset{result_.log->log_start_offset()};
    summary.end = summary.synced_end = Offset{result_.log->log_end_offset()};
    summary.epochs.clear();
    for (const auto& entry : result_.log->leader_epochs().entries()) summary.epochs.assign(Epoch{entry.epoch}, Offset{entry.start_offset});
    std::erase_if(summary.snapshots, [&](const raft::SnapshotId& id) { return id.offset < summary.start; });
  }

  Result<void> refuse_damaged_snapshot(const std::string& why) {
    const DamagedSnapshot& newest = damaged_snapshots_.front();
    return fail(ErrorCode::KAFKA_STORAGE_ERROR, "{}: the snapshot is damaged ({}), {}. Bring the file back from a backup or from another controller{}", newest.path,
                newest.reason, why, drop_advice);
  }

  // The log from an older snapshot on says everything that the damaged one did.
  Result<void> put_damaged_snapshots_aside() {
    for (const DamagedSnapshot& damaged : damaged_snapshots_) {
      if (result_.recovered.log.end < damaged.id.offset) return refuse_damaged_snapshot(fmt::format("and the log ends at offset {}", result_.recovered.log.end));
      const bool log_says_nothing = damaged.id == raft::bootstrap_snapshot && result_.recovered.log.end.value == 0;
      if (log_says_nothing) return refuse_damaged_snapshot("and the log is empty");
      TRY_VOID(files_.rename(damaged.path, damaged.path + ".damaged"));
      notice(Notice::Level::warning, fmt::format("{}: damaged ({}); kept as .damaged, the log and what is older are used instead", damaged.path, damaged.reason));
    }
    return files_.sync_directory(result_.folder);
  }

  Result<void> read_control_records() {
    raft::Recovered& recovered = result_.recovered;
    Offset offset = recovered.log.start;
    if (result_.snapshot) {
      TRY(auto reader, log::SnapshotReader::open(files_, result_.folder, file_id(*result_.snapshot)));
      TRY(const auto batch, reader->next());
      if (batch && batch->is_control()) {
        TRY(const auto control, raft::decode_control_batch(*batch));
        const Offset at = result_.snapshot->offset - 1;
        if (control.kraft_version) recovered.kraft_version.add(at, *control.kraft_version);
        if (control.voters) recovered.voters.add(at, *control.voters);
      }
      offset = std::max(offset, result_.snapshot->offset);
    }
    while (offset < recovered.log.end && !gap_) {
      auto data = result_.log->read(offset.value, 4 << 20, recovered.log.end.value, true);
      if (!data && data.error().code == ErrorCode::CORRUPT_MESSAGE) break;  // damage: check_damage decides
      if (!data) return unexpected(data.error());
      TRY(const Bytes bytes, data->load());
      const Offset before = offset;
      const auto scanned = raft::scan_batches(bytes, [&](const raft::BatchSummary& batch) {
        if (batch.base > offset) {
          note_gap(offset, batch.base);
          return false;
        }
        offset = batch.end;
        if (!batch.control) return true;
        if (batch.control->kraft_version) recovered.kraft_version.add(*batch.control->kraft_version_offset, *batch.control->kraft_version);
        if (batch.control->voters) recovered.voters.add(*batch.control->voters_offset, *batch.control->voters);
        return true;
      });
      if (!scanned) return fail(ErrorCode::KAFKA_STORAGE_ERROR, "{}: offset {}: {}", result_.folder, offset, scanned.error().message);
      if (offset == before) break;  // cut by damage
    }
    if (offset < recovered.log.end && !gap_) note_gap(offset, recovered.log.end);
    return {};
  }

  // The metadata log is never compacted, so missing offsets are damage.
  void note_gap(Offset first, Offset end) {
    const auto& known = result_.log->integrity().damaged_ranges();
    if (std::ranges::any_of(known, [&](const log::DamagedRange& range) { return range.overlaps(first.value, first.value + 1); })) return;
    gap_ = log::DamagedRange{.first_offset = first.value, .end_offset = end.value, .file = result_.folder, .reason = "these offsets are missing"};
  }

  // The log begins behind the damage from now on, where a snapshot ends that has what lies before: nobody is given anything of it.
  Result<void> begin_behind(const log::DamagedRange& range) {
    std::erase_if(result_.notices, [&](const Notice& line) { return line.text.starts_with(range.text()); });  // the log's, which knows no snapshot
    if (range.end_offset <= result_.recovered.log.start.value) {
      notice(Notice::Level::warning, range.text() + "; the log begins after it, and the segment is deleted when a snapshot covers all of it");
      return {};
    }
    const auto snapshot = std::ranges::find_if(result_.recovered.log.snapshots, [&](const raft::SnapshotId& id) { return id.offset.value >= range.end_offset; });
    CHECK(snapshot != result_.recovered.log.snapshots.end(), "no snapshot covers offset {}", range.end_offset - 1);
    notice(Notice::Level::warning, range.text() + fmt::format("; snapshot {} has what was there, and the log begins at its end from now on", *snapshot));
    const int64_t start = snapshot->offset.value;
    result_.log->set_high_watermark(start);
    TRY_VOID(result_.log->advance_log_start(start));
    take_summary();
    return {};
  }

  Result<void> check_damage() {
    if (planted(Fault::damage_ignored)) return {};
    const Offset covered = result_.snapshot ? result_.snapshot->offset : Offset{0};
    std::vector<log::DamagedRange> damaged = result_.log->integrity().damaged_ranges();  // a copy: a truncation changes the log's own
    if (gap_) damaged.insert(std::ranges::upper_bound(damaged, gap_->first_offset, {}, &log::DamagedRange::first_offset), *gap_);
    for (const log::DamagedRange& range : damaged) {
      if (range.end_offset <= covered.value) {
        TRY_VOID(begin_behind(range));
        continue;
      }
      if (!options_.accepts_loss) TRY_VOID(prepare_truncation(range));
      TRY_VOID(result_.log->truncate_to(std::max(range.first_offset, result_.recovered.log.start.value)));
      // The damage began before the end of the snapshot. A log must not end before its snapshot.
      if (result_.log->log_end_offset() < covered.value) TRY_VOID(result_.log->truncate_fully_and_start_at(covered.value));
      TRY_VOID(result_.log->flush());
      take_summary();
      result_.recovered.voters.truncate_to(result_.recovered.log.end);
      result_.recovered.kraft_version.truncate_to(result_.recovered.log.end);
      break;
    }
    return {};
  }

  // A clean shutdown leaves a producer snapshot at the log's end, and tears no write. The acknowledged position does not
  // show that after a shutdown of Apache Kafka, which appends without recording it.
  bool was_closed_cleanly() const {
    const int64_t end = result_.log->log_end_offset();
    const bool has_rolled_there = end == result_.log->segments().active_offset();
    return !has_rolled_there && files_.exists(io::join(result_.folder, log::segment_file_name(end, log::snapshot_suffix)));
  }

  // Fails if the truncation would give up acknowledged records that no other voter has.
  Result<void> prepare_truncation(const log::DamagedRange& range) {
    auto& acknowledged = result_.recovered.acknowledged;
    // The pages of a write that was not synced reach the disk in any order.
    const bool is_torn = acknowledged && range.first_offset >= acknowledged->offset.value && !was_closed_cleanly() && !planted(Fault::metadata_hole_taken_for_damage);
    if (is_torn) {
      std::erase_if(result_.notices, [&](const Notice& line) { return line.text.starts_with(range.text()); });
      notice(Notice::Level::warning, fmt::format("{} has a torn write at byte {}, and is truncated to offset {}. This node has acknowledged up to offset {}", range.file,
                                                 range.position, range.first_offset, acknowledged->offset));
    } else if (is_alone()) {
      return fail(ErrorCode::KAFKA_STORAGE_ERROR,
                  "{}. No snapshot covers it and no other voter has it, so the metadata after it cannot be trusted. {}. Otherwise bring the file back from a backup. To give "
                  "up the metadata from offset {} on, run `castellan quorum recover --config FILE --truncate-at-damage`",
                  range.text(), raft::rebuild_advice, range.first_offset);
    } else {
      notice(Notice::Level::warning, range.text() + "; truncated there, to be fetched again from the leader before this node votes");
      if (options_.is_controller) {
        // The record is on disk first, so that the shorter log never votes.
        acknowledged = std::max(acknowledged.value_or(LogPosition{}), result_.recovered.log.last());
        AcknowledgedFile file(files_, options_.directory);
        TRY_VOID(file.write({options_.cluster_id, options_.self.directory, *acknowledged}));
        TRY_VOID(file.sync());
      }
    }
    keep_aside(range);
    return {};
  }

  // The truncated records are unacknowledged, or the leader has them. So a copy that fails stops nothing.
  void keep_aside(const log::DamagedRange& range) {
    for (const log::SegmentInfo& segment : result_.log->segments().list()) {
      if (segment.end_offset <= range.first_offset) continue;
      const std::string path = io::join(result_.folder, fmt::format("{:020}.log", segment.base_offset));
      if (const auto kept = copy_file(files_, path, path + ".damaged"); !kept) {
        notice(Notice::Level::warning, fmt::format("{}: no copy could be kept: {}", path, kept.error().message));
      } else {
        notice(Notice::Level::warning, fmt::format("{}: kept as it was as .damaged; it may be removed", path));
      }
    }
  }

  Result<void> read_promises() {
    TRY(const auto state, log::read_quorum_state(files_, result_.folder));
    if (state) {
      const wire::QuorumStateData& data = *state->data;
      raft::ElectionState election{.epoch = Epoch{std::max(data.leader_epoch, 0)}, .leader = NodeId{data.leader_id}, .voted = {}};
      if (data.voted_id >= 0) election.voted = raft::ReplicaKey{NodeId{data.voted_id}, DirectoryId{data.voted_directory_id}};
      if (election.voted && options_.self.id.value < 0) {
        return fail(ErrorCode::KAFKA_STORAGE_ERROR, "{}: holds a vote, but this node has no id", io::join(result_.folder, log::quorum_state_name));
      }
      result_.recovered.election = election;
    }
    const auto acknowledged = result_.recovered.acknowledged;
    if (!acknowledged || options_.accepts_loss) return {};
    const LogPosition end = result_.recovered.log.last();
    // The record is all that is left of it, and may have been written without a sync just before.
    if (end < *acknowledged) TRY_VOID(AcknowledgedFile(files_, options_.directory).sync());
    if (end < *acknowledged && is_only_voter() && !is_alone()) {
      notice(Notice::Level::warning, fmt::format("{}: the metadata log ends at offset {}, but this node has acknowledged up to offset {}. It fetches the rest from the quorum's "
                                                 "leader, and does not vote until then. If it is the only voter, rebuild the quorum with `castellan quorum recover --config FILE --from DIR`",
                                                 result_.folder, end.offset, acknowledged->offset));
    }
    if (end < *acknowledged && is_alone()) {
      return fail(ErrorCode::KAFKA_STORAGE_ERROR,
                  "{}: the metadata log ends at offset {} (epoch {}), but this node, the only voter, has acknowledged up to offset {} (epoch {}) as {} "
                  "says. {}. Otherwise bring the log back from a backup. To go on with what is left, and lose the rest, run that command without --from",
                  result_.folder, end.offset, end.epoch, acknowledged->offset, acknowledged->epoch,
                  io::join(options_.directory, acknowledged_name), raft::rebuild_advice);
    }
    return {};
  }

  // The file belongs to the log beside it, whichever directory that was copied from.
  Result<void> read_committed() {
    AcknowledgedFile file(files_, result_.folder, committed_name);
    const auto recorded = file.read();
    if (!recorded) {
      if (recorded.error().code != ErrorCode::CORRUPT_MESSAGE) return unexpected(recorded.error());
      notice(Notice::Level::warning, fmt::format("{} is damaged, and is written again. Until then only the latest snapshot counts as committed", file.path()));
      return files_.remove(file.path());
    }
    if (!*recorded) return {};
    // A power failure may have shortened the log. Other software may have replaced it without updating the file.
    const raft::LogSummary& summary = result_.recovered.log;
    const LogPosition committed = (*recorded)->position;
    const Offset end = std::min(committed.offset, summary.end);
    const bool is_shortened = summary.end < committed.offset && summary.last() < committed;
    if (is_shortened || summary.epochs.epoch_at(end - 1) == committed.epoch) result_.recovered.committed = end;
    return {};
  }

  // With kraft.version 0 only the configuration says who votes, and a quorum that was made so does not start without it.
  void say_who_is_missing() {
    const auto version = result_.recovered.kraft_version.last();
    const bool has_metadata = result_.snapshot || result_.recovered.log.end.value > 0;
    if (!options_.is_controller || !has_metadata || (version && version->value > 0) || !options_.static_voters.empty()) return;
    notice(Notice::Level::warning, fmt::format("{}: the metadata has kraft.version 0, where controller.quorum.voters names the voters, and that is not set: this node takes part "
                                               "in no election. Set it as on the other controllers; controller.quorum.bootstrap.servers does not stand in for it",
                                               result_.folder));
  }

  Result<void> read_bootstrap_records() {
    const std::string ours = log::snapshot_path(result_.folder, log::bootstrap_snapshot);
    for (const std::string& path : {ours, legacy_bootstrap_path()}) {
      if (!result_.bootstrap_records.empty() || !files_.exists(path)) continue;
      TRY(const Bytes bytes, files_.read_file(path));
      record::BatchScanner scanner(bytes);
      for (;;) {
        TRY(const auto batch, scanner.next());
        if (!batch) break;
        if (batch->is_control()) continue;
        record::RecordReader reader(*batch);
        record::Record record;
        for (;;) {
          TRY(const bool more, reader.next(record));
          if (!more) break;
          auto decoded = image::decode_metadata_record(record.value.value_or(BytesView{}));
          if (!decoded) return fail(ErrorCode::KAFKA_STORAGE_ERROR, "{}: {}", path, decoded.error().message);
          result_.bootstrap_records.push_back(std::move(*decoded));
        }
      }
    }
    return {};
  }

  struct DamagedSnapshot {
    raft::SnapshotId id;
    std::string path;
    std::string reason;
  };

  io::FileSystem& files_;
  const DirectoryOptions& options_;
  MetadataDirectory result_;
  std::vector<DamagedSnapshot> damaged_snapshots_;  // newest first
  std::optional<log::DamagedRange> gap_;            // the first one behind the snapshot
};

}  // namespace

Result<MetadataDirectory> open_metadata_directory(io::FileSystem& files, const DirectoryOptions& options) { return Opening(files, options).run(); }

}  // namespace castellan::quorum
