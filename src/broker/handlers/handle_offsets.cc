// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// ListOffsets and OffsetForLeaderEpoch: questions about where in a log something lies.

#include "broker/broker.h"
#include "broker/handlers/handlers.h"
#include "broker/processor.h"
#include "broker/record_rights.h"
#include "replica/manager/partitions/cold_reads.h"
#include "replica/manager/replica_manager.h"
#include "protocol/wire/messages/list_offsets_request.h"
#include "protocol/wire/messages/list_offsets_response.h"
#include "protocol/wire/messages/offset_for_leader_epoch_request.h"
#include "protocol/wire/messages/offset_for_leader_epoch_response.h"

namespace castellan::broker {

namespace {

// Timestamps that are no times. Numbers of the protocol.
constexpr int64_t latest = -1;
constexpr int64_t earliest = -2;
constexpr int64_t max_timestamp = -3;
constexpr int64_t earliest_local = -4;
constexpr int64_t latest_tiered = -5;
constexpr int64_t earliest_pending_upload = -6;

constexpr int32_t debugging_replica = -2;  // may ask a follower too

int16_t first_version_of(int64_t timestamp) {
  switch (timestamp) {
    case max_timestamp: return 7;
    case earliest_local: return 8;
    case latest_tiered: return 9;
    case earliest_pending_upload: return 11;
    default: return timestamp >= earliest ? 1 : INT16_MAX;
  }
}

using ListedPartition = wire::ListOffsetsResponse::ListOffsetsPartitionResponse;

void refuse(ListedPartition& response, ErrorCode error) {
  response.error_code = static_cast<int16_t>(error);
  response.timestamp = response.offset = -1;
  response.leader_epoch = -1;
}

void fill(ListedPartition& response, const log::TimestampOffset& found) {
  response.timestamp = found.timestamp;
  response.offset = found.offset;
  response.leader_epoch = found.leader_epoch;
}

// How far this client may see.
int64_t visible_end(const Partition& partition, log::Log& log, int32_t replica_id, int8_t isolation) {
  if (replica_id != -1) return log.log_end_offset();
  return isolation == 1 ? partition.last_stable_offset() : partition.high_watermark();
}

log::TimestampOffset with_epoch(const log::Log& log, int64_t offset) {
  const auto& epochs = log.leader_epochs().entries();
  const bool known = !epochs.empty() && epochs.front().start_offset <= offset;
  return {-1, offset, known ? log.leader_epochs().epoch_for_offset(offset).value_or(epochs.front().epoch) : -1};
}

ErrorCode answer(store::ReplicaManager& partitions, Partition& partition, int64_t timestamp, int32_t replica_id, int8_t isolation, int16_t version, ListedPartition& response) {
  store::RemoteTier* tier = partitions.remote_tier();
  log::Log& log = *partition.log();
  const int64_t end = visible_end(partition, log, replica_id, isolation);
  // A new leader does not know how far the old one had come until its watermark reaches its own epoch (KIP-207).
  const auto epoch_start = log.leader_epochs().latest();
  const bool unsure = replica_id == -1 && epoch_start && epoch_start->epoch == partition.leader_epoch() &&
                      partition.high_watermark() < epoch_start->start_offset;
  const auto not_available = version >= 5 ? ErrorCode::OFFSET_NOT_AVAILABLE : ErrorCode::LEADER_NOT_AVAILABLE;
  if (replica_id >= 0 && log.config().is_tiered && (timestamp == earliest_local || timestamp == earliest_pending_upload)) tier->on_prefix_request(partition);
  switch (timestamp) {
    case latest:
      if (unsure) return not_available;
      fill(response, {-1, end, partition.leader_epoch()});
      return ErrorCode::NONE;
    case earliest:
    case earliest_local:
      fill(response, with_epoch(log, timestamp == earliest ? log.log_start_offset() : log.local().start_offset()));
      return ErrorCode::NONE;
    case latest_tiered:
    case earliest_pending_upload: {
      fill(response, {});
      if (!log.config().is_tiered) return ErrorCode::NONE;
      const auto progress = tier->upload_progress(partition);
      if (!progress) return progress.error().code;
      if (timestamp == earliest_pending_upload) fill(response, with_epoch(log, progress->first_pending));
      else if (progress->uploaded_end >= 0) fill(response, with_epoch(log, progress->uploaded_end - 1));
      return ErrorCode::NONE;
    }
    default: {
      auto found = timestamp == max_timestamp ? store::offset_of_max_timestamp(tier, partition) : store::offset_for_timestamp(tier, partition, timestamp, end);
      // In a tiered log the missing file may be a download.
      if (!found && !log.config().is_tiered && io::is_not_found(found.error())) partitions.on_read_error(partition, found.error());
      if (!found) return found.error().code;
      if (*found && (*found)->offset >= end) found->reset();
      if (unsure && !*found) return not_available;
      fill(response, found->value_or(log::TimestampOffset{}));
      return ErrorCode::NONE;
    }
  }
}

wire::ListOffsetsResponse list_offsets(Broker& broker, const Rights& rights, int16_t version, const wire::ListOffsetsRequest& body) {
  std::map<std::string_view, std::map<int32_t, int>> times;
  for (const auto& topic : body.topics) {
    auto& of_topic = times[topic.name];
    for (const auto& asked : topic.partitions) ++of_topic[asked.partition_index];
  }
  wire::ListOffsetsResponse response;
  for (const auto& topic : body.topics) {
    auto& topic_response = response.topics.emplace_back();
    topic_response.name = topic.name;
    // A replica sees offsets that are not committed, and can start work on a tiered partition.
    const bool allowed = body.replica_id == -1 ? allows_records(rights, AclOperation::DESCRIBE, topic.name) : rights.has(AclOperation::CLUSTER_ACTION);
    auto& of_topic = times[topic.name];
    for (const auto& asked : topic.partitions) {
      int& left = of_topic[asked.partition_index];
      if (left == 0) continue;  // a duplicate that has been refused
      auto& partition_response = topic_response.partitions.emplace_back();
      partition_response.partition_index = asked.partition_index;
      if (!allowed) {
        refuse(partition_response, ErrorCode::TOPIC_AUTHORIZATION_FAILED);
        continue;
      }
      if (std::exchange(left, 0) > 1) {
        refuse(partition_response, ErrorCode::INVALID_REQUEST);
        continue;
      }
      if (version < first_version_of(asked.timestamp)) {
        refuse(partition_response, ErrorCode::UNSUPPORTED_VERSION);
        continue;
      }
      const auto found = broker.partitions().find(topic.name, asked.partition_index);
      auto error = found.error;
      if (found.partition) {
        error = body.replica_id == debugging_replica
                    ? (found.partition->offline() ? found.partition->check_online() : found.partition->check_leader_epoch(asked.current_leader_epoch))
                    : found.partition->check_leader(asked.current_leader_epoch);
        if (error == ErrorCode::NONE) {
          error = answer(broker.partitions(), *found.partition, asked.timestamp, body.replica_id, body.isolation_level, version, partition_response);
          if (error == ErrorCode::CORRUPT_MESSAGE) broker.partitions().note_damage(*found.partition);
        }
      }
      if (error != ErrorCode::NONE) refuse(partition_response, error);
      if (version < 4) partition_response.leader_epoch = -1;
    }
  }
  return response;
}

// A time is looked for in old segments, which may be cold or remote.
class WaitingListOffsets : public std::enable_shared_from_this<WaitingListOffsets> {
 public:
  WaitingListOffsets(Broker& broker, RequestPtr request, wire::ListOffsetsRequest body) : broker_(broker), request_(std::move(request)), body_(std::move(body)) {}

