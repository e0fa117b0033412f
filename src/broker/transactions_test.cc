// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/service/transactions.h"
#include "broker/testing/test_broker.h"
#include "broker/testing/test_requests.h"
#include "protocol/wire/messages/add_partitions_to_txn_request.h"
#include "protocol/wire/messages/add_partitions_to_txn_response.h"
#include "protocol/wire/messages/describe_transactions_request.h"
#include "protocol/wire/messages/describe_transactions_response.h"
#include "protocol/wire/messages/end_txn_request.h"
#include "protocol/wire/messages/end_txn_response.h"
#include "protocol/wire/messages/init_producer_id_request.h"
#include "protocol/wire/messages/init_producer_id_response.h"
#include "protocol/wire/messages/list_offsets_request.h"
#include "protocol/wire/messages/list_offsets_response.h"
#include "protocol/wire/messages/list_transactions_request.h"
#include "protocol/wire/messages/list_transactions_response.h"
#include "protocol/wire/messages/txn_offset_commit_request.h"
#include "protocol/wire/messages/txn_offset_commit_response.h"
#include "protocol/wire/messages/write_txn_markers_request.h"
#include "protocol/wire/messages/write_txn_markers_response.h"
#include "replica/manager/replica_manager.h"

namespace castellan::broker {
namespace transactions_test {

using enum ErrorCode;

// A broker that is the coordinator too, and the producer "id".
struct Transacting : TestBroker {
  explicit Transacting(config::ConfigMap settings = {}) : TestBroker(std::move(settings)) {
    start();
    state_topic = create_topic("__transaction_state", 1);
    topic = create_topic("t", 2);
    id = call<wire::InitProducerIdResponse>(wire::InitProducerIdRequest{"id", 60'000}, 5).producer_id;
  }

  wire::ProduceRequest records(int32_t sequence, int16_t epoch = 0, int32_t partition = 0) {
    batches.push_back(batch_of(
        {"a"}, {.producer_id = id, .producer_epoch = epoch, .base_sequence = sequence, .transactional = true}));
    auto request = broker::produce("t", partition, batches.back());
    request.transactional_id = "id";
    return request;
  }
  ErrorCode write(const wire::ProduceRequest& request, int16_t version) {
    return error_of(call<wire::ProduceResponse>(request, version));
  }
  ErrorCode add(std::vector<int32_t> partitions = {0}, const std::string& name = "t") {
    const auto response = call<wire::AddPartitionsToTxnResponse>(
        wire::AddPartitionsToTxnRequest{{}, "id", id, 0, {{name, std::move(partitions)}}}, 3);
    return ErrorCode{response.results_by_topic_v3_and_below.at(0).results_by_partition.at(0).partition_error_code};
  }
  ErrorCode end(int16_t version) {
    return ErrorCode{call<wire::EndTxnResponse>(wire::EndTxnRequest{"id", id, 0, true}, version).error_code};
  }
  ErrorCode init(const wire::InitProducerIdRequest& request, int16_t version) {
    return ErrorCode{call<wire::InitProducerIdResponse>(request, version).error_code};
  }
  ErrorCode abort(int16_t epoch, int32_t coordinator_epoch, int8_t version, int32_t partition = 0) {
    wire::WriteTxnMarkersRequest request;
    request.markers.push_back({id, epoch, false, {{"t", {partition}}}, coordinator_epoch, version});
    return ErrorCode{
        call<wire::WriteTxnMarkersResponse>(request, 2).markers.at(0).topics.at(0).partitions.at(0).error_code};
  }
  auto described(const std::string& name = "id") {
    return call<wire::DescribeTransactionsResponse>(wire::DescribeTransactionsRequest{{name}}, 0)
        .transaction_states.at(0);
  }
  int64_t stable_offset() { return broker->partitions().find("t", 0).partition->last_stable_offset(); }

  TopicId topic, state_topic;
  int64_t id = -1;
  std::vector<Bytes> batches;
};

TEST(Transactions, RecordsOfTheNewProtocolAddTheirPartitionAndAreStableAfterTheEnd) {
  Transacting node;
  EXPECT_EQ(node.write(node.records(1), 12), OUT_OF_ORDER_SEQUENCE_NUMBER);
  EXPECT_EQ(node.write(node.records(0), 12), NONE);
  EXPECT_EQ(node.stable_offset(), 0);
  EXPECT_EQ(node.end(5), NONE);
  EXPECT_EQ(node.stable_offset(), 2);
  EXPECT_EQ(node.write(node.records(1), 12), INVALID_PRODUCER_EPOCH);
  EXPECT_EQ(node.write(node.records(0, 0, 1), 12), INVALID_PRODUCER_EPOCH);
  EXPECT_EQ(node.end(1), INVALID_PRODUCER_EPOCH);
  EXPECT_EQ(node.end(2), PRODUCER_FENCED);
}

TEST(Transactions, RecordsOfTheOldProtocolNeedTheirPartitionAddedAndKeepTheirOrder) {
  Transacting node;
  EXPECT_EQ(node.add({0, 7}), OPERATION_NOT_ATTEMPTED);
  EXPECT_EQ(node.add({0}, "__transaction_state"), TOPIC_AUTHORIZATION_FAILED);
  EXPECT_EQ(node.write(node.records(5), 10), INVALID_TXN_STATE);
  EXPECT_EQ(node.write(node.records(5), 11), TRANSACTION_ABORTABLE);
  EXPECT_EQ(node.add(), NONE);
  EXPECT_EQ(node.write(node.records(6), 11), OUT_OF_ORDER_SEQUENCE_NUMBER);
  EXPECT_EQ(node.write(node.records(5), 11), NONE);
  node.end(4);
  EXPECT_EQ(node.write(node.records(6), 11), TRANSACTION_ABORTABLE);
}

TEST(Transactions, AMarkerVoidsTheVerificationInFlight) {
  Transacting node;
  node.add();
  const auto body = node.records(0);
  const auto request = std::make_shared<TestRequest>(wire::ProduceRequest::info(), &body, 11);
  node.broker->partitions().find("t", 0).partition->log()->segments().prepare_append();
  node.broker->handle(request);
  EXPECT_EQ(node.abort(0, 0, 0), NONE);
  EXPECT_EQ(error_of(TestBroker::read<wire::ProduceResponse>(*request)), NOT_ENOUGH_REPLICAS);
}

TEST(Transactions, ACoordinatorDoesNotVerifyAfterAMarkerOfItsSuccessor) {
  Transacting node;
  ASSERT_EQ(node.add(), NONE);
  ASSERT_EQ(node.write(node.records(0), 11), NONE);
  ASSERT_EQ(node.abort(0, 2, 0), NONE);
  EXPECT_EQ(node.write(node.records(1), 11), NOT_ENOUGH_REPLICAS);
  EXPECT_EQ(node.broker->partitions().find("t", 0).partition->log()->log_end_offset(), 2);

  // The coordinator of epoch 2 decides, and its transaction is open.
  for (const int32_t leader : {-1, 1}) {
    node.apply(wire::PartitionChangeRecord{.partition_id = 0, .topic_id = node.state_topic.value, .leader = leader}, 1);
    node.publish();
  }
  EXPECT_EQ(node.write(node.records(1), 11), NONE);
}

TEST(Transactions, RecordsNeedOneProducerWithAnIdAndACoordinator) {
  Transacting node;
  auto request = node.records(0);
  request.topic_data.push_back(node.records(0, 1, 1).topic_data[0]);
  EXPECT_EQ(node.write(request, 12), INVALID_PRODUCER_ID_MAPPING);
  request.transactional_id.reset();
  EXPECT_EQ(node.write(request, 12), TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
  node.delete_topic(node.state_topic);
  EXPECT_EQ(node.write(node.records(0), 12), NOT_ENOUGH_REPLICAS);
  EXPECT_EQ(node.end(5), NOT_COORDINATOR);
}

TEST(Transactions, OneThatHangsIsAbortedByAMarkerThatIsNotStale) {
  Transacting node(config::ConfigMap{{"transaction.partition.verification.enable", "false"}});
  EXPECT_EQ(node.write(node.records(0, 3), 11), NONE);
  EXPECT_EQ(node.abort(2, 5, 0), INVALID_PRODUCER_EPOCH);
  EXPECT_EQ(node.abort(3, 5, 2), INVALID_PRODUCER_EPOCH);
  EXPECT_EQ(node.abort(-1, 5, 0), INVALID_REQUEST);
  EXPECT_EQ(node.abort(3, 5, 0, 7), UNKNOWN_TOPIC_OR_PARTITION);
  EXPECT_EQ(node.stable_offset(), 0);
  EXPECT_EQ(node.abort(3, 5, 0), NONE);
  EXPECT_EQ(node.stable_offset(), 2);
  EXPECT_EQ(node.abort(3, 4, 0), TRANSACTION_COORDINATOR_FENCED);
}

TEST(Transactions, TheStableOffsetIsNeverBelowTheLogStart) {
  Transacting node;
  node.write(node.records(0), 12);
  node.write(node.records(1), 12);
  TestBroker::must(node.broker->partitions().find("t", 0).partition->log()->advance_log_start(1));
  EXPECT_EQ(node.stable_offset(), 1);
}

TEST(Transactions, OneEndsThoughItsTopicIsDeleted) {
  Transacting node;
  node.add();
  node.delete_topic(node.topic);
  EXPECT_EQ(node.end(4), NONE);
  EXPECT_EQ(node.described().transaction_state, "CompleteCommit");
}

TEST(Transactions, OneEndsThoughAPartitionHasALaterEpochOfItsProducer) {
  Transacting node;
  ASSERT_EQ(node.add({0, 1}), NONE);
  ASSERT_EQ(node.write(node.records(0), 11), NONE);
  ASSERT_EQ(node.abort(5, 0, 0, 1), NONE);
  EXPECT_EQ(node.end(4), NONE);
  EXPECT_EQ(node.described().transaction_state, "CompleteCommit");
  EXPECT_EQ(node.stable_offset(), 2);
  EXPECT_EQ(node.broker->partitions().find("t", 1).partition->log()->log_end_offset(), 1);
}

TEST(Transactions, AShardThatIsLoadedAgainInItsEpochWritesEachMarkerOnce) {
  Transacting node;
  const auto lead = [&](int32_t leader) {
    node.apply(wire::PartitionChangeRecord{.partition_id = 0, .topic_id = node.topic.value, .leader = leader}, 1);
    node.publish();
  };
  node.add();
  ASSERT_EQ(node.write(node.records(0), 11), NONE);
  lead(-1);
  ASSERT_EQ(node.end(4), NONE);
  for (int i = 0; i < 20; ++i) node.pass(std::chrono::milliseconds(50));
  auto& partitions = node.broker->partitions();
  for (const bool leads : {false, true})
    node.broker->transactions().on_leadership(*partitions.find("__transaction_state", 0).partition, leads);
  node.pass(std::chrono::milliseconds(1));
  lead(1);
  for (int i = 0; i < 100; ++i) node.pass(std::chrono::milliseconds(10));
  EXPECT_EQ(node.described().transaction_state, "CompleteCommit");
  EXPECT_EQ(partitions.find("t", 0).partition->log()->log_end_offset(), 2);
}

TEST(Transactions, OffsetsAreVerifiedLikeRecords) {
  Transacting node;
  const auto commit = [&](int16_t version, int32_t partition = 0) {
    wire::TxnOffsetCommitRequest request{"id", "g", node.id, 0};
    request.topics.push_back({.name = "t", .partitions = {{partition, 17}}});
    return ErrorCode{
        node.call<wire::TxnOffsetCommitResponse>(request, version).topics.at(0).partitions.at(0).error_code};
  };
  EXPECT_EQ(commit(5), NOT_COORDINATOR);
  node.create_topic("__consumer_offsets", 1);
  EXPECT_EQ(commit(4, 7), UNKNOWN_TOPIC_OR_PARTITION);
  EXPECT_EQ(commit(3), INVALID_TXN_STATE);
  EXPECT_EQ(commit(4), TRANSACTION_ABORTABLE);
  EXPECT_EQ(commit(5), NONE);
  EXPECT_EQ(node.described().topics.at(0).topic, "__consumer_offsets");
}

TEST(Transactions, TimeoutsAreBoundedButForTwoPhaseCommit) {
  for (const std::string enabled : {"false", "true"}) {
    Transacting node({{"unstable.api.versions.enable", "true"}, {"transaction.two.phase.commit.enable", enabled}});
    EXPECT_EQ(node.init({"id", 0}, 5), INVALID_TRANSACTION_TIMEOUT);
    EXPECT_EQ(node.init({"id", 900'001}, 5), INVALID_TRANSACTION_TIMEOUT);
    EXPECT_EQ(node.init({.transactional_id = "id", .keep_prepared_txn = true}, 6), UNSUPPORTED_VERSION);
    EXPECT_EQ(node.init({.transactional_id = "id", .enable2_pc = true}, 6),
              enabled == "true" ? NONE : TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
    EXPECT_EQ(node.described().transaction_timeout_ms, enabled == "true" ? INT32_MAX : 60'000);
  }
}

TEST(Transactions, AreListedByEachFilter) {
  Transacting node;
  node.add();
  const auto list = [&](const wire::ListTransactionsRequest& request) {
    return node.call<wire::ListTransactionsResponse>(request, 2);
  };
  node.pass(std::chrono::milliseconds(100));
  EXPECT_EQ(list({{"Ongoing"}, {node.id}, 50, "i."}).transaction_states.size(), 1U);
  EXPECT_TRUE(list({.state_filters = {"Empty"}}).transaction_states.empty());
  EXPECT_TRUE(list({.producer_id_filters = {node.id + 1}}).transaction_states.empty());
  EXPECT_TRUE(list({.duration_filter = 200}).transaction_states.empty());
  EXPECT_TRUE(list({.transactional_id_pattern = "i"}).transaction_states.empty());
  EXPECT_EQ(list({.state_filters = {"Odd"}}).unknown_state_filters.at(0), "Odd");
  EXPECT_EQ(ErrorCode{list({.transactional_id_pattern = "("}).error_code}, INVALID_REGULAR_EXPRESSION);
  EXPECT_EQ(ErrorCode{node.described("other").error_code}, TRANSACTIONAL_ID_NOT_FOUND);
}

TEST(Transactions, TheLargestTimestampIsNotListedBeforeItsRecordIsVisible) {
  Transacting node;
  ASSERT_EQ(node.write(node.records(0), 12), NONE);
  node.produce("t", 1'700'000'000'500);
  const auto listed = [&](int8_t isolation) {
    wire::ListOffsetsRequest request{.replica_id = -1, .isolation_level = isolation};
    request.topics.push_back({.name = "t", .partitions = {{.partition_index = 0, .timestamp = -3}}});
    return node.call<wire::ListOffsetsResponse>(request, 7).topics.at(0).partitions.at(0).offset;
  };
  EXPECT_EQ(listed(0), 1);
  EXPECT_EQ(listed(1), -1);
  ASSERT_EQ(node.end(5), NONE);
  EXPECT_EQ(listed(1), 1);
}

}  // namespace transactions_test
}  // namespace castellan::broker
