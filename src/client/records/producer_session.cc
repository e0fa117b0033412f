// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "client/records/producer_session.h"
#include "protocol/wire/messages/add_partitions_to_txn_request.h"
#include "protocol/wire/messages/add_partitions_to_txn_response.h"
#include "protocol/wire/messages/end_txn_request.h"
#include "protocol/wire/messages/end_txn_response.h"
#include "protocol/wire/messages/init_producer_id_request.h"
#include "protocol/wire/messages/init_producer_id_response.h"

namespace castellan::client::records {

ProducerSession::ProducerSession(Network& network, Metadata& metadata, const ProducerSettings& settings,
                                 std::string topic)
    : network_(network),
      metadata_(metadata),
      settings_(settings),
      topic_(std::move(topic)),
      coordinator_(network, metadata, Coordinator::Kind::transaction, settings.transactional_id.value_or("")) {}

bool ProducerSession::admits(int32_t partition) {
  if (!settings_.transactional_id || added_.contains(partition)) return ready();
  to_add_.insert(partition);
  return false;
}

void ProducerSession::end_transaction(bool commit) {
  if (!added_.empty() || !to_add_.empty()) commit_ = commit;
}

void ProducerSession::step() {
  if (asking_ || (ready() && to_add_.empty() && !commit_) || !network_.due(not_before_)) return;
  Link* link = settings_.transactional_id ? coordinator_.link() : metadata_.any_link();
  if (link == nullptr) return;
  asking_ = true;
  if (!ready()) return ask_for_id(*link);
  if (!to_add_.empty()) return add_partitions(*link);
  ask_to_end(*link, commit_.value_or(false));
}

bool ProducerSession::succeeded(ErrorCode error) {
  asking_ = false;
  if (error == ErrorCode::NONE) return true;
  if (!coordinator_.retries(error)) coordinator_.give_up(error);
  if (!settings_.transactional_id) not_before_ = network_.after_backoff();
  return false;
}

void ProducerSession::ask_for_id(Link& link) {
  const wire::InitProducerIdRequest request{.transactional_id = settings_.transactional_id,
                                            .transaction_timeout_ms = settings_.transaction_timeout_ms};
  link.ask(request, {.versions = {0, 4}}, [this](const Reply& reply) {
    if (!succeeded(reply.code<wire::InitProducerIdResponse>())) return;
    const auto& response = *reply.as<wire::InitProducerIdResponse>();
    id_ = {response.producer_id, response.producer_epoch};
  });
}

void ProducerSession::add_partitions(Link& link) {
  wire::AddPartitionsToTxnRequest request{.v3_and_below_transactional_id = settings_.transactional_id.value_or(""),
                                          .v3_and_below_producer_id = id_.id,
                                          .v3_and_below_producer_epoch = id_.epoch};
  request.v3_and_below_topics.push_back({.name = topic_, .partitions = {to_add_.begin(), to_add_.end()}});
  link.ask(request, {.versions = {0, 3}}, [this](const Reply& reply) {
    ErrorCode error = reply.error;
    if (const auto* response = reply.as<wire::AddPartitionsToTxnResponse>()) {
      for (const auto& topic : response->results_by_topic_v3_and_below) {
        for (const auto& partition : topic.results_by_partition) {
          const auto code = static_cast<ErrorCode>(partition.partition_error_code);
          if (code == ErrorCode::NONE) {
            added_.insert(partition.partition_index);
            to_add_.erase(partition.partition_index);
          } else if (code != ErrorCode::OPERATION_NOT_ATTEMPTED) {
            error = code;
          }
        }
      }
    }
    succeeded(error);
  });
}

void ProducerSession::ask_to_end(Link& link, bool commit) {
  const wire::EndTxnRequest request{.transactional_id = settings_.transactional_id.value_or(""),
                                    .producer_id = id_.id,
                                    .producer_epoch = id_.epoch,
                                    .committed = commit};
  link.ask(request, {.versions = {0, 3}}, [this](const Reply& reply) {
    if (!succeeded(reply.code<wire::EndTxnResponse>())) return;
    added_.clear();
    commit_.reset();
  });
}

}  // namespace castellan::client::records
