// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Gives a log that is opened the records that only the journal has (doc/internals/protocols/journal.md).
//
// A replay only appends, as a follower does, so it can be repeated. What it does with a batch is one pure decision.
// It runs on the thread that opens the log. Errors are the disk's, and the entries must then be kept.

#pragma once

#include <functional>

#include "log/journal/format.h"
#include "system/io/file.h"

namespace castellan::log {

class Log;
struct OpenOptions;

// A file OFFSET.EPOCH.journal in a partition's folder has the batches of entries that have left the journal before the
// log could take them. EPOCH precedes the first one.
inline constexpr std::string_view moved_entries_suffix = ".journal";

using VisitEntry = std::function<Result<void>(const JournalEntry& entry)>;
// Calls its argument for each entry of one partition, the oldest first.
using ReadEntries = std::function<Result<void>(const VisitEntry& visit)>;

// Returns the entry with those of its batches that end at or below `end_offset`.
JournalEntry entry_before(JournalEntry entry, int64_t end_offset);

struct ReplayFacts {
  int64_t batch_offset = 0;
  int32_t batch_epoch = -1;
  int32_t preceding_epoch = -1;  // -1 is unknown, here and below

  int64_t settled_end = 0;  // Retention or compaction may have removed the records below.
  int64_t log_end = 0;
  int32_t log_epoch_at_batch = -1;
  int32_t log_last_epoch = -1;
  bool log_has_batch = true;  // It has a batch of that offset and size, or compaction may have changed that one.
  // Another program has stopped cleanly since. The coordinators may have ended the batch's transaction without it.
  bool is_after_other_program = false;
};

enum class ReplayAction : uint8_t {
  skip,        // The log has the batch, or has had it.
  append,      // The batch continues the log.
  behind_gap,  // The log lacks records before it. It was not committed, unless the disk has lost synced bytes.
  conflict,    // Another program has continued without it.
};

ReplayAction decide_replay(const ReplayFacts& facts);

// Replays the folder's files `moved`, and then OpenOptions::journal. What the log cannot take goes to .truncated files.
Result<void> replay_journal(Log& log, std::span<const std::string> moved, const OpenOptions& options);
// Writes the entries into the folder, where its next open replays them. They are on disk afterwards.
Result<void> move_entries_to_folder(io::FileSystem& files, const std::string& folder, const ReadEntries& read);

}  // namespace castellan::log
