// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/api_table.h"

#include "broker/broker.h"
#include "broker/handlers/handlers.h"
#include "broker/sliced_request.h"
#include "broker/state_limit.h"
#include "protocol/wire/messages/add_offsets_to_txn_request.h"
#include "protocol/wire/messages/add_partitions_to_txn_request.h"
#include "protocol/wire/messages/alter_configs_request.h"
#include "protocol/wire/messages/alter_replica_log_dirs_request.h"
#include "protocol/wire/messages/alter_share_group_offsets_request.h"
#include "protocol/wire/messages/api_versions_request.h"
#include "protocol/wire/messages/consumer_group_describe_request.h"
#include "protocol/wire/messages/consumer_group_describe_response.h"
#include "protocol/wire/messages/consumer_group_heartbeat_request.h"
#include "protocol/wire/messages/create_delegation_token_request.h"
#include "protocol/wire/messages/create_partitions_request.h"
#include "protocol/wire/messages/create_topics_request.h"
#include "protocol/wire/messages/delete_groups_request.h"
#include "protocol/wire/messages/delete_records_request.h"
#include "protocol/wire/messages/delete_share_group_offsets_request.h"
#include "protocol/wire/messages/delete_share_group_state_request.h"
#include "protocol/wire/messages/describe_acls_request.h"
#include "protocol/wire/messages/describe_client_quotas_request.h"
#include "protocol/wire/messages/describe_cluster_request.h"
#include "protocol/wire/messages/describe_configs_request.h"
#include "protocol/wire/messages/describe_configs_response.h"
#include "protocol/wire/messages/describe_delegation_token_request.h"
#include "protocol/wire/messages/describe_groups_request.h"
#include "protocol/wire/messages/describe_groups_response.h"
#include "protocol/wire/messages/describe_log_dirs_request.h"
#include "protocol/wire/messages/describe_producers_request.h"
#include "protocol/wire/messages/describe_producers_response.h"
#include "protocol/wire/messages/describe_share_group_offsets_request.h"
#include "protocol/wire/messages/describe_topic_partitions_request.h"
#include "protocol/wire/messages/describe_transactions_request.h"
#include "protocol/wire/messages/describe_transactions_response.h"
#include "protocol/wire/messages/describe_user_scram_credentials_request.h"
#include "protocol/wire/messages/end_txn_request.h"
#include "protocol/wire/messages/expire_delegation_token_request.h"
#include "protocol/wire/messages/fetch_request.h"
#include "protocol/wire/messages/find_coordinator_request.h"
#include "protocol/wire/messages/find_coordinator_response.h"
#include "protocol/wire/messages/get_telemetry_subscriptions_request.h"
#include "protocol/wire/messages/heartbeat_request.h"
#include "protocol/wire/messages/incremental_alter_configs_request.h"
#include "protocol/wire/messages/init_producer_id_request.h"
#include "protocol/wire/messages/initialize_share_group_state_request.h"
#include "protocol/wire/messages/join_group_request.h"
#include "protocol/wire/messages/leave_group_request.h"
#include "protocol/wire/messages/list_config_resources_request.h"
#include "protocol/wire/messages/list_groups_request.h"
#include "protocol/wire/messages/list_offsets_request.h"
#include "protocol/wire/messages/list_transactions_request.h"
#include "protocol/wire/messages/metadata_request.h"
#include "protocol/wire/messages/offset_commit_request.h"
#include "protocol/wire/messages/offset_delete_request.h"
#include "protocol/wire/messages/offset_fetch_request.h"
#include "protocol/wire/messages/offset_fetch_response.h"
#include "protocol/wire/messages/offset_for_leader_epoch_request.h"
#include "protocol/wire/messages/produce_request.h"
#include "protocol/wire/messages/push_telemetry_request.h"
#include "protocol/wire/messages/read_share_group_state_request.h"
#include "protocol/wire/messages/read_share_group_state_summary_request.h"
#include "protocol/wire/messages/renew_delegation_token_request.h"
#include "protocol/wire/messages/sasl_authenticate_request.h"
#include "protocol/wire/messages/sasl_handshake_request.h"
#include "protocol/wire/messages/share_acknowledge_request.h"
#include "protocol/wire/messages/share_fetch_request.h"
#include "protocol/wire/messages/share_group_describe_request.h"
#include "protocol/wire/messages/share_group_describe_response.h"
#include "protocol/wire/messages/share_group_heartbeat_request.h"
#include "protocol/wire/messages/streams_group_describe_request.h"
#include "protocol/wire/messages/streams_group_describe_response.h"
#include "protocol/wire/messages/streams_group_heartbeat_request.h"
#include "protocol/wire/messages/streams_group_topology_description_update_request.h"
#include "protocol/wire/messages/sync_group_request.h"
#include "protocol/wire/messages/txn_offset_commit_request.h"
#include "protocol/wire/messages/write_share_group_state_request.h"
#include "protocol/wire/messages/write_txn_markers_request.h"
#include "protocol/wire/tables.h"

