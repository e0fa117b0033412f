// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/transactions/producer.h"

#include "protocol/record/builder.h"
#include "protocol/wire/messages/add_offsets_to_txn_request.h"
#include "protocol/wire/messages/add_offsets_to_txn_response.h"
#include "protocol/wire/messages/add_partitions_to_txn_request.h"
#include "protocol/wire/messages/add_partitions_to_txn_response.h"
#include "protocol/wire/messages/end_txn_request.h"
#include "protocol/wire/messages/end_txn_response.h"
#include "protocol/wire/messages/init_producer_id_request.h"
#include "protocol/wire/messages/init_producer_id_response.h"
#include "protocol/wire/messages/produce_request.h"
#include "protocol/wire/messages/produce_response.h"
#include "protocol/wire/messages/txn_offset_commit_request.h"
#include "protocol/wire/messages/txn_offset_commit_response.h"
#include "replica/manager/topic_names.h"

namespace castellan::sim {

namespace {

constexpr int32_t transaction_timeout_ms = 1200;

// The epoch is not this instance's any more, or its transaction was ended for it.
bool needs_new_epoch(ErrorCode error) {
  return error == ErrorCode::PRODUCER_FENCED || error == ErrorCode::INVALID_PRODUCER_EPOCH ||
         error == ErrorCode::INVALID_PRODUCER_ID_MAPPING || error == ErrorCode::INVALID_TXN_STATE ||
         error == ErrorCode::TRANSACTION_ABORTABLE || error == ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER;
}

}  // namespace

TransactionalProducer::TransactionalProducer(ClientSide& side, int owner, bool bumps, std::function<void()> replace)
    : side_(side), owner_(owner), bumps_(bumps), replace_(std::move(replace)) {
  side_.after(0, 5, [this] { attempt(); });
}

void TransactionalProducer::plan() {
  const bool has_offset = side_.random.chance(0.3);
  const size_t number = side_.ledger.begin(owner_, has_offset);
  std::map<int32_t, int32_t> sequences;
  for (int64_t records = side_.random.between(1, 4); records > 0; --records) {
    const auto partition = static_cast<int32_t>(side_.random.below(side_.partitions()));
    if (!bumps_ && !sequences.contains(partition)) steps_.push_back({Kind::ADD, identity_, {number}, partition});
    steps_.push_back({Kind::PRODUCE, identity_, side_.ledger.next_record(number), partition, sequences[partition]++});
  }
  if (has_offset && !bumps_) steps_.push_back({Kind::ADD_OFFSETS, identity_, {number}});
  if (has_offset) steps_.push_back({Kind::OFFSETS, identity_, {number}});
  steps_.push_back({side_.random.chance(0.8) ? Kind::COMMIT : Kind::ABORT, identity_, {number}});
}

void TransactionalProducer::abort_and_reuse_sequence(const Step& dropped) {
  const size_t number = side_.ledger.begin(owner_, false);
  steps_ = {{Kind::ABORT, identity_},
            {Kind::ADD, identity_, {number}, dropped.partition},
            {Kind::PRODUCE, identity_, side_.ledger.next_record(number), dropped.partition, dropped.sequence},
            {Kind::COMMIT, identity_, {number}}};
}

void TransactionalProducer::go_on() {
  if (steps_.empty()) plan();
  if (replace_ && side_.random.chance(0.01)) std::exchange(replace_, nullptr)();
  const int64_t pause = side_.random.chance(0.01) ? 2 * transaction_timeout_ms : side_.random.chance(0.4) ? 300 : 1;
  side_.after(0, pause, [this] { attempt(); });
}

void TransactionalProducer::attempt() {
  const Step step = steps_.front();
  // Wherever it is: what it leaves open is the coordinator's to end.
  ended_ = side_.finishing || (!replace_ && step.kind == Kind::INIT);
  if (ended_) return;
  if (step.kind == Kind::COMMIT) side_.ledger.commit_asked(step.written.transaction);
  if (step.kind != Kind::INIT && side_.random.chance(side_.straggler_chance)) {
    straggle(step);
    if (step.kind != Kind::COMMIT && side_.random.chance(0.4)) steps_ = {{Kind::ABORT, identity_}};
  }
  send(steps_.front(), std::bind_front(&TransactionalProducer::on_response, this));
}

void TransactionalProducer::straggle(const Step& step) {
  ++side_.stragglers;
  side_.after(0, side_.random.chance(0.5) ? 2 : 300,
              [this, step] { send(step, [this](ErrorCode, Identity) { --side_.stragglers; }); });
}

void TransactionalProducer::on_response(ErrorCode error, Identity identity) {
  if (error != ErrorCode::NONE) {
    if (needs_new_epoch(error)) steps_ = {Step{}};
    return side_.after(1, 150, [this] { attempt(); });
  }
  const Step step = steps_.front();
  steps_.pop_front();
  if (step.kind == Kind::COMMIT) side_.ledger.commit_acknowledged(step.written.transaction);
  const bool may_be_lost = step.kind == Kind::PRODUCE && !bumps_ && side_.lost_response_chance > 0;
  if (may_be_lost && side_.random.chance(side_.lost_response_chance)) abort_and_reuse_sequence(step);
  if (identity.id >= 0) identity_ = identity;
  else if (steps_.empty()) steps_ = {Step{}};
  go_on();
}

void TransactionalProducer::send(const Step& step, const Done& done) {
  const std::string name = ClientSide::name_of(owner_);
  const int coordinator = side_.coordinator_of(store::transactions_topic, name);
  const auto [id, epoch] = step.identity;
  const auto ask = [&]<class Response>(const Response&, int broker, const auto& request, int16_t version,
                                       auto code_of) {
    side_.ask<Response>(broker, request, version, [done, code_of](const Response* response) {
      if (!response) return done(ErrorCode::NETWORK_EXCEPTION, {});
      Identity identity;
      if constexpr (requires { response->producer_id; }) identity = {response->producer_id, response->producer_epoch};
      done(static_cast<ErrorCode>(code_of(*response)), identity);
    });
  };
  const auto at_top = [](const auto& response) { return response.error_code; };
  switch (step.kind) {
    case Kind::PRODUCE: return produce(step, done);
    case Kind::INIT:
      return ask(wire::InitProducerIdResponse{}, coordinator, wire::InitProducerIdRequest{name, transaction_timeout_ms},
                 5, at_top);
    case Kind::ADD:
      return ask(wire::AddPartitionsToTxnResponse{}, coordinator,
                 wire::AddPartitionsToTxnRequest{{}, name, id, epoch, {{ClientSide::topic, {step.partition}}}}, 3,
                 [](const auto& response) {
                   return response.results_by_topic_v3_and_below.at(0).results_by_partition.at(0).partition_error_code;
                 });
    case Kind::ADD_OFFSETS:
      return ask(wire::AddOffsetsToTxnResponse{}, coordinator, wire::AddOffsetsToTxnRequest{name, id, epoch, name}, 4,
                 at_top);
    case Kind::OFFSETS: {
      wire::TxnOffsetCommitRequest request{name, name, id, epoch};
      request.topics.push_back(
          {.name = ClientSide::topic, .partitions = {{0, static_cast<int64_t>(step.written.transaction)}}});
      return ask(wire::TxnOffsetCommitResponse{}, side_.coordinator_of(store::offsets_topic, name), request,
                 bumps_ ? 5 : 4,
                 [](const auto& response) { return response.topics.at(0).partitions.at(0).error_code; });
    }
    case Kind::COMMIT:
    case Kind::ABORT:
      return ask(wire::EndTxnResponse{}, coordinator, wire::EndTxnRequest{name, id, epoch, step.kind == Kind::COMMIT},
                 bumps_ ? 5 : 4, at_top);
  }
}

void TransactionalProducer::produce(const Step& step, const Done& done) {
  record::BatchBuilder builder({.producer_id = step.identity.id,
                                .producer_epoch = step.identity.epoch,
                                .base_sequence = step.sequence,
                                .transactional = true});
  const std::string value = std::to_string(step.written.record);
  const std::string key = std::to_string(step.written.transaction) + (side_.unique_keys ? "." + value : "");
  builder.append(1'700'000'000'000 + side_.schedule.now().nanoseconds / 1'000'000, as_bytes(key), as_bytes(value));
  wire::ProduceRequest request{.transactional_id = ClientSide::name_of(owner_), .acks = -1, .timeout_ms = 1000};
  request.topic_data.push_back(
      {.name = ClientSide::topic, .partition_data = {{step.partition, wire::Records::of_bytes(builder.finish())}}});
  side_.ask<wire::ProduceResponse>(
      side_.leader_of(ClientSide::topic, step.partition), request, bumps_ ? 12 : 11,
      [done](const wire::ProduceResponse* response) {
        if (!response) return done(ErrorCode::NETWORK_EXCEPTION, {});
        done(static_cast<ErrorCode>(response->responses.at(0).partition_responses.at(0).error_code), {});
      });
}

}  // namespace castellan::sim
