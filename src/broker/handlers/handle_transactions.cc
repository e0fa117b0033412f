// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What producers, leaders and operators ask of the transaction coordinator (coordinator/service/transactions.h).

#include "broker/broker.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/late_copy.h"
#include "broker/produce/producer_ids.h"
#include "broker/state_limit.h"
#include "coordinator/service/groups.h"
#include "coordinator/service/transactions.h"
#include "coordinator/transaction/listing.h"
#include "protocol/wire/messages/add_offsets_to_txn_request.h"
#include "protocol/wire/messages/add_offsets_to_txn_response.h"
#include "protocol/wire/messages/add_partitions_to_txn_request.h"
#include "protocol/wire/messages/add_partitions_to_txn_response.h"
#include "protocol/wire/messages/describe_transactions_request.h"
#include "protocol/wire/messages/end_txn_request.h"
#include "protocol/wire/messages/end_txn_response.h"
#include "protocol/wire/messages/init_producer_id_request.h"
#include "protocol/wire/messages/init_producer_id_response.h"
#include "replica/manager/topic_names.h"

namespace castellan::broker {

namespace {

using AddedTransaction = wire::AddPartitionsToTxnRequest::AddPartitionsToTxnTransaction;
using AddedTopics = std::vector<wire::AddPartitionsToTxnResponse::AddPartitionsToTxnTopicResult>;

constexpr int16_t add_version_of_brokers = 4;
constexpr int16_t end_version_with_epoch_bump = 5;

// PRODUCER_FENCED came with KIP-588.
int16_t code_for(const Request& request, ErrorCode error) {
  const int16_t knows_since = request.start().api->key == wire::ApiKey::INIT_PRODUCER_ID ? 4 : 2;
  const bool too_new = error == ErrorCode::PRODUCER_FENCED && request.version() < knows_since;
  return static_cast<int16_t>(too_new ? ErrorCode::INVALID_PRODUCER_EPOCH : error);
}

template <class Response>
coordinator::Transactions::Reply reply_with_producer(RequestPtr request) {
  return [request = std::move(request)](const transaction::Outcome& outcome) {
    reply(*request, Response{.error_code = code_for(*request, outcome.error),
                             .producer_id = outcome.producer.id,
                             .producer_epoch = outcome.producer.epoch});
  };
}

Result<void> check_may_init(const Rights& rights, const wire::InitProducerIdRequest& body) {
  if (!body.transactional_id) {
    if (rights.has_on_some(AclOperation::WRITE, security::AclResourceType::TOPIC)) return {};
    return rights.require(AclOperation::IDEMPOTENT_WRITE);
  }
  const Resource id = Resource::transactional_id(*body.transactional_id);
  TRY_VOID(rights.require(AclOperation::WRITE, id));
  return body.enable2_pc ? rights.require(AclOperation::TWO_PHASE_COMMIT, id) : Result<void>{};
}

ErrorCode check_init(const config::Values& values, const wire::InitProducerIdRequest& body) {
  if ((body.producer_id == -1) != (body.producer_epoch == -1)) return ErrorCode::INVALID_REQUEST;
  if (!body.transactional_id) return ErrorCode::NONE;
  if (body.transactional_id->empty()) return ErrorCode::INVALID_REQUEST;
  if (body.enable2_pc && !values.boolean("transaction.two.phase.commit.enable"))
    return ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
  if (body.keep_prepared_txn) return ErrorCode::UNSUPPORTED_VERSION;  // nor has Apache Kafka 4.4 that half of KIP-939
  const bool in_range =
      body.transaction_timeout_ms > 0 && body.transaction_timeout_ms <= values.integer("transaction.max.timeout.ms");
  return in_range || body.enable2_pc ? ErrorCode::NONE : ErrorCode::INVALID_TRANSACTION_TIMEOUT;
}

template <class ErrorOf>
AddedTopics results_of(const Request& request, const transaction::TopicPartitions& partitions, ErrorOf error_of) {
  AddedTopics topics;
  for (const auto& partition : partitions) {
    if (topics.empty() || topics.back().name != partition.topic) topics.push_back({partition.topic});
    topics.back().results_by_partition.push_back({partition.index, code_for(request, error_of(partition))});
  }
  return topics;
}

// All of its partitions, or none.
void add_partitions(Broker& broker, const RequestPtr& request, const AddedTransaction& asked,
                    std::function<void(AddedTopics)> done) {
  const bool of_broker = request->version() >= add_version_of_brokers;
  transaction::TopicPartitions partitions;
  for (const auto& topic : asked.topics)
    for (const int32_t index : topic.partitions) partitions.insert({topic.name, index});
  const Rights rights = broker.rights(*request);
  const bool may_use_id =
      of_broker || rights.allow(AclOperation::WRITE, Resource::transactional_id(asked.transactional_id));
  const auto objection = [&](const TopicPartition& partition) {
    if (!may_use_id) return ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
    if (!of_broker && (store::is_internal_topic(partition.topic) ||
                       !rights.allow(AclOperation::WRITE, Resource::topic(partition.topic))))
      return ErrorCode::TOPIC_AUTHORIZATION_FAILED;
    return broker.image().topics.partition(partition.topic, partition.index) ? ErrorCode::OPERATION_NOT_ATTEMPTED
                                                                             : ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
  };
  if (!may_use_id || std::ranges::any_of(partitions, [&](const auto& one) {
        return objection(one) != ErrorCode::OPERATION_NOT_ATTEMPTED;
      }))
    return done(results_of(*request, partitions, objection));

  const transaction::Producer producer{asked.producer_id, asked.producer_epoch};
  if (!of_broker && close_if_late(broker, *request, RequestKind::add_or_end, asked.transactional_id, producer)) return;
  transaction::Command command;
  if (asked.verify_only) command = transaction::Verify{producer, partitions};
  else command = transaction::Add{producer, partitions, of_broker ? transaction::version_with_epoch_bump : int8_t{0}};
  auto on_outcome = [request, partitions = std::move(partitions),
                     done = std::move(done)](const transaction::Outcome& outcome) {
    done(results_of(*request, partitions, [&](const auto& partition) {
      return outcome.missing.contains(partition) ? ErrorCode::TRANSACTION_ABORTABLE : outcome.error;
    }));
  };
  broker.transactions().handle(asked.transactional_id, std::move(command), std::move(on_outcome));
}

}  // namespace

namespace {

// An idempotent producer that asks with its former id only recovers from an error.
bool is_new_producer(Broker& broker, const wire::InitProducerIdRequest& body) {
  if (!body.transactional_id) return body.producer_id == -1;
  const auto* shard =
      broker.transactions().shards().active(broker.transactions().partition_for(*body.transactional_id));
  return shard && !shard->transactions().contains(*body.transactional_id);
}

}  // namespace

void handle_init_producer_id(Broker& broker, RequestPtr request, wire::InitProducerIdRequest& body) {
  const auto allowed = check_may_init(broker.rights(*request), body);
  auto respond = reply_with_producer<wire::InitProducerIdResponse>(request);
  if (!allowed) return respond({allowed.error().code});
  if (const auto error = check_init(broker.server().values, body); error != ErrorCode::NONE) return respond({error});
  if (const StateLimit* limit = broker.reached_state_limit(); limit && is_new_producer(broker, body))
    return respond({limit->refuse(*request, "producer ids").code});
  if (!body.transactional_id) {
    return broker.producer_ids().next([respond = std::move(respond)](const Result<int64_t>& id) {
      respond(id ? transaction::Outcome{.producer = {*id, 0}} : transaction::Outcome{id.error().code});
    });
  }
  if (close_if_late(broker, *request, RequestKind::init, *body.transactional_id, {})) return;
  transaction::Init init{body.enable2_pc ? transaction::two_phase_timeout_ms : body.transaction_timeout_ms};
  if (body.producer_id != -1) init.expected = {body.producer_id, body.producer_epoch};
  broker.transactions().handle(std::move(*body.transactional_id), init, std::move(respond));
}

void handle_add_partitions_to_txn(Broker& broker, RequestPtr request, wire::AddPartitionsToTxnRequest& body) {
  using Response = wire::AddPartitionsToTxnResponse;
  if (request->version() < add_version_of_brokers) {
    const AddedTransaction asked{std::move(body.v3_and_below_transactional_id), body.v3_and_below_producer_id,
                                 body.v3_and_below_producer_epoch, false, std::move(body.v3_and_below_topics)};
    return add_partitions(broker, request, asked, [request](AddedTopics topics) {
      reply(*request, Response{.results_by_topic_v3_and_below = std::move(topics)});
    });
  }
  if (const auto allowed = broker.rights(*request).require(AclOperation::CLUSTER_ACTION); !allowed)
    return reply_error(*request, allowed.error());
  if (body.transactions.empty()) return reply(*request, Response{});
  const auto response = std::make_shared<Response>();
  for (const auto& asked : body.transactions) {
    add_partitions(
        broker, request, asked,
        [request, response, id = asked.transactional_id, all = body.transactions.size()](AddedTopics topics) {
          response->results_by_transaction.push_back({id, std::move(topics)});
          if (response->results_by_transaction.size() == all) reply(*request, *response);
        });
  }
}

void handle_add_offsets_to_txn(Broker& broker, RequestPtr request, wire::AddOffsetsToTxnRequest& body) {
  if (const auto allowed = broker.rights(*request).require(AclOperation::READ, Resource::group(body.group_id));
      !allowed)
    return reply_error(*request, allowed.error());
  transaction::Add add{{body.producer_id, body.producer_epoch}};
  if (close_if_late(broker, *request, RequestKind::add_or_end, body.transactional_id, add.producer)) return;
  add.partitions.insert({std::string(store::offsets_topic), broker.groups().partition_for(body.group_id)});
  broker.transactions().handle(
      std::move(body.transactional_id), std::move(add), [request = std::move(request)](const auto& outcome) {
        reply(*request, wire::AddOffsetsToTxnResponse{.error_code = code_for(*request, outcome.error)});
      });
}

void handle_end_txn(Broker& broker, RequestPtr request, wire::EndTxnRequest& body) {
  transaction::End end{{body.producer_id, body.producer_epoch}, body.committed};
  if (request->version() >= end_version_with_epoch_bump) end.version = transaction::version_with_epoch_bump;
  else if (close_if_late(broker, *request, RequestKind::add_or_end, body.transactional_id, end.producer)) return;
  broker.transactions().handle(std::move(body.transactional_id), end,
                               reply_with_producer<wire::EndTxnResponse>(std::move(request)));
}

wire::DescribeTransactionsResponse handle_describe_transactions(Broker& broker, const Request& request,
                                                                const wire::DescribeTransactionsRequest& body) {
  const auto& transactions = broker.transactions();
  wire::DescribeTransactionsResponse response;
  const Rights rights = broker.rights(request);
  for (const auto& id : body.transactional_ids) {
    auto& state = response.transaction_states.emplace_back();
    if (!rights.allow(AclOperation::DESCRIBE, Resource::transactional_id(id))) {
      state = {.error_code = static_cast<int16_t>(ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED),
               .transactional_id = id};
      continue;
    }
    state = transaction::describe(transactions.shards(), transactions.partition_for(id), id);
    std::erase_if(state.topics,
                  [&](const auto& one) { return !rights.has(AclOperation::DESCRIBE, Resource::topic(one.topic)); });
  }
  return response;
}

}  // namespace castellan::broker
