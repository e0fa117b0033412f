// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Which records of the metadata log change the metadata. A replica may give up the others when the leader has another
// history (doc/internals/protocols/quorum.md#one-history).
//
//   MetadataChanges changes;
//   TRY_VOID(changes.add(batch));
//   if (!changes.empty()) print(changes.text());   // "TopicRecord orders at 41, 3 PartitionRecords from 42"
//
// Pure. Errors: a batch whose records cannot be read.

#pragma once

#include <string>
#include <vector>

#include "common/base/ids.h"
#include "common/base/result.h"
#include "metadata/image/metadata_record.h"
#include "protocol/record/batch.h"

namespace castellan::quorum {

// Returns false also for bytes that are no whole batches.
bool has_only_no_ops(BytesView batches);

// Returns false for a NoOpRecord, and for the registration and fencing of a node.
bool changes_metadata(const image::MetadataRecord& record);

// Returns the broker that the record unfences, or no_node.
NodeId unfenced_broker(const image::MetadataRecord& record);

class MetadataChanges {
 public:
  Result<void> add(const record::BatchView& batch);
  bool empty() const { return runs_.empty(); }
  // Returns whether a broker may give the changes up only after a recovery of the quorum (drop_plan.h).
  bool needs_recovery() const { return needs_recovery_; }
  // Names the first changes, and counts the others. It has no secret.
  std::string text() const;

 private:
  // Consecutive changes of one record type and subject.
  struct Run {
    std::string type;
    std::string subject;
    int64_t offset = 0;
    int64_t count = 1;
  };
  void note(Run change);

  std::vector<Run> runs_;
  int64_t unlisted_ = 0;
  bool needs_recovery_ = false;
};

}  // namespace castellan::quorum
