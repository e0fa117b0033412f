// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/service/transaction_markers.h"

#include <bit>

#include "common/base/backoff.h"
#include "common/base/planted_fault.h"
#include "protocol/wire/messages/write_txn_markers_request.h"
#include "protocol/wire/messages/write_txn_markers_response.h"
#include "replica/manager/context.h"

namespace castellan::coordinator {

namespace {

constexpr std::chrono::milliseconds marker_pause_first{5};
constexpr std::chrono::milliseconds max_marker_pause{320};
constexpr int marker_failures_before_warning = 32;  // some eight seconds

}  // namespace

MarkerSender::MarkerSender(store::Context& context, Peers& peers, Listener listener)
    : context_(context),
      peers_(peers),
      listener_(std::move(listener)),
      outbox_(context.loop, std::bind_front(&MarkerSender::ask, this)) {}

void MarkerSender::route(Delivery delivery) {
  std::map<NodeId, transaction::TopicPartitions> by_leader;
  for (const auto& partition : std::exchange(delivery.partitions, {}))
    by_leader[peers_.leader_of(partition.topic, partition.index)].insert(partition);
  for (auto& [leader, partitions] : by_leader) {
    Delivery part = delivery;
    part.partitions = std::move(partitions);
    outbox_.add(leader, std::move(part));
  }
}

void MarkerSender::ask(NodeId broker, std::vector<Delivery> deliveries) {
  using Request = wire::WriteTxnMarkersRequest;
  using Response = wire::WriteTxnMarkersResponse;
  std::erase_if(deliveries, [this](const Delivery& delivery) { return !is_current(delivery); });
  if (deliveries.empty()) return outbox_.on_response(broker);
  Request request;
  for (const Delivery& delivery : deliveries) {
    request.markers.push_back({.producer_id = delivery.producer.id,
                               .producer_epoch = delivery.producer.epoch,
                               .transaction_result = delivery.marker.commit,
                               .topics = transaction::by_topic<Request::WritableTxnMarkerTopic>(delivery.partitions),
                               .coordinator_epoch = delivery.marker.coordinator_epoch,
                               .transaction_version = delivery.marker.transaction_version});
  }
  auto handle_response = [this, broker, deliveries = std::move(deliveries)](Result<Response> response) mutable {
    outbox_.on_response(broker);
    std::map<int64_t, Errors> by_producer;
    for (const auto& marker : std::move(response).value_or(Response{}).markers)
      for (const auto& topic : marker.topics)
        for (const auto& partition : topic.partitions)
          by_producer[marker.producer_id][{topic.name, partition.partition_index}] =
              static_cast<ErrorCode>(partition.error_code);
    for (Delivery& delivery : deliveries) {
      const Errors& errors = by_producer[delivery.key()];
      if (is_current(delivery)) on_response(std::move(delivery), errors);
    }
  };
  peers_.ask<Response>(broker, std::move(request), std::move(handle_response));
}

void MarkerSender::on_response(Delivery delivery, const Errors& errors) {
  transaction::MarkersWritten written{delivery.id};
  for (const auto& partition : std::exchange(delivery.partitions, {})) {
    const auto found = errors.find(partition);
    const ErrorCode error = found == errors.end() ? ErrorCode::LEADER_NOT_AVAILABLE : found->second;
    const auto* metadata = context_.image().topics.partition(partition.topic, partition.index);
    // The partition has a later transaction of this producer, so no retry can succeed. A replaced coordinator cannot
    // commit the completion. The current one gets here only if it was restored from an older copy than the partition.
    const bool is_superseded = error == ErrorCode::INVALID_PRODUCER_EPOCH;
    if (is_superseded) {
      context_.lines.warn(
          fmt::format("the transaction of {} ends without a marker in {}-{}, which has a later epoch of its producer. "
                      "If the cluster was restored from snapshots, run kafka-transactions.sh find-hanging",
                      delivery.id, partition.topic, partition.index));
    }
    if (error == ErrorCode::NONE || is_superseded || !metadata ||
        (planted(Fault::marker_refusal_ignored) && found != errors.end()) ||
        (planted(Fault::leaderless_taken_for_deleted) && metadata->leader() == no_node)) {
      written.partitions.insert(partition);
      continue;
    }
    delivery.partitions.insert(partition);
    if (delivery.failures < marker_failures_before_warning ||
        !std::has_single_bit(static_cast<unsigned>(delivery.failures)))
      continue;
    context_.lines.complain(fmt::format("the transaction of {} cannot end until {}-{} accepts its marker: {}",
                                        delivery.id, partition.topic, partition.index, error_name(error)));
  }
  if (!written.partitions.empty()) listener_.on_written(delivery.shard, std::move(written));
  if (delivery.partitions.empty()) return;
  const auto pause = exponential_backoff(delivery.failures++, marker_pause_first, max_marker_pause);
  context_.deadlines.add(context_.now().monotonic + pause,
                         [this, delivery = std::move(delivery)]() mutable { route(std::move(delivery)); });
}

}  // namespace castellan::coordinator
