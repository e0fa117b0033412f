// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/journal/replay.h"

#include "common/base/parse_number.h"
#include "common/base/planted_fault.h"
#include "log/log.h"
#include "log/segment.h"
#include "system/io/space_limited_files.h"

namespace castellan::log {

namespace {

constexpr uint64_t max_moved_entries_bytes = uint64_t{4} << 30;

class JournalReplay {
 public:
  JournalReplay(Log& log, const OpenOptions& options) : log_(log), options_(options) {}

  Result<void> replay(const JournalEntry& entry) {
    // The bytes may have gone bad since the start. The later batches then lie behind a gap.
    TRY_VOID(replay_batches(entry.batches, entry.preceding_epoch, options_.clean_shutdown));
    return {};
  }

  // This release leaves such a file also beside its own clean shutdown.
  Result<void> replay_file(const std::string& name) {
    const std::string path = log_.folder().path(name);
    TRY(const Bytes bytes, log_.folder().files().read_file(path, max_moved_entries_bytes));
    const size_t epoch_begin = name.find('.') + 1;
    const auto epoch = parse_number<int32_t>(name.substr(epoch_begin, name.find('.', epoch_begin) - epoch_begin));
    TRY(const size_t valid, replay_batches(bytes, epoch.value_or(-1), false));
    if (valid == bytes.size()) return {};
    return fail(ErrorCode::KAFKA_STORAGE_ERROR,
                "{} is damaged at byte {}. To continue without its later records, remove that file", path, valid);
  }

  Result<void> finish() {
    if (first_appended_ >= 0) {
      // The log start is stored by itself, and may have been ahead of the segments.
      TRY_VOID(log_.epoch_file().keep_between(log_.log_start_offset(), INT64_MAX));
      log_.folder().notice(Notice::Level::debug,
                           fmt::format("{}: offsets {} to {} were replayed from the journal", log_.folder().directory(),
                                       first_appended_, log_.log_end_offset() - 1));
    }
    TRY_VOID(keep_batches(log_.folder(), conflicts_, Keep::until_removed, options_.now));
    return keep_batches(log_.folder(), behind_gap_,
                        options_.is_journal_damaged ? Keep::until_removed : Keep::for_some_days, options_.now);
  }

 private:
  Result<void> check_cancelled() const {
    if (options_.cancelled == nullptr || !*options_.cancelled) return {};
    return fail(ErrorCode::OPERATION_NOT_ATTEMPTED, "the replay of {} was cancelled", log_.folder().directory());
  }

  // Returns the size of the valid batches at the front.
  Result<size_t> replay_batches(BytesView batches, int32_t preceding_epoch, bool is_after_other_program) {
    TRY_VOID(check_cancelled());
    size_t position = 0;
    for (int64_t next_offset = -1; position < batches.size();) {
      const auto batch = record::check_batch(batches.subspan(position));
      if (!batch) break;
      const bool follows_gap = position > 0 && batch->base_offset() != next_offset;
      if (batch->next_offset() <= options_.journal_end)
        TRY_VOID(replay_batch(*batch, follows_gap ? -1 : preceding_epoch, is_after_other_program));
      preceding_epoch = batch->leader_epoch();
      next_offset = batch->next_offset();
      position += batch->size();
    }
    return position;
  }

  // An only replica of another release closes its lost end with an empty batch of the same epoch.
  Result<bool> log_has(const record::BatchView& batch) {
    const SegmentSet& segments = log_.segments();
    const int64_t offset = batch.base_offset();
    // A copy between log directories has compacted batches in its active segment too.
    if (offset < segments.start_offset() || offset >= segments.end_offset() || log_.config().cleanup_compact)
      return true;
    std::vector<BadBytes> bad;
    TRY(const auto place, segments.holding(offset)->second->find(offset, bad));
    return !bad.empty() || (place && place->base_offset == offset && place->size == batch.size());
  }