namespace castellan::broker {

namespace {

using wire::ApiKey;
using Of = Needs::Of;

// False when the request is refused, and answered.
bool admit(Broker& broker, Request& request, const Needs& needs, const std::string* group, const std::string* transactional_id) {
  Resource resource = Resource::cluster();
  if (needs.of != Of::cluster) {
    const std::string* name = needs.of == Of::group ? group : transactional_id;
    if (!name) {
      reply_error(request, {ErrorCode::INVALID_REQUEST, "The request names no group or transactional id."});
      return false;
    }
    resource = needs.of == Of::group ? Resource::group(*name) : Resource::transactional_id(*name);
  }
  const auto allowed = broker.rights(request).require(needs.operation, resource);
  if (!allowed) reply_error(request, allowed.error());
  return allowed.has_value();
}

const std::string* given_name(const std::string& name) { return &name; }
const std::string* given_name(const std::optional<std::string>& name) { return name ? &*name : nullptr; }

// A body that cannot be read closes the connection.
bool read_body(Request& request, const wire::MessageInfo& info, void* body) {
  if (!request.start().version_supported) return true;
  wire::Reader reader(request.body());
  const auto read = wire::decode_message(info, body, request.version(), reader);
  if (!read) request.close(fmt::format("{} version {}: {}", request.start().api->name, request.version(), read.error().message));
  return read.has_value();
}

template <class Body, void (*handler)(Processor&, RequestPtr, Body&)>
void serve_on_any_reactor(Broker& broker, RequestPtr request) {
  Body body;
  Processor& processor = broker.processor(request->reactor);
  if (read_body(*request, Body::info(), &body)) handler(processor, std::move(request), body);
}

template <class Body, void (*handler)(Broker&, RequestPtr, Body&)>
void serve(Broker& broker, RequestPtr request) {
  Body body;
  if (!read_body(*request, Body::info(), &body)) return;
  static const Needs needs = find_api(Body::info().key)->needs;
  if (needs.of >= Of::cluster && broker.authorizer()) {
    const std::string *group = nullptr, *transactional_id = nullptr;
    if constexpr (requires { body.group_id; }) group = given_name(body.group_id);
    if constexpr (requires { body.transactional_id; }) transactional_id = given_name(body.transactional_id);
    if (!admit(broker, *request, needs, group, transactional_id)) return;
  }
  handler(broker, std::move(request), body);
}

template <class Body>
void refuse_each_of(Request& request, const Error& error) {
  Body body;
  if (read_body(request, Body::info(), &body)) refuse_over_limit(request, &body, error);
}

void refuse_each(Request& request, const Error& error) {
  if (request.start().api->key == ApiKey::CREATE_TOPICS) refuse_each_of<wire::CreateTopicsRequest>(request, error);
  else refuse_each_of<wire::CreatePartitionsRequest>(request, error);
}

// clang-format off
constexpr Api table[] = {
    {ApiKey::PRODUCE, {3, 13}, 0, Of::handler, serve_on_any_reactor<wire::ProduceRequest, handle_produce>},
    {ApiKey::FETCH, {4, 18}, 4, Of::handler, serve_on_any_reactor<wire::FetchRequest, handle_fetch>},
    {ApiKey::LIST_OFFSETS, {1, 11}, 1, Of::handler, serve<wire::ListOffsetsRequest, handle_list_offsets>},
    {ApiKey::METADATA, {0, 13}, 0, Of::handler, serve_on_any_reactor<wire::MetadataRequest, handle_metadata>},
    {ApiKey::OFFSET_COMMIT, {2, 10}, 2, Of::handler, serve<wire::OffsetCommitRequest, handle_offset_commit>},
    {ApiKey::OFFSET_FETCH, {1, 10}, 1, Of::handler, serve<wire::OffsetFetchRequest, in_slices<&wire::OffsetFetchRequest::groups, &wire::OffsetFetchResponse::groups, handle_offset_fetch>>},
    {ApiKey::FIND_COORDINATOR, {0, 6}, 0, Of::handler, serve<wire::FindCoordinatorRequest, in_slices<&wire::FindCoordinatorRequest::coordinator_keys, &wire::FindCoordinatorResponse::coordinators, handle_find_coordinator>>},
    {ApiKey::JOIN_GROUP, {0, 9}, 0, {Of::group, AclOperation::READ}, serve<wire::JoinGroupRequest, handle_join_group>},
    {ApiKey::HEARTBEAT, {0, 4}, 0, {Of::group, AclOperation::READ}, serve<wire::HeartbeatRequest, handle_heartbeat>},
    {ApiKey::LEAVE_GROUP, {0, 5}, 0, {Of::group, AclOperation::READ}, serve<wire::LeaveGroupRequest, handle_leave_group>},
    {ApiKey::SYNC_GROUP, {0, 5}, 0, {Of::group, AclOperation::READ}, serve<wire::SyncGroupRequest, handle_sync_group>},
    {ApiKey::DESCRIBE_GROUPS, {0, 6}, 0, Of::handler, serve<wire::DescribeGroupsRequest, in_slices<&wire::DescribeGroupsRequest::groups, &wire::DescribeGroupsResponse::groups, handle_describe_groups>>},
    {ApiKey::LIST_GROUPS, {0, 5}, 0, Of::handler, serve<wire::ListGroupsRequest, handle_list_groups>},
    {ApiKey::SASL_HANDSHAKE, {0, 1}, 0, Of::nothing, serve<wire::SaslHandshakeRequest, handle_sasl_handshake>},
    {ApiKey::API_VERSIONS, {0, 5}, 0, Of::nothing, serve<wire::ApiVersionsRequest, handle_api_versions>},
    {ApiKey::CREATE_TOPICS, {2, 7}, 2, Of::controller, forward_to_controller},
    {ApiKey::DELETE_TOPICS, {1, 6}, 1, Of::controller, forward_to_controller},
    {ApiKey::DELETE_RECORDS, {0, 2}, 0, Of::handler, serve<wire::DeleteRecordsRequest, handle_delete_records>},
    {ApiKey::INIT_PRODUCER_ID, {0, 5}, 0, Of::handler, serve<wire::InitProducerIdRequest, handle_init_producer_id>},
    {ApiKey::OFFSET_FOR_LEADER_EPOCH, {2, 4}, 2, Of::handler, serve<wire::OffsetForLeaderEpochRequest, handle_offset_for_leader_epoch>},
    {ApiKey::ADD_PARTITIONS_TO_TXN, {0, 5}, 0, Of::handler, serve<wire::AddPartitionsToTxnRequest, handle_add_partitions_to_txn>},
    {ApiKey::ADD_OFFSETS_TO_TXN, {0, 4}, 0, {Of::transactional_id, AclOperation::WRITE}, serve<wire::AddOffsetsToTxnRequest, handle_add_offsets_to_txn>},
    {ApiKey::END_TXN, {0, 5}, 0, {Of::transactional_id, AclOperation::WRITE}, serve<wire::EndTxnRequest, handle_end_txn>},
    {ApiKey::WRITE_TXN_MARKERS, {1, 2}, 1, Of::handler, serve<wire::WriteTxnMarkersRequest, handle_write_txn_markers>},
    {ApiKey::TXN_OFFSET_COMMIT, {0, 6}, 0, Of::handler, serve<wire::TxnOffsetCommitRequest, handle_txn_offset_commit>},
    {ApiKey::DESCRIBE_ACLS, {1, 3}, 1, {Of::cluster, AclOperation::DESCRIBE}, serve<wire::DescribeAclsRequest, handle_describe_acls>},
    {ApiKey::CREATE_ACLS, {1, 3}, 1, Of::controller, forward_to_controller},
    {ApiKey::DELETE_ACLS, {1, 3}, 1, Of::controller, forward_to_controller},
    {ApiKey::DESCRIBE_CONFIGS, {1, 4}, 1, Of::handler, serve<wire::DescribeConfigsRequest, in_slices<&wire::DescribeConfigsRequest::resources, &wire::DescribeConfigsResponse::results, read_only<handle_describe_configs>>>},
    {ApiKey::ALTER_CONFIGS, {0, 2}, 0, Of::handler, serve<wire::AlterConfigsRequest, handle_alter_configs>},
    {ApiKey::ALTER_REPLICA_LOG_DIRS, {1, 2}, 1, Of::handler, serve<wire::AlterReplicaLogDirsRequest, handle_alter_replica_log_dirs>},
    {ApiKey::DESCRIBE_LOG_DIRS, {1, 5}, 1, {Of::cluster, AclOperation::DESCRIBE}, serve<wire::DescribeLogDirsRequest, handle_describe_log_dirs>},
    {ApiKey::SASL_AUTHENTICATE, {0, 2}, 0, Of::nothing, serve<wire::SaslAuthenticateRequest, handle_sasl_authenticate>},
    {ApiKey::CREATE_PARTITIONS, {0, 3}, 0, Of::controller, forward_to_controller},
    {ApiKey::CREATE_DELEGATION_TOKEN, {1, 3}, 1, Of::controller, serve<wire::CreateDelegationTokenRequest, handle_create_delegation_token>},
    {ApiKey::RENEW_DELEGATION_TOKEN, {1, 2}, 1, Of::controller, serve<wire::RenewDelegationTokenRequest, handle_renew_delegation_token>},
    {ApiKey::EXPIRE_DELEGATION_TOKEN, {1, 2}, 1, Of::controller, serve<wire::ExpireDelegationTokenRequest, handle_expire_delegation_token>},
    {ApiKey::DESCRIBE_DELEGATION_TOKEN, {1, 3}, 1, Of::handler, serve<wire::DescribeDelegationTokenRequest, handle_describe_delegation_token>},
    {ApiKey::DELETE_GROUPS, {0, 3}, 0, Of::handler, serve<wire::DeleteGroupsRequest, handle_delete_groups>},
    {ApiKey::ELECT_LEADERS, {0, 2}, 0, Of::controller, forward_to_controller},
    {ApiKey::INCREMENTAL_ALTER_CONFIGS, {0, 1}, 0, Of::handler, serve<wire::IncrementalAlterConfigsRequest, handle_incremental_alter_configs>},
    {ApiKey::ALTER_PARTITION_REASSIGNMENTS, {0, 1}, 0, Of::controller, forward_to_controller},
    {ApiKey::LIST_PARTITION_REASSIGNMENTS, {0, 0}, 0, Of::controller, forward_to_controller},
    {ApiKey::OFFSET_DELETE, {0, 0}, 0, {Of::group, AclOperation::DELETE}, serve<wire::OffsetDeleteRequest, handle_offset_delete>},
    {ApiKey::DESCRIBE_CLIENT_QUOTAS, {0, 1}, 0, Of::handler, serve<wire::DescribeClientQuotasRequest, handle_describe_client_quotas>},
    {ApiKey::ALTER_CLIENT_QUOTAS, {0, 1}, 0, Of::controller, forward_to_controller},
    {ApiKey::DESCRIBE_USER_SCRAM_CREDENTIALS, {0, 0}, 0, Of::handler, serve<wire::DescribeUserScramCredentialsRequest, handle_describe_user_scram_credentials>},
    {ApiKey::ALTER_USER_SCRAM_CREDENTIALS, {0, 0}, 0, Of::controller, forward_to_controller},
    {ApiKey::DESCRIBE_QUORUM, {0, 2}, 0, Of::controller, forward_to_controller},
    {ApiKey::UPDATE_FEATURES, {0, 2}, 0, Of::controller, forward_to_controller},
    {ApiKey::DESCRIBE_CLUSTER, {0, 2}, 0, Of::handler, serve_on_any_reactor<wire::DescribeClusterRequest, handle_describe_cluster>},
    {ApiKey::DESCRIBE_PRODUCERS, {0, 0}, 0, Of::handler, serve<wire::DescribeProducersRequest, in_slices<&wire::DescribeProducersRequest::topics, &wire::DescribeProducersResponse::topics, read_only<handle_describe_producers>>>},
    {ApiKey::UNREGISTER_BROKER, {0, 0}, 0, Of::controller, forward_to_controller},
    {ApiKey::DESCRIBE_TRANSACTIONS, {0, 0}, 0, Of::handler, serve<wire::DescribeTransactionsRequest, in_slices<&wire::DescribeTransactionsRequest::transactional_ids, &wire::DescribeTransactionsResponse::transaction_states, read_only<handle_describe_transactions>>>},
    {ApiKey::LIST_TRANSACTIONS, {0, 2}, 0, Of::handler, serve<wire::ListTransactionsRequest, handle_list_transactions>},
    {ApiKey::CONSUMER_GROUP_HEARTBEAT, {0, 1}, 0, {Of::group, AclOperation::READ}, serve<wire::ConsumerGroupHeartbeatRequest, handle_consumer_group_heartbeat>},
    {ApiKey::CONSUMER_GROUP_DESCRIBE, {0, 1}, 0, Of::handler, serve<wire::ConsumerGroupDescribeRequest, in_slices<&wire::ConsumerGroupDescribeRequest::group_ids, &wire::ConsumerGroupDescribeResponse::groups, read_only<handle_consumer_group_describe>>>},
    {ApiKey::GET_TELEMETRY_SUBSCRIPTIONS, {0, 0}, 0, Of::nothing, serve<wire::GetTelemetrySubscriptionsRequest, handle_get_telemetry_subscriptions>},
    {ApiKey::PUSH_TELEMETRY, {0, 0}, 0, Of::nothing, serve<wire::PushTelemetryRequest, handle_push_telemetry>},
    {ApiKey::LIST_CONFIG_RESOURCES, {0, 1}, 0, {Of::cluster, AclOperation::DESCRIBE_CONFIGS}, serve<wire::ListConfigResourcesRequest, handle_list_config_resources>},
    {ApiKey::DESCRIBE_TOPIC_PARTITIONS, {0, 0}, 0, Of::handler, serve_on_any_reactor<wire::DescribeTopicPartitionsRequest, handle_describe_topic_partitions>},
    {ApiKey::SHARE_GROUP_HEARTBEAT, {1, 1}, 1, {Of::group, AclOperation::READ}, serve<wire::ShareGroupHeartbeatRequest, handle_share_group_heartbeat>},
    {ApiKey::SHARE_GROUP_DESCRIBE, {1, 1}, 1, Of::handler, serve<wire::ShareGroupDescribeRequest, in_slices<&wire::ShareGroupDescribeRequest::group_ids, &wire::ShareGroupDescribeResponse::groups, read_only<handle_share_group_describe>>>},
    {ApiKey::SHARE_FETCH, {1, 2}, 1, {Of::group, AclOperation::READ}, serve<wire::ShareFetchRequest, handle_share_fetch>},
    {ApiKey::SHARE_ACKNOWLEDGE, {1, 2}, 1, {Of::group, AclOperation::READ}, serve<wire::ShareAcknowledgeRequest, handle_share_acknowledge>},
    {ApiKey::ADD_RAFT_VOTER, {0, 1}, 0, Of::controller, forward_to_controller},
    {ApiKey::REMOVE_RAFT_VOTER, {0, 0}, 0, Of::controller, forward_to_controller},
    {ApiKey::INITIALIZE_SHARE_GROUP_STATE, {0, 0}, 0, Of::handler, serve<wire::InitializeShareGroupStateRequest, handle_initialize_share_group_state>},
    {ApiKey::READ_SHARE_GROUP_STATE, {0, 0}, 0, Of::handler, serve<wire::ReadShareGroupStateRequest, handle_read_share_group_state>},
    {ApiKey::WRITE_SHARE_GROUP_STATE, {0, 1}, 0, Of::handler, serve<wire::WriteShareGroupStateRequest, handle_write_share_group_state>},
    {ApiKey::DELETE_SHARE_GROUP_STATE, {0, 0}, 0, Of::handler, serve<wire::DeleteShareGroupStateRequest, handle_delete_share_group_state>},
    {ApiKey::READ_SHARE_GROUP_STATE_SUMMARY, {0, 1}, 0, Of::handler, serve<wire::ReadShareGroupStateSummaryRequest, handle_read_share_group_state_summary>},
    {ApiKey::STREAMS_GROUP_HEARTBEAT, {0, 1}, 0, {Of::group, AclOperation::READ}, serve<wire::StreamsGroupHeartbeatRequest, handle_streams_group_heartbeat>},
    {ApiKey::STREAMS_GROUP_DESCRIBE, {0, 1}, 0, Of::handler, serve<wire::StreamsGroupDescribeRequest, in_slices<&wire::StreamsGroupDescribeRequest::group_ids, &wire::StreamsGroupDescribeResponse::groups, read_only<handle_streams_group_describe>>>},
    {ApiKey::DESCRIBE_SHARE_GROUP_OFFSETS, {0, 1}, 0, Of::handler, serve<wire::DescribeShareGroupOffsetsRequest, handle_describe_share_group_offsets>},
    {ApiKey::ALTER_SHARE_GROUP_OFFSETS, {0, 0}, 0, {Of::group, AclOperation::READ}, serve<wire::AlterShareGroupOffsetsRequest, handle_alter_share_group_offsets>},
    {ApiKey::DELETE_SHARE_GROUP_OFFSETS, {0, 0}, 0, {Of::group, AclOperation::DELETE}, serve<wire::DeleteShareGroupOffsetsRequest, handle_delete_share_group_offsets>},
    {ApiKey::STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE, {0, 0}, 0, {Of::group, AclOperation::READ}, serve<wire::StreamsGroupTopologyDescriptionUpdateRequest, handle_streams_group_topology_description_update>},
    {ApiKey::UNREGISTER_CONTROLLER, {0, 0}, 0, Of::controller, forward_to_controller},
};
// clang-format on

}  // namespace

std::span<const Api> apis() { return table; }

const Api* find_api(int16_t key) {
  const auto found = std::ranges::lower_bound(table, key, {}, [](const Api& api) { return static_cast<int16_t>(api.key); });
  return found != std::end(table) && static_cast<int16_t>(found->key) == key ? found : nullptr;
}

wire::VersionRange served_versions(const Api& api, const config::ServerConfig& server) {
  // Its last version brings two-phase commit (KIP-939), which may still change.
  if (api.key != ApiKey::INIT_PRODUCER_ID || !server.values.boolean("unstable.api.versions.enable")) return api.served;
  return wire::find_api(api.key)->valid;
}

void forward_to_controller(Broker& broker, RequestPtr request) {
  if (const StateLimit* limit = broker.reached_state_limit();
      limit && adds_partitions(request->start(), request->body(), broker.image(), broker.rights(*request)))
    return refuse_each(*request, limit->refuse(*request, "topics and partitions"));
  io::ControllerRequest call;
  call.api_key = static_cast<int16_t>(request->start().api->key);
  call.api_version = request->version();
  const auto body = request->body();
  call.body.assign(body.begin(), body.end());
  call.principal = request->principal();
  call.by_token = request->by_token();
  call.after_metadata = true;
  call.client_host = request->client_host();
  call.client_id = request->start().client_id;
  // Without a controller the channel answers REQUEST_TIMED_OUT after the request's timeout or this node's request.timeout.ms, in the API's own form.
  broker.context().controller.call(std::move(call), [request](const Result<Bytes>& answer) {
    if (!answer) return request->close(fmt::format("{} could not be passed to the controller: {}", request->start().api->name, answer.error().message));
    reply_encoded(*request, *answer);
  });
}

}  // namespace castellan::broker
