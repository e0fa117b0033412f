// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Produce: where each partition's records go, or why they go nowhere. broker/produce/produce_job.h validates and appends them.

#include "broker/charge.h"
#include "broker/handlers/handlers.h"
#include "broker/processor.h"
#include "broker/produce/produce_claim.h"
#include "broker/produce/produce_job.h"
#include "broker/produce/produce_shape.h"
#include "broker/record_rights.h"
#include "protocol/wire/messages/produce_request.h"

namespace castellan::broker {

namespace {

using TopicPlaces = std::map<std::pair<std::string_view, Uuid>, size_t>;

// The place of a topic in the answer: in the order in which they were first named.
size_t place_of(wire::ProduceResponse& response, const wire::ProduceRequest::TopicProduceData& topic, TopicPlaces* places) {
  const size_t next = response.responses.size();
  if (const size_t place = places ? places->try_emplace({topic.name, topic.topic_id}, next).first->second : next; place != next) return place;
  auto& added = response.responses.emplace_back();
  added.name = topic.name;
  added.topic_id = topic.topic_id;
  return next;
}

// An id that names no topic is answered as that.
bool may_write(Processor& processor, const Rights& rights, int16_t version, const wire::ProduceRequest::TopicProduceData& topic, store::SharedPartition partition) {
  if (partition || version < 13) return allows_records(rights, AclOperation::WRITE, partition ? partition.topic() : topic.name);
  const auto* known = processor.image().topics.topic(TopicId{topic.topic_id});
  return !known || allows_records(rights, AclOperation::WRITE, known->name);
}

// The records may have any shape.
std::optional<SequencedBatch> sequence_of(const Request& request, const wire::ProduceRequest::TopicProduceData& topic, int32_t index, BytesView records) {
  if (records.size() < record::batch_header_size) return std::nullopt;
  const record::BatchView batch(records);
  if (batch.magic() != 2 || !batch.has_producer_id() || batch.base_sequence() < 0) return std::nullopt;
  const uint64_t topic_hash = std::hash<std::string_view>()(topic.name) ^ std::hash<Uuid>()(topic.topic_id);
  return SequencedBatch{{batch.producer_id(), topic_hash, index}, batch.producer_epoch(), batch.base_sequence(), batch.last_sequence(), request.connection()};
}

void resolve(Processor& processor, const Rights& rights, int16_t version, const wire::ProduceRequest& body, const wire::ProduceRequest::TopicProduceData& topic,
             const wire::Records& records, bool lacks_id, ProducedBatch& batch) {
  const auto found = version >= 13 ? processor.partitions().find(TopicId{topic.topic_id}, batch.response.index)
                                   : processor.partitions().find(topic.name, batch.response.index);
  if (found.partition) batch.id = found.partition.id();
  batch.bytes = records.view.size();
  if (lacks_id) return batch.refuse(ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED, "Transactional records need a transactional id, and the right to write to it.");
  if (!may_write(processor, rights, version, topic, found.partition)) return batch.refuse(ErrorCode::TOPIC_AUTHORIZATION_FAILED);
  if (!found.partition) return batch.refuse(found.error);
  std::string message;
  if (const auto error = check_shape(records, version, message); error != ErrorCode::NONE) return batch.refuse(error, std::move(message));
  if (body.acks < -1 || body.acks > 1) return batch.refuse(ErrorCode::INVALID_REQUIRED_ACKS);
  // The frame is this request's own memory: the batch is patched where it lies.
  batch.records = {const_cast<uint8_t*>(records.view.data()), records.view.size()};
}

void resolve(Processor& processor, const wire::ProduceRequest& body, ProduceState& state) {
  const Rights rights = processor.rights(*state.request);
  bool transactional = false;
  size_t partitions = 0;
  for (const auto& topic : body.topic_data) {
    for (const auto& data : topic.partition_data) transactional |= is_transactional(data.records.view);
    partitions += topic.partition_data.size();
  }
  state.batches.reserve(partitions);
  const bool lacks_id = transactional && !(body.transactional_id && rights.allow(AclOperation::WRITE, Resource::transactional_id(*body.transactional_id)));
  const bool has_several = body.topic_data.size() > 1 || (!body.topic_data.empty() && body.topic_data.front().partition_data.size() > 1);
  std::map<TopicIdPartition, size_t> positions;  // a partition that comes twice: the later records count
  TopicPlaces places;
  for (const auto& topic : body.topic_data) {
    if (topic.partition_data.empty()) continue;
    const size_t place = place_of(state.response, topic, body.topic_data.size() > 1 ? &places : nullptr);
    for (const auto& data : topic.partition_data) {
      ProducedBatch& batch = state.batches.emplace_back();
      batch.topic = place;
      batch.response.index = data.index;
      batch.response.log_append_time_ms = -1;
      resolve(processor, rights, state.request->version(), body, topic, data.records, lacks_id, batch);
      batch.sequenced = sequence_of(*state.request, topic, data.index, data.records.view);
      if (batch.records.empty() || !has_several) continue;
      const auto [position, fresh] = positions.emplace(batch.id, state.batches.size() - 1);
      if (fresh) continue;
      state.batches[position->second].records = batch.records;
      state.batches[position->second].sequenced = batch.sequenced;
      state.batches.pop_back();
    }
  }
}

void refuse_several_producers(ProduceState& state) {
  ProduceClaim claim(*state.transactional_id, state.request->version());
  if (std::ranges::all_of(state.batches, [&](const ProducedBatch& batch) { return claim.add(batch.id, batch.records); })) return;
  for (auto& batch : state.batches) batch.refuse(ErrorCode::INVALID_PRODUCER_ID_MAPPING, "The transactional records of a request must be one producer's.");
}

}  // namespace

void handle_produce(Processor& processor, RequestPtr request, wire::ProduceRequest& body) {
  if (request->charge) {
    constexpr size_t header_bytes = 10;  // beside the client id
    request->charge->add_bytes(header_bytes + request->start().client_id.size() + request->body().size());
    if (body.acks == 0) request->charge->exempt_time();
  }
  ProduceState state{.request = std::move(request), .acks = body.acks, .timeout_ms = body.timeout_ms, .transactional_id = body.transactional_id};
  resolve(processor, body, state);
  if (state.transactional_id && state.batches.size() > 1) refuse_several_producers(state);
  run_produce(processor, std::move(state));
}

}  // namespace castellan::broker
