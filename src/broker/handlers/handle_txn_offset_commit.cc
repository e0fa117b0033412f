// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// TxnOffsetCommit: offsets are records of the transaction like any others, so the group's partition is verified first.

#include "broker/broker.h"
#include "broker/commit_refusal.h"
#include "broker/group_request.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/late_copy.h"
#include "coordinator/service/groups.h"
#include "coordinator/service/transaction_verifier.h"
#include "replica/manager/replica_manager.h"
#include "replica/manager/topic_names.h"

namespace castellan::broker {

namespace {

constexpr int16_t commit_version_knows_loading = 2;
constexpr int16_t commit_version_knows_abortable = 4;
constexpr int16_t commit_version_adds = 5;

void commit_offsets(Broker& broker, const RequestPtr& request, wire::TxnOffsetCommitRequest body, ErrorCode refusal) {
  // Older clients do not try again after these.
  if (refusal == ErrorCode::CONCURRENT_TRANSACTIONS && request->version() < commit_version_adds)
    refusal = ErrorCode::COORDINATOR_LOAD_IN_PROGRESS;
  if (refusal == ErrorCode::COORDINATOR_LOAD_IN_PROGRESS && request->version() < commit_version_knows_loading)
    refusal = ErrorCode::COORDINATOR_NOT_AVAILABLE;
  pass_to_groups(
      broker, request,
      {.version = request->version(), .body = std::move(body), .refusal = refusal, .rights = broker.rights(*request)},
      [request](const group::ApiResponseBody& response) {
        reply(*request, std::get<wire::TxnOffsetCommitResponse>(response));
      });
}

}  // namespace

void handle_txn_offset_commit(Broker& broker, RequestPtr request, wire::TxnOffsetCommitRequest& body) {
  const Rights rights = broker.rights(*request);
  auto allowed = rights.require(AclOperation::WRITE, Resource::transactional_id(body.transactional_id));
  if (allowed) allowed = rights.require(AclOperation::READ, Resource::group(body.group_id));
  if (!allowed) return refuse_commit<wire::TxnOffsetCommitResponse>(*request, body, allowed.error().code);
  const int16_t version = request->version();
  const auto* partition =
      broker.partitions().find(store::offsets_topic, broker.groups().partition_for(body.group_id)).partition;
  // The last two have nothing to write, and add no partition to the transaction.
  if (!partition || body.group_id.empty() || body.topics.empty())
    return commit_offsets(broker, request, std::move(body), ErrorCode::NOT_COORDINATOR);
  const transaction::Producer producer{body.producer_id, body.producer_epoch};
  const bool has_epoch_bumps = version >= commit_version_adds;
  if (!has_epoch_bumps && close_if_late(broker, *request, RequestKind::offset_commit, body.transactional_id, producer))
    return;
  coordinator::Claim claim{.id = body.transactional_id,
                           .producer = producer,
                           .adds = has_epoch_bumps,
                           .knows_abortable = version >= commit_version_knows_abortable,
                           .first_sequences = {{partition->id(), 0}}};
  auto verified = [&broker, request = std::move(request),
                   body = std::move(body)](const coordinator::Verdicts& verdicts) mutable {
    commit_offsets(broker, request, std::move(body),
                   verdicts.empty() ? ErrorCode::NONE : runtime::response_error(verdicts.begin()->second));
  };
  broker.transaction_verifier().verify(std::move(claim), std::move(verified));
}

}  // namespace castellan::broker
