// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// WriteTxnMarkers: a coordinator ends transactions on partitions that are led here, or an operator one that hangs. The
// response waits for the in-sync replicas.

#include "broker/broker.h"
#include "broker/handlers/handlers.h"
#include "common/base/planted_fault.h"
#include "coordinator/service/groups.h"
#include "coordinator/service/transaction_verifier.h"
#include "protocol/wire/messages/write_txn_markers_request.h"
#include "protocol/wire/messages/write_txn_markers_response.h"
#include "replica/manager/replica_manager.h"
#include "replica/manager/topic_names.h"

namespace castellan::broker {

namespace {

using AskedMarker = wire::WriteTxnMarkersRequest::WritableTxnMarker;

class WaitingMarkers : public store::Waiting {
 public:
  WaitingMarkers(Broker& broker, RequestPtr request)
      : Waiting(broker.context().loop), broker_(broker), request_(std::move(request)) {}

  void write(const AskedMarker& marker, const std::string& topic, int32_t index) {
    ErrorCode& error = errors_[marker.producer_id][topic][index];
    Partition* partition = broker_.partitions().find(topic, index).partition;
    error = !partition || partition->offline() ? ErrorCode::UNKNOWN_TOPIC_OR_PARTITION : partition->check_leader(-1);
    if (error == ErrorCode::NONE && (marker.producer_id < 0 || marker.producer_epoch < 0))
      error = ErrorCode::INVALID_REQUEST;
    if (error != ErrorCode::NONE) return;
    error = ErrorCode::REQUEST_TIMED_OUT;  // until more is known
    broker_.transaction_verifier().on_marker(partition->id(), {marker.producer_id, marker.producer_epoch},
                                             marker.transaction_version);
    if (topic == store::offsets_topic && !planted(Fault::marker_past_groups)) write_by_groups(marker, index, error);
    else append(marker, *partition, error);
  }

  void deny(const AskedMarker& marker, const std::string& topic, int32_t index) {
    errors_[marker.producer_id][topic][index] = ErrorCode::CLUSTER_AUTHORIZATION_FAILED;
  }

  void wait() {
    --missing_;
    start(broker_.deadlines(), broker_.now().monotonic + broker_.server().milliseconds("request.timeout.ms"));
    look();
  }

  bool try_complete() override {
    std::erase_if(replicating_, [this](const Replicating& one) {
      auto outcome = broker_.partitions().check_replicated(one.id, one.leader_epoch, one.end_offset);
      if (planted(Fault::marker_answered_early)) outcome = ErrorCode::NONE;
      if (outcome) *one.error = *outcome;
      return outcome.has_value();
    });
    if (missing_ > 0 || !replicating_.empty()) return false;
    expire();
    return true;
  }

  void expire() override {
    wire::WriteTxnMarkersResponse response;
    for (const auto& [producer_id, topics] : errors_) {
      response.markers.push_back({producer_id});
      for (const auto& [name, partitions] : topics) {
        auto& topic = response.markers.back().topics.emplace_back();
        topic.name = name;
        for (const auto& [index, error] : partitions) topic.partitions.push_back({index, static_cast<int16_t>(error)});
      }
    }
    reply(*request_, response);
  }

 private:
  struct Replicating {
    TopicIdPartition id;
    int32_t leader_epoch;
    int64_t end_offset;
    ErrorCode* error;  // in errors_
  };

  void append(const AskedMarker& marker, Partition& partition, ErrorCode& error) {
    const auto offset = broker_.partitions().append_marker(partition, marker.producer_id, marker.producer_epoch,
                                                           {marker.transaction_result, marker.coordinator_epoch},
                                                           marker.transaction_version);
    if (!offset) {
      error = offset.error().code;
      return;
    }
    broker_.partitions().after_append(partition);
    replicating_.push_back({partition.id(), partition.leader_epoch(), *offset + 1, &error});
    if (watched_.insert(partition.id()).second) watch(partition.waiting);
  }

  // The transaction's offsets become the groups' with it.
  void write_by_groups(const AskedMarker& marker, int32_t index, ErrorCode& error) {
    const runtime::Marker end{marker.transaction_result || planted(Fault::aborted_offsets_kept),
                              marker.coordinator_epoch, marker.transaction_version};
    ++missing_;
    auto ended = [this, self = shared_from_this(), &error](const group::ApiResponseBody& body) {
      error = std::get<group::TransactionEnded>(body).error;
      // Apache Kafka's coordinators know only a partition's errors here.
      if (error == ErrorCode::COORDINATOR_NOT_AVAILABLE || error == ErrorCode::COORDINATOR_LOAD_IN_PROGRESS ||
          error == ErrorCode::NOT_COORDINATOR)
        error = ErrorCode::NOT_LEADER_OR_FOLLOWER;
      if (--missing_ == 0) look_later();
    };
    broker_.groups().handle({.body = group::EndTransaction{index, {marker.producer_id, marker.producer_epoch, end}}},
                            std::move(ended));
  }

  Broker& broker_;
  RequestPtr request_;
  std::map<int64_t, std::map<std::string, std::map<int32_t, ErrorCode>>> errors_;  // by producer, topic, partition
  std::vector<Replicating> replicating_;
  std::set<TopicIdPartition> watched_;
  int missing_ = 1;  // responses from the group coordinator, and one until all markers are written
};

}  // namespace

void handle_write_txn_markers(Broker& broker, RequestPtr request, wire::WriteTxnMarkersRequest& body) {
  const Rights rights = broker.rights(*request);
  const bool allowed = rights.has(AclOperation::ALTER) || rights.allow(AclOperation::CLUSTER_ACTION);
  if (allowed) exempt_from_quotas(*request);
  const auto waiting = std::make_shared<WaitingMarkers>(broker, std::move(request));
  for (const auto& marker : body.markers)
    for (const auto& topic : marker.topics)
      for (const int32_t index : topic.partition_indexes) {
        if (allowed) waiting->write(marker, topic.name, index);
        else waiting->deny(marker, topic.name, index);
      }
  waiting->wait();
}

}  // namespace castellan::broker
