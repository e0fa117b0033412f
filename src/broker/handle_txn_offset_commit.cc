// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// TxnOffsetCommit: offsets are records of the transaction like any others, so the group's partition is verified first.

#include "broker/broker.h"
#include "broker/handlers.h"
#include "coordinator/groups.h"
#include "coordinator/transaction_verifier.h"
#include "store/partitions.h"
#include "store/topic_names.h"

namespace castellan::broker {

namespace {

constexpr int16_t commit_version_knows_loading = 2;
constexpr int16_t commit_version_knows_abortable = 4;
constexpr int16_t commit_version_adds = 5;
constexpr int16_t commit_version_with_topic_ids = 6;

// NONE when the partition is there.
ErrorCode absence_of(const image::Image& image, int16_t version,
                     const wire::TxnOffsetCommitRequest::TxnOffsetCommitRequestTopic& asked, int32_t index) {
  const bool by_id = version >= commit_version_with_topic_ids;
  const auto* topic = by_id ? image.topics.topic(TopicId{asked.topic_id}) : image.topics.by_name(asked.name);
  if (!topic && by_id) return ErrorCode::UNKNOWN_TOPIC_ID;
  return topic && topic->partition(index) ? ErrorCode::NONE : ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
}

// Whether the group coordinator would have anything to write.
bool has_offsets(const image::Image& image, int16_t version, const wire::TxnOffsetCommitRequest& body) {
  for (const auto& topic : body.topics)
    for (const auto& partition : topic.partitions)
      if (absence_of(image, version, topic, partition.partition_index) == ErrorCode::NONE)
        return !body.group_id.empty();
  return false;
}

void refuse_offsets(const image::Image& image, Request& request, const wire::TxnOffsetCommitRequest& body,
                    ErrorCode error) {
  if (error == ErrorCode::COORDINATOR_LOAD_IN_PROGRESS && request.version() < commit_version_knows_loading)
    error = ErrorCode::COORDINATOR_NOT_AVAILABLE;
  wire::TxnOffsetCommitResponse response;
  for (const auto& topic : body.topics) {
    response.topics.push_back({topic.name, topic.topic_id});
    for (const auto& partition : topic.partitions) {
      const ErrorCode absence = absence_of(image, request.version(), topic, partition.partition_index);
      response.topics.back().partitions.push_back(
          {partition.partition_index, static_cast<int16_t>(absence == ErrorCode::NONE ? error : absence)});
    }
  }
  reply(request, response);
}

void commit_offsets(Broker& broker, const RequestPtr& request, wire::TxnOffsetCommitRequest body) {
  broker.groups().handle({.version = request->version(), .body = std::move(body)},
                         [request](const group::ApiResponseBody& answer) {
                           reply(*request, std::get<wire::TxnOffsetCommitResponse>(answer));
                         });
}

}  // namespace

void handle_txn_offset_commit(Broker& broker, RequestPtr request, wire::TxnOffsetCommitRequest& body) {
  const int16_t version = request->version();
  if (!has_offsets(broker.image(), version, body)) return commit_offsets(broker, request, std::move(body));
  const auto* partition =
      broker.partitions().find(store::offsets_topic, broker.groups().partition_for(body.group_id)).partition;
  if (!partition) return refuse_offsets(broker.image(), *request, body, ErrorCode::NOT_COORDINATOR);
  if (body.producer_id < 0)
    return refuse_offsets(broker.image(), *request, body, ErrorCode::INVALID_PRODUCER_ID_MAPPING);
  coordinator::Claim claim{.id = body.transactional_id,
                           .producer = {body.producer_id, body.producer_epoch},
                           .adds = version >= commit_version_adds,
                           .knows_abortable = version >= commit_version_knows_abortable,
                           .first_sequences = {{partition->id(), 0}}};
  auto verified = [&broker, request = std::move(request),
                   body = std::move(body)](const coordinator::Verdicts& verdicts) mutable {
    if (verdicts.empty()) return commit_offsets(broker, request, std::move(body));
    ErrorCode error = runtime::response_error(verdicts.begin()->second);
    // Older clients do not try again after that one.
    if (error == ErrorCode::CONCURRENT_TRANSACTIONS && request->version() < commit_version_adds)
      error = ErrorCode::COORDINATOR_LOAD_IN_PROGRESS;
    refuse_offsets(broker.image(), *request, body, error);
  };
  broker.transaction_verifier().verify(std::move(claim), std::move(verified));
}

}  // namespace castellan::broker
