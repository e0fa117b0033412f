// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Appends records to __remote_log_metadata with acks=all. One Produce request to each leader is in flight, and takes
// all records that wait. A retry may append a record twice, which the catalog's state transitions allow.
// Partitions whose last write has failed share a second request, so that their backoff delays no other partition.
//
// Owner: MetadataTopic. Reactor 0.

#pragma once

#include <set>

#include "broker/tier/metadata_reader.h"
#include "common/base/deadlines.h"
#include "remote/catalog/headers.h"
#include "system/io/object_store.h"

namespace castellan::wire {
struct ProduceResponse;
}

namespace castellan::tier {

class MetadataWriter {
 public:
  static constexpr std::chrono::seconds timeout{30};

  MetadataWriter(store::Context& context, coordinator::Peers& peers, MetadataLeaders& leaders, MetadataReader& reader)
      : context_(context), peers_(peers), leaders_(leaders), reader_(reader) {}

  // `done` succeeds when the reader has read the record.
  void write(const TopicIdPartition& partition, Bytes value, const catalog::Headers& headers, io::Done<> done);
  // Sends the requests that are due, in a later turn of the loop.
  void schedule();
  void stop();

 private:
  struct Write {
    TopicIdPartition partition;
    Bytes value;
    catalog::Headers headers;
    io::Done<> done;
    Deadlines::Id deadline;
    bool is_committed = false;
    std::string obstacle = "the topic or its leader is missing";  // for the timeout's message
  };
  // The numbers of the writes in a request, by partition index.
  using Batches = std::map<int32_t, std::vector<uint64_t>>;
  // A leader, and whether the partitions are failing.
  using Lane = std::pair<NodeId, bool>;

  void send_due();
  void send(Lane lane, Batches batches);
  Result<void> on_response(const Batches& batches, const Result<wire::ProduceResponse>& response);
  void on_committed(const std::vector<uint64_t>& batch, int64_t base_offset);
  void on_failed(const std::vector<uint64_t>& batch, const Error& error, bool is_final);
  void complete(uint64_t number, const Result<void>& result);

  store::Context& context_;
  coordinator::Peers& peers_;
  MetadataLeaders& leaders_;
  MetadataReader& reader_;
  std::map<uint64_t, Write> writes_;
  std::set<int32_t> failing_;
  std::map<Lane, MetadataRequests> requests_;  // Callbacks refer to them, so none is removed.
  uint64_t last_write_ = 0;
  bool is_scheduled_ = false;
};

}  // namespace castellan::tier