  void start() {
    look(std::chrono::milliseconds(5));
    if (!request_) return;
    const auto configured = broker_.partitions().remote_tier() ? broker_.server().milliseconds("remote.list.offsets.request.timeout.ms") : broker_.server().milliseconds("request.timeout.ms");
    const auto timeout = body_.timeout_ms > 0 ? std::chrono::milliseconds(body_.timeout_ms) : configured;
    timeout_ = broker_.deadlines().add(broker_.now().monotonic + timeout, [self = shared_from_this()] { self->respond(); });
  }

 private:
  static bool is_pending(const ListedPartition& partition) { return partition.error_code == static_cast<int16_t>(ErrorCode::OPERATION_NOT_ATTEMPTED); }

  void look(Duration pause) {
    store::look_up_without_waiting(
        broker_.context(),
        [this] {
          if (request_) response_ = list_offsets(broker_, broker_.rights(*request_), request_->version(), body_);
        },
        [self = shared_from_this(), pause] { self->on_looked(pause); });
  }

  // What is still pending waits for the object store.
  void on_looked(Duration pause) {
    if (!request_) return;
    if (std::ranges::none_of(response_.topics, [](const auto& topic) { return std::ranges::any_of(topic.partitions, is_pending); })) return respond();
    const Duration next = std::min<Duration>(pause * 2, std::chrono::milliseconds(100));
    broker_.deadlines().add(broker_.now().monotonic + pause, [self = shared_from_this(), next] {
      if (!self->broker_.processor(0).is_stopped()) self->look(next);
    });
  }

  // At a timeout, the partitions that did not have to wait have their offsets from the last look.
  void respond() {
    if (timeout_) broker_.deadlines().cancel(*timeout_);
    for (auto& topic : response_.topics) {
      for (auto& partition : topic.partitions) {
        if (is_pending(partition)) refuse(partition, ErrorCode::REQUEST_TIMED_OUT);
      }
    }
    reply(*std::exchange(request_, nullptr), response_);
  }

  Broker& broker_;
  RequestPtr request_;
  wire::ListOffsetsRequest body_;
  wire::ListOffsetsResponse response_;
  std::optional<Deadlines::Id> timeout_;
};

}  // namespace

void handle_list_offsets(Broker& broker, RequestPtr request, wire::ListOffsetsRequest& body) {
  std::make_shared<WaitingListOffsets>(broker, std::move(request), std::move(body))->start();
}

void handle_offset_for_leader_epoch(Broker& broker, RequestPtr request, wire::OffsetForLeaderEpochRequest& body) {
  wire::OffsetForLeaderEpochResponse response;
  const Rights rights = broker.rights(*request);
  for (const auto& topic : body.topics) {
    auto& topic_response = response.topics.emplace_back();
    topic_response.topic = topic.topic;
    const bool allowed = rights.has(AclOperation::CLUSTER_ACTION) || rights.allow(AclOperation::DESCRIBE, Resource::topic(topic.topic));
    for (const auto& asked : topic.partitions) {
      auto& end = topic_response.partitions.emplace_back();
      end.partition = asked.partition;
      const auto found = broker.partitions().find(topic.topic, asked.partition);
      auto error = found.error;
      if (found.partition) error = found.partition->check_leader(asked.current_leader_epoch);
      if (!allowed) error = ErrorCode::TOPIC_AUTHORIZATION_FAILED;
      if (error == ErrorCode::NONE) {
        const auto epoch_end = found.partition->end_offset_for_epoch(asked.leader_epoch);
        end.leader_epoch = epoch_end.epoch;
        end.end_offset = epoch_end.end_offset;
      }
      end.error_code = static_cast<int16_t>(error);
    }
  }
  reply(*request, response);
}

}  // namespace castellan::broker
