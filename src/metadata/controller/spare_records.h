// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Records that are in the log already, kept for their memory: the PartitionRecords of a new topic are hundreds of small vectors, and
// making these was a third of what deciding on the topic cost.
//
// Owner: the controller, lent by its Context. One thread.

#pragma once

#include <utility>

#include "metadata/image/metadata_record.h"

namespace castellan::controller {

class SpareRecords {
 public:
  // One that holds anything: who takes it sets all of it.
  image::MetadataRecord take() {
    if (records_.empty()) return {};
    image::MetadataRecord record = std::move(records_.back());
    records_.pop_back();
    return record;
  }
  void give_back(image::MetadataRecords records) {
    if (records.size() <= most && records.size() > records_.size()) records_ = std::move(records);
  }

 private:
  static constexpr size_t most = 256;

  image::MetadataRecords records_;
};

}  // namespace castellan::controller
