// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Reads the journal that an earlier process has left in a log directory (doc/internals/formats/journal.md).
//
// Any thread, before the journal is used. It changes no file. Errors are the disk's: invalid bytes are no error.

#pragma once

#include "log/journal/index.h"
#include "log/journal/ring.h"
#include "system/io/file.h"

namespace castellan::log {

struct StoredJournal {
  std::optional<JournalHeader> header;  // Without one, the directory has no journal.
  std::vector<JournalFile> files;
  uint64_t end = 0;
  JournalIndex index;
  // Why records may be missing that were on disk, or empty. A torn last group is no damage.
  std::string damage;
};

Result<StoredJournal> read_journal(io::FileSystem& files, const std::string& directory);

}  // namespace castellan::log