  Result<void> replay_batch(const record::BatchView& batch, int32_t preceding_epoch, bool is_after_other_program) {
    const LeaderEpochCache& epochs = log_.leader_epochs();
    const int64_t end = log_.log_end_offset();
    TRY(const bool log_has_batch, log_has(batch));
    ReplayAction action =
        decide_replay({.batch_offset = batch.base_offset(),
                       .batch_epoch = batch.leader_epoch(),
                       .preceding_epoch = preceding_epoch,
                       .settled_end = std::max(log_.segments().start_offset(), options_.compacted_end),
                       .log_end = end,
                       .log_epoch_at_batch = epochs.epoch_for_offset(batch.base_offset()).value_or(-1),
                       .log_last_epoch = epochs.epoch_for_offset(end - 1).value_or(-1),
                       .log_has_batch = log_has_batch,
                       .is_after_other_program = is_after_other_program});
    // The next batch of the same epoch belongs to the same history. A leader that has accepted the log has a later one.
    const bool continues_conflict = conflict_end_ == std::pair(batch.base_offset(), batch.leader_epoch());
    if (action != ReplayAction::skip && continues_conflict) action = ReplayAction::conflict;
    if (action == ReplayAction::conflict) conflict_end_ = {batch.next_offset(), batch.leader_epoch()};
    switch (action) {
      case ReplayAction::skip: break;
      case ReplayAction::behind_gap: behind_gap_.append_range(batch.bytes()); break;
      case ReplayAction::conflict: conflicts_.append_range(batch.bytes()); break;
      case ReplayAction::append:
        TRY_VOID(log_.append_as_follower(batch.bytes(), options_.now));
        if (first_appended_ < 0) first_appended_ = batch.base_offset();
    }
    return {};
  }

  Log& log_;
  const OpenOptions& options_;
  int64_t first_appended_ = -1;
  Bytes behind_gap_;
  Bytes conflicts_;
  std::optional<std::pair<int64_t, int32_t>> conflict_end_;  // the offset behind the last of them, and its epoch
};

}  // namespace

JournalEntry entry_before(JournalEntry entry, int64_t end_offset) {
  if (entry.end_offset <= end_offset) return entry;
  record::BatchScanner scanner(entry.batches);
  entry.end_offset = entry.first_offset;
  size_t size = 0;
  while (const auto batch = scanner.next().value_or(std::nullopt)) {
    if (batch->next_offset() > end_offset) break;
    entry.end_offset = batch->next_offset();
    size = scanner.position();
  }
  entry.batches = entry.batches.first(size);
  return entry;
}

// Two logs that have the same leader epoch at one offset are equal up to it. The first row that fits decides.
//
//   the batch begins       also                                              action
//   at or behind the end   another program has run                           conflict
//   behind the log end                                                       behind_gap
//   at the log end         the log ends in another epoch than precedes it    conflict
//   at the log end                                                           append
//   below the log end      and below settled_end                             skip
//   below the log end      the log has another batch or epoch there          conflict
//   below the log end                                                        skip
ReplayAction decide_replay(const ReplayFacts& facts) {
  const auto differ = [](int32_t left, int32_t right) {
    return left >= 0 && right >= 0 && left != right && !planted(Fault::journal_replay_ignores_epoch);
  };
  if (facts.batch_offset >= facts.log_end && facts.is_after_other_program) return ReplayAction::conflict;
  if (facts.batch_offset > facts.log_end) return ReplayAction::behind_gap;
  if (facts.batch_offset == facts.log_end)
    return differ(facts.preceding_epoch, facts.log_last_epoch) ? ReplayAction::conflict : ReplayAction::append;
  if (facts.batch_offset < facts.settled_end) return ReplayAction::skip;
  const bool is_same = facts.log_has_batch && !differ(facts.batch_epoch, facts.log_epoch_at_batch);
  return is_same ? ReplayAction::skip : ReplayAction::conflict;
}

Result<void> replay_journal(Log& log, std::span<const std::string> moved, const OpenOptions& options) {
  // A replica that cannot be opened frees no space, and these records have had theirs.
  const io::ReserveUse reserve;
  JournalReplay replay(log, options);
  for (const std::string& name : moved) TRY_VOID(replay.replay_file(name));
  if (options.journal) TRY_VOID(options.journal([&replay](const JournalEntry& entry) { return replay.replay(entry); }));
  return replay.finish();
}

Result<void> move_entries_to_folder(io::FileSystem& files, const std::string& folder, const ReadEntries& read) {
  Bytes bytes;
  std::string name;
  TRY_VOID(read([&](const JournalEntry& entry) -> Result<void> {
    if (bytes.empty())
      name = segment_file_name(entry.first_offset, fmt::format(".{}{}", entry.preceding_epoch, moved_entries_suffix));
    bytes.append_range(entry.batches);
    return {};
  }));
  return bytes.empty() ? Result<void>{} : files.replace_file(io::join(folder, name), bytes);
}

}  // namespace castellan::log
