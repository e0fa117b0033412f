// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The PartitionRecord of a partition as it stands in a log, straight from the image. A snapshot has a million of them, and each
// node writes one for every 20 MB of metadata: half of it was spent on structs between the image and the bytes.
//
//   PartitionRecordBytes bytes(version, elr_enabled);
//   batch.append(time, {}, bytes.of({topic, 3}, partition));
//
// The message's table says what the bytes mean (schema/record/PartitionRecord.msg); a test holds both against each other.

#pragma once

#include "common/base/bytes.h"
#include "metadata/image/metadata_version.h"
#include "metadata/image/partition.h"
#include "metadata/image/partition_set.h"

namespace castellan::image {

class PartitionRecordBytes {
 public:
  PartitionRecordBytes(MetadataVersion version, bool elr_enabled)
      : record_version_(version.partition_record_version()), with_elr_(elr_enabled && version.elr_supported()) {}

  // Good until the next call.
  BytesView of(const PartitionKey& key, const Partition& partition);

 private:
  int16_t record_version_;
  bool with_elr_;
  Bytes memory_;
};

}  // namespace castellan::image
