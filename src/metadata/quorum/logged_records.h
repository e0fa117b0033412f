// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Reads the metadata records of a directory that no node is running on yet: those of its snapshot, and then the whole
// log, committed or not. The caller holds the directory's lock. Blocks.

#pragma once

#include <functional>

#include "metadata/image/metadata_record.h"
#include "metadata/quorum/metadata_directory.h"

namespace castellan::quorum {

struct LoggedRecord {
  Result<image::MetadataRecord> record;  // an error if it cannot be decoded
  Offset offset;                         // all records of a snapshot have its last offset
  bool starts_batch = false;             // never in a snapshot
};

// An error of the visitor ends the reading.
using LoggedRecordVisitor = std::function<Result<void>(const LoggedRecord&)>;

// Visits nothing for the bootstrap snapshot, whose records the log repeats. Returns the offset after the last batch.
Result<Offset> read_logged_records(io::FileSystem& files, const MetadataDirectory& directory,
                                   const LoggedRecordVisitor& visit);

}  // namespace castellan::quorum
