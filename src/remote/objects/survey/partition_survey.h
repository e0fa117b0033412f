// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the bucket alone says about one partition. It changes nothing. The restore tool and the brokers both use it.
//
// A damaged or incomplete segment is left out, with a line that has its key and the reason. An error of the store and a
// missing key pair give KAFKA_STORAGE_ERROR, because they say nothing about the segment.
//
// The thread and the lifetime are those of the client. No request is in flight when `done` runs.

#pragma once

#include "log/local_tier.h"
#include "remote/objects/store_client.h"
#include "remote/objects/survey/lineages.h"

namespace castellan::objects {

struct FoundLineages {
  std::vector<Lineage> lineages;            // The last one has the latest upload.
  int32_t highest_epoch = 0;                // It includes the segments that are left out.
  std::vector<UploadedSegment> incomplete;  // These are left out, but have a manifest.
  StoreClient::Listing damaged_manifests;   // Only the key tells which offsets such a segment has.
  std::vector<std::string> left_out;
};

// `listing` has the objects in the partition's folder. It reads all manifests.
void find_lineages(StoreClient& client, const StoreClient::Listing& listing, io::Done<FoundLineages> done);

struct FoundPartition {
  struct Gap {
    int64_t start_offset = 0;
    int64_t end_offset = 0;
    friend bool operator==(const Gap&, const Gap&) = default;
  };

  std::vector<catalog::RemoteSegment> segments;  // by start offset; there is none if all are unusable
  log::RemotePrefix prefix;
  std::vector<Gap> gaps;
  bool is_abandoned = false;  // An unclean election has replaced this history with another one of its lineage.
  std::vector<std::string> left_out;
};

// The segments are of one lineage. After an unclean election, those with the highest leader epoch are the latest. The
// last of them has all epochs of its log, and so decides which other segments belong to it.
void find_latest_history(StoreClient& client, std::vector<catalog::RemoteSegment> segments,
                         io::Done<FoundPartition> done);

// It adds a line for an unusable object, and returns any other error.
Result<void> leave_out(std::string_view key, const Error& error, std::vector<std::string>& lines);

}  // namespace castellan::objects
