// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "client/admin/transactions.h"

#include <set>

#include "protocol/wire/messages/describe_producers_request.h"
#include "protocol/wire/messages/describe_transactions_request.h"
#include "protocol/wire/messages/init_producer_id_request.h"
#include "protocol/wire/messages/init_producer_id_response.h"
#include "protocol/wire/messages/list_transactions_response.h"
#include "protocol/wire/messages/write_txn_markers_request.h"
#include "protocol/wire/messages/write_txn_markers_response.h"

namespace castellan::client::admin {
namespace {

template <class Topics>
int16_t first_partition_code(const Topics& topics) {
  return topics.empty() ? static_cast<int16_t>(ErrorCode::UNKNOWN_SERVER_ERROR) : first_code(topics.front().partitions);
}

}  // namespace

Result<std::vector<TransactionListing>> list_transactions(Admin& admin, const wire::ListTransactionsRequest& filter) {
  TRY(const Ids brokers, admin.node_ids());
  std::vector<TransactionListing> all;
  for (const int32_t broker : std::set<int32_t>(brokers.begin(), brokers.end())) {
    TRY(const auto response,
        admin.ask<wire::ListTransactionsResponse>("listTransactions", Route::node(broker), filter, top_code));
    TRY_VOID(outcome(response.error_code));
    for (const auto& one : response.transaction_states)
      all.push_back({one.transactional_id, broker, one.producer_id, one.transaction_state});
  }
  return all;
}

Result<TransactionState> describe_transaction(Admin& admin, const std::string& id) {
  const auto code_of = [](const auto& response) { return first_code(response.transaction_states); };
  TRY(auto response, admin.ask<wire::DescribeTransactionsResponse>("describeTransactions", Route::transaction(id),
                                                                   wire::DescribeTransactionsRequest{{id}}, code_of));
  if (const auto code = static_cast<ErrorCode>(code_of(response)); code == ErrorCode::TRANSACTIONAL_ID_NOT_FOUND) {
    return fail(code, "DescribeTransactions request for transactionalId `{}` failed because the ID could not be found",
                id);
  }
  TRY_VOID(outcome(code_of(response)));
  return std::move(response.transaction_states.front());
}

Partitions partitions_of(const TransactionState& transaction) {
  Partitions partitions;
  for (const auto& topic : transaction.topics) {
    for (const int32_t index : topic.partitions) partitions.push_back({topic.topic, index});
  }
  return partitions;
}

Result<std::vector<ProducerState>> describe_producers(Admin& admin, const Partition& partition,
                                                      std::optional<int32_t> broker) {
  wire::DescribeProducersRequest request;
  request.topics.push_back({partition.topic, {partition.index}});
  const auto code_of =
      +[](const wire::DescribeProducersResponse& response) { return first_partition_code(response.topics); };
  TRY(auto response, admin.ask<wire::DescribeProducersResponse>(
                         "describeProducers(api=METADATA)", broker ? Route::node(*broker) : Route::leader(partition),
                         request, broker ? nullptr : code_of));
  if (const auto code = static_cast<ErrorCode>(code_of(response));
      broker && code == ErrorCode::NOT_LEADER_OR_FOLLOWER) {
    return fail(code, "Failed to describe active producers for partition {} on brokerId {}", partition.text(), *broker);
  }
  TRY_VOID(outcome(code_of(response)));
  return std::move(response.topics.front().partitions.front().active_producers);
}

std::string abort_text(const Partition& partition, const ProducerState& producer) {
  return fmt::format("AbortTransactionSpec(topicPartition={}, producerId={}, producerEpoch={}, coordinatorEpoch={})",
                     partition.text(), producer.producer_id, producer.producer_epoch, producer.coordinator_epoch);
}

Result<void> abort_transaction(Admin& admin, const Partition& partition, const ProducerState& producer) {
  wire::WriteTxnMarkersRequest request;
  request.markers.push_back({.producer_id = producer.producer_id,
                             .producer_epoch = static_cast<int16_t>(producer.producer_epoch),
                             .coordinator_epoch = producer.coordinator_epoch});
  request.markers.front().topics.push_back({partition.topic, {partition.index}});
  const auto code_of = [](const wire::WriteTxnMarkersResponse& response) {
    return response.markers.empty() ? static_cast<int16_t>(ErrorCode::UNKNOWN_SERVER_ERROR)
                                    : first_partition_code(response.markers.front().topics);
  };
  TRY(const auto response, admin.ask<wire::WriteTxnMarkersResponse>("abortTransaction(api=METADATA)",
                                                                    Route::leader(partition), request, code_of));
  return outcome(code_of(response));
}

Result<void> fence_producer(Admin& admin, const std::string& id) {
  TRY(const auto response,
      admin.ask<wire::InitProducerIdResponse>("fenceProducer", Route::transaction(id),
                                              wire::InitProducerIdRequest{id, admin.timeout_ms()}, top_code));
  return outcome(response.error_code);
}

}  // namespace castellan::client::admin
