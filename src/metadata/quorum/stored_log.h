// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The batches and the metadata of a stopped node's metadata log, read without changing a file.
//
//   TRY(const Survey survey, survey_directory(files, directory));
//   TRY(const StoredLog log, read_stored_log(files, survey));
//
// The caller holds the directory's lock. Reads the whole log into memory, and blocks.
// Errors: those of the file system, and a record that this release cannot decode.

#pragma once

#include <span>

#include "metadata/image/image.h"
#include "metadata/image/metadata_record.h"
#include "metadata/quorum/survey.h"

namespace castellan::quorum {

struct StoredBatch {
  Offset base;
  Offset end;
  Epoch epoch;
  uint32_t checksum = 0;
  WallTime written;
  bool begins_epoch = false;
  bool is_from_recovery = false;   // `castellan quorum recover` has written it
  image::MetadataRecords records;  // from `base` on; none in a control batch or a batch of NoOpRecords
  std::optional<raft::VoterSet> voters;

  bool is_same_as(const StoredBatch& other) const {
    return base == other.base && epoch == other.epoch && checksum == other.checksum;
  }
};

struct StoredLog {
  Survey survey;
  std::vector<StoredBatch> batches;       // without a hole, up to survey.end
  std::vector<StoredBatch> after_damage;  // those that can be read beyond survey.end
  image::Image image;                     // at survey.end; empty if the log lacks its beginning
  std::optional<Offset> committed;        // nothing if the node has not recorded it

  Offset start() const { return batches.empty() ? survey.end.offset : batches.front().base; }
  // Returns the batches that have an offset from `from` on.
  std::span<const StoredBatch> tail(Offset from) const;
};

Result<StoredLog> read_stored_log(io::FileSystem& files, const Survey& survey);

// Returns the metadata of the records before `end`. Fails if no snapshot and batches have all of them.
Result<image::Image> read_image_before(io::FileSystem& files, const StoredLog& log, Offset end);

}  // namespace castellan::quorum
