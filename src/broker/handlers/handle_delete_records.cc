// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// DeleteRecords: moves a log's start, here and at the followers. The answer comes when the new start is on disk here, so that a crash does not
// bring deleted records back (Apache Kafka answers first), and when every replica that is alive or electable has stored as much.

#include "broker/broker.h"
#include "broker/handlers/handlers.h"
#include "common/logging/audit.h"
#include "replica/manager/replica_manager.h"
#include "replica/manager/topic_names.h"
#include "protocol/wire/messages/delete_records_request.h"
#include "protocol/wire/messages/delete_records_response.h"

namespace castellan::broker {

namespace {

struct Deletion {
  TopicIdPartition id;
  int64_t target = 0;
  wire::DeleteRecordsResponse::DeleteRecordsPartitionResult* result = nullptr;
  bool stored = false;
  bool done = false;

  void end(ErrorCode error, int64_t low_watermark = -1) {
    done = true;
    result->error_code = static_cast<int16_t>(error);
    result->low_watermark = low_watermark;
  }
};

class WaitingDeletion : public store::Waiting {
 public:
  WaitingDeletion(Broker& broker, RequestPtr request) : Waiting(broker.context().loop), broker_(broker), request_(std::move(request)) {}

  void end_completed() {
    for (auto& deletion : deletions) {
      if (deletion.done || !deletion.stored) continue;
      auto* partition = broker_.partitions().hosted(deletion.id);
      const auto error = partition ? partition->check_leader(-1) : ErrorCode::NOT_LEADER_OR_FOLLOWER;
      if (error != ErrorCode::NONE) {
        deletion.end(error);
        continue;
      }
      const int64_t low_watermark = partition->state().low_watermark(partition->log()->log_start_offset());
      if (low_watermark >= deletion.target) deletion.end(ErrorCode::NONE, low_watermark);
    }
  }

  bool try_complete() override {
    if (unstored_partitions > 0) return false;  // or each of them would visit all others
    end_completed();
    if (!std::ranges::all_of(deletions, &Deletion::done)) return false;
    reply(*request_, response);
    return true;
  }
  void expire() override {
    end_completed();
    for (auto& deletion : deletions) {
      if (!deletion.done) deletion.end(ErrorCode::REQUEST_TIMED_OUT);
    }
    reply(*request_, response);
  }

  const Request& request() const { return *request_; }

  wire::DeleteRecordsResponse response;
  std::vector<Deletion> deletions;
  size_t unstored_partitions = 0;

 private:
  Broker& broker_;
  RequestPtr request_;
};

// Moves the start; nothing of it is on disk yet.
Result<void> delete_before(Broker& broker, const Request& request, const std::string& topic, int32_t index, int64_t offset, Deletion& deletion) {
  if (store::is_internal_topic(topic)) return fail(ErrorCode::INVALID_TOPIC_EXCEPTION, "records of {} are not deleted by clients", topic);
  const auto found = broker.partitions().find(topic, index);
  if (!found.partition) return fail(found.error, "{}-{}", topic, index);
  Partition& partition = *found.partition;
  if (const auto error = partition.check_leader(-1); error != ErrorCode::NONE) return fail(error, "{}-{}", topic, index);
  if (partition.config().compact && !partition.config().delete_) return fail(ErrorCode::POLICY_VIOLATION, "{} is compacted only", topic);
  log::Log& log = *partition.log();
  const int64_t target = offset == -1 ? log.high_watermark() : offset;
  if (target < 0 || target > log.high_watermark()) {
    return fail(ErrorCode::OFFSET_OUT_OF_RANGE, "{}-{}: {} is beyond the high watermark {}", topic, index, target, log.high_watermark());
  }
  const int64_t old_start = log.log_start_offset();
  if (auto moved = log.advance_log_start(target); !moved) {
    if (moved.error().code == ErrorCode::KAFKA_STORAGE_ERROR) broker.partitions().on_storage_error(partition, moved.error());
    return moved;
  }
  if (target > old_start) {
    logging::record_audit_event({.type = logging::AuditType::record_deletion, .principal = request.principal(), .address = request.client_host(),
                                 .message = fmt::format("deletes the records of {}-{} from offset {} to {}", topic, index, old_start, target - 1),
                                 .api = "DeleteRecords", .resource_type = "Topic", .resource = topic});
  }
  deletion.id = partition.id();
  deletion.target = target;
  return {};
}

}  // namespace

void handle_delete_records(Broker& broker, RequestPtr request, wire::DeleteRecordsRequest& body) {
  const Rights rights = broker.rights(*request);
  auto waiting = std::make_shared<WaitingDeletion>(broker, std::move(request));
  for (const auto& topic : body.topics) {
    auto& told = waiting->response.topics.emplace_back();
    told.name = topic.name;
    told.partitions.resize(topic.partitions.size());
  }
  for (size_t i = 0; i < body.topics.size(); ++i) {
    const bool allowed = rights.allow(AclOperation::DELETE, Resource::topic(body.topics[i].name));
    for (size_t j = 0; j < body.topics[i].partitions.size(); ++j) {
      const auto& asked = body.topics[i].partitions[j];
      auto& deletion = waiting->deletions.emplace_back();
      deletion.result = &waiting->response.topics[i].partitions[j];
      deletion.result->partition_index = asked.partition_index;
      if (!allowed) deletion.end(ErrorCode::TOPIC_AUTHORIZATION_FAILED);
      else if (auto begun = delete_before(broker, waiting->request(), body.topics[i].name, asked.partition_index, asked.offset, deletion); !begun) deletion.end(begun.error().code);
    }
  }
  std::map<TopicIdPartition, std::vector<Deletion*>> by_partition;
  for (Deletion& deletion : waiting->deletions) {
    if (!deletion.done) by_partition[deletion.id].push_back(&deletion);
  }
  waiting->unstored_partitions = by_partition.size();
  for (const auto& [id, deletions] : by_partition) {
    auto& partition = *broker.partitions().hosted(id);
    if (partition.offline()) {  // its directory has failed under another partition of this request
      for (Deletion* deletion : deletions) deletion->end(ErrorCode::KAFKA_STORAGE_ERROR);
      --waiting->unstored_partitions;
      continue;
    }
    waiting->watch(partition.waiting);
    broker.partitions().store_log_start(partition, [waiting, deletions = deletions](const Result<void>& stored) {
      if (waiting->done()) return;
      for (Deletion* deletion : deletions) {
        // After an error the segments are deleted all the same. That frees the space for the client's retry.
        if (stored) deletion->stored = true;
        else deletion->end(stored.error().code);
      }
      --waiting->unstored_partitions;
      waiting->look();
    });
    partition.waiting.look();  // who reads there, and followers, which hear of it
  }
  waiting->start(broker.deadlines(), broker.now().monotonic + std::chrono::milliseconds(std::max(body.timeout_ms, 0)));
  waiting->look();
}

}  // namespace castellan::broker
