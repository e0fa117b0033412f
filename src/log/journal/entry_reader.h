// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Reads the entries of one partition from the files of a journal.
//
// Any one thread. It changes no file. Errors are the disk's: a damaged entry is skipped.

#pragma once

#include "log/journal/reader.h"
#include "log/journal/replay.h"

namespace castellan::log {

class JournalEntryReader {
 public:
  JournalEntryReader(io::FileSystem& files, std::string directory) : files_(files), directory_(std::move(directory)) {}

  // Visits the entry, unless it is damaged. `group` is where its group begins. `is_fresh` bypasses the page cache.
  Result<void> visit(const TopicIdPartition& partition, const JournalPlace& place, JournalRing::Position group,
                     bool is_fresh, const VisitEntry& visit);

 private:
  io::FileSystem& files_;
  std::string directory_;
  std::unique_ptr<io::File> file_;
  size_t file_number_ = 0;
  Bytes bytes_;
};

// Visits the partition's entries in a journal that no process uses, the oldest first.
Result<void> read_stored_entries(io::FileSystem& files, const std::string& directory, const StoredJournal& stored,
                                 const TopicIdPartition& partition, const VisitEntry& visit);

}  // namespace castellan::log
