// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A Produce request on its way: resolved (handlers/handle_produce.cc), validated and appended (produce_job.h), and
// waiting for replicas (waiting_produce.h). It names partitions by id, since they may go between two turns of a loop.
//
// One reactor at a time.
#pragma once

#include "broker/produce/refused_batches.h"
#include "broker/produce/unacknowledged_batches.h"
#include "broker/request.h"
#include "common/base/topic_partition.h"
#include "protocol/record/validate.h"
#include "protocol/wire/messages/produce_response.h"

namespace castellan::broker {

class Processor;

// One partition's records, and what has become of them.
struct ProducedBatch {
  size_t topic = 0;  // position in the response
  wire::ProduceResponse::PartitionProduceResponse response;
  TopicIdPartition id;  // zero if this broker has no such partition
  size_t bytes = 0;
  std::optional<SequencedBatch> sequenced;  // set for an idempotent producer
  // In the request's frame, where they are patched. Empty once they are appended or refused.
  std::span<uint8_t> records;
  std::optional<std::expected<record::ValidatedBatch, record::ProduceFailure>> validated;
  ReleasedRequest* obstacle = nullptr;  // for AppendStep::needs_earlier_response
  int32_t leader_epoch = -1;            // under which the records were appended
  LogTenure tenure;                     // likewise
  int64_t required_offset = -1;         // the end of the appended records, until they may be acknowledged
  bool awaits_commit = false;           // acks=all: the high watermark must pass it
  bool awaits_flush = false;            // acks=1: a flush must
  bool awaits_isr = false;              // acks=1: the ISR must have it, because a handover is expected

  void refuse(ErrorCode error, std::optional<std::string> message = std::nullopt);
};

struct ProduceState {
  RequestPtr request;
  int16_t acks = 0;
  int32_t timeout_ms = 0;  // what is left of the request's timeout
  std::optional<std::string> transactional_id;
  wire::ProduceResponse response;  // with the topics, but without their partitions
  std::vector<ProducedBatch> batches;
  std::shared_ptr<ReleasedRequest> released;  // set if later requests must know of this one
  std::optional<UnacknowledgedBatches> earlier_at_deferral;

  // Returns a request of the connection whose end this batch must await, or null.
  ReleasedRequest* find_obstacle(const ProducedBatch& batch, LogTenure tenure, bool is_retry_recognised) const;
  // Lets the connection hand over its next request, unless a batch was refused. All batches must be appended or
  // refused.
  void release();
  // The same while a batch waits for an earlier response, so that other partitions need not wait too. It does nothing
  // if a batch has a producer id, because a refusal must then stop the later requests.
  void defer();
  // Refuses the remaining batches of a deferred request whose connection is closed. Its client sends them again, so
  // they would be stored twice, and among newer ones.
  void drop_if_abandoned();
  // Sends what is known, with the addresses of leaders that it names.
  void respond(Processor& processor);

 private:
  void announce(std::shared_ptr<void>& connection_state, ReleasedRequest::Logs logs);
  void send_response(Processor& processor);
};

}  // namespace castellan::broker
