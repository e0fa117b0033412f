// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/produce/produce_state.h"

#include "broker/metadata_view.h"
#include "broker/processor.h"
#include "common/base/planted_fault.h"

namespace castellan::broker {

void ProducedBatch::refuse(ErrorCode error, std::optional<std::string> message) {
  response.error_code = static_cast<int16_t>(error);
  response.base_offset = -1;
  response.error_message = std::move(message);
  records = {};
  validated.reset();
  required_offset = -1;
}

namespace {

UnacknowledgedBatches* batches_in(const std::shared_ptr<void>* connection_state) {
  return connection_state ? static_cast<UnacknowledgedBatches*>(connection_state->get()) : nullptr;
}

}  // namespace

ReleasedRequest* ProduceState::find_obstacle(const ProducedBatch& batch, LogTenure tenure,
                                             bool is_retry_recognised) const {
  const UnacknowledgedBatches* earlier =
      earlier_at_deferral ? &*earlier_at_deferral : batches_in(request->connection_state());
  return earlier ? earlier->find_obstacle(batch.id, tenure, is_retry_recognised) : nullptr;
}

// RefusedBatches learns of a refusal only with the response, so the next batch could overtake a refused one.
void ProduceState::release() {
  std::shared_ptr<void>* shared = earlier_at_deferral ? nullptr : request->connection_state();
  const auto is_refused = [](const ProducedBatch& batch) { return batch.response.error_code != 0; };
  if (!shared || (std::ranges::any_of(batches, is_refused) && !planted(Fault::refused_request_released))) return;
  const auto waits = [](const ProducedBatch& batch) { return batch.required_offset >= 0; };
  if (acks != 0 && (std::ranges::any_of(batches, waits) || (*shared && batches_in(shared)->has_waiting()))) {
    ReleasedRequest::Logs logs;
    for (const ProducedBatch& batch : batches) logs.emplace_back(batch.id, batch.tenure);
    announce(*shared, std::move(logs));
  }
  release_within_quotas(*request);
}

void ProduceState::defer() {
  const auto has_producer_id = [](const ProducedBatch& batch) { return batch.sequenced.has_value(); };
  if (earlier_at_deferral || transactional_id || std::ranges::any_of(batches, has_producer_id)) return;
  std::shared_ptr<void>& shared = *request->connection_state();
  earlier_at_deferral = *batches_in(&shared);
  ReleasedRequest::Logs logs;
  for (const ProducedBatch& batch : batches) logs.emplace_back(batch.id, LogTenure{});
  announce(shared, std::move(logs));
  release_within_quotas(*request, Request::Frame::kept);
}

void ProduceState::drop_if_abandoned() {
  if (acks == 0 || !earlier_at_deferral || !request->is_connection_closed()) return;
  for (ProducedBatch& batch : batches) {
    if (!batch.records.empty()) batch.refuse(ErrorCode::NOT_LEADER_OR_FOLLOWER);
  }
}

void ProduceState::announce(std::shared_ptr<void>& connection_state, ReleasedRequest::Logs logs) {
  released = std::make_shared<ReleasedRequest>(std::move(logs));
  if (!connection_state) connection_state = std::make_shared<UnacknowledgedBatches>();
  batches_in(&connection_state)->add(released);
}

void ProduceState::respond(Processor& processor) {
  const auto ending = released;
  send_response(processor);
  if (ending) ending->end();
}

void ProduceState::send_response(Processor& processor) {
  RefusedBatches& refused = processor.broker().refused_batches();
  const auto has_failed = [](const ProducedBatch& batch) { return batch.sequenced && batch.response.error_code != 0; };
  if (std::ranges::any_of(batches, has_failed) && refused.must_close(request->connection())) {
    return request->close("the broker has refused too many batches to keep those of this connection in order");
  }
  for (const ProducedBatch& batch : batches) {
    const auto error = static_cast<ErrorCode>(batch.response.error_code);
    if (batch.sequenced && (error != ErrorCode::NONE || !refused.empty()))
      refused.on_response(*batch.sequenced, error, processor.context().clock.monotonic());
  }
  // Without acknowledgement the client learns of a failure by the end of its connection.
  if (acks == 0) {
    for (const ProducedBatch& batch : batches) {
      if (batch.response.error_code == 0) continue;
      return request->close(fmt::format("a produce without acknowledgement failed: {} on {}-{}",
                                        error_name(static_cast<ErrorCode>(batch.response.error_code)),
                                        response.responses[batch.topic].name, batch.response.index));
    }
    throttle(*request);
    return request->send_nothing();
  }
  if (response.responses.size() == 1) response.responses.front().partition_responses.reserve(batches.size());
  std::vector<NodeId> leaders;
  for (ProducedBatch& batch : batches) {
    if (const int32_t leader = batch.response.current_leader.leader_id; leader >= 0) leaders.push_back(NodeId{leader});
    response.responses[batch.topic].partition_responses.push_back(std::move(batch.response));
  }
  constexpr int16_t first_version_with_leaders = 10;
  if (request->version() >= first_version_with_leaders)
    name_leaders(MetadataView{processor.image(), request->listener()}, leaders, no_node, response.node_endpoints);
  reply(*request, response);
}

}  // namespace castellan::broker
