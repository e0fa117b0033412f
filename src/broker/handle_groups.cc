// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What clients ask of the group coordinator: the whole request goes there (coordinator/groups.h).

#include "broker/broker.h"
#include "broker/handlers.h"
#include "coordinator/groups.h"
#include "group/describe.h"

namespace castellan::broker {

namespace {

void ask_groups(Broker& broker, RequestPtr request, group::ApiRequestBody body) {
  group::ApiRequest input;
  input.version = request->version();
  input.client_id = request->start().client_id;
  input.client_host = "/" + request->client_host();
  input.body = std::move(body);
  broker.groups().handle(std::move(input), [request = std::move(request)](const group::ApiResponseBody& answer) {
    std::visit(
        [&](const auto& response) {
          if constexpr (requires { response.info(); }) reply(*request, response);
        },
        answer);
  });
}

}  // namespace

void handle_join_group(Broker& broker, RequestPtr request, wire::JoinGroupRequest& body) {
  ask_groups(broker, std::move(request), std::move(body));
}
void handle_sync_group(Broker& broker, RequestPtr request, wire::SyncGroupRequest& body) {
  ask_groups(broker, std::move(request), std::move(body));
}
void handle_heartbeat(Broker& broker, RequestPtr request, wire::HeartbeatRequest& body) {
  ask_groups(broker, std::move(request), std::move(body));
}
void handle_leave_group(Broker& broker, RequestPtr request, wire::LeaveGroupRequest& body) {
  ask_groups(broker, std::move(request), std::move(body));
}
void handle_offset_commit(Broker& broker, RequestPtr request, wire::OffsetCommitRequest& body) {
  ask_groups(broker, std::move(request), std::move(body));
}
void handle_offset_fetch(Broker& broker, RequestPtr request, wire::OffsetFetchRequest& body) {
  ask_groups(broker, std::move(request), std::move(body));
}
void handle_offset_delete(Broker& broker, RequestPtr request, wire::OffsetDeleteRequest& body) {
  ask_groups(broker, std::move(request), std::move(body));
}
void handle_describe_groups(Broker& broker, RequestPtr request, wire::DescribeGroupsRequest& body) {
  ask_groups(broker, std::move(request), std::move(body));
}
void handle_delete_groups(Broker& broker, RequestPtr request, wire::DeleteGroupsRequest& body) {
  ask_groups(broker, std::move(request), std::move(body));
}
void handle_list_groups(Broker& broker, RequestPtr request, wire::ListGroupsRequest& body) {
  ask_groups(broker, std::move(request), std::move(body));
}

void handle_consumer_group_heartbeat(Broker& broker, RequestPtr request, wire::ConsumerGroupHeartbeatRequest& body) {
  ask_groups(broker, std::move(request), std::move(body));
}
void handle_share_group_heartbeat(Broker& broker, RequestPtr request, wire::ShareGroupHeartbeatRequest& body) {
  ask_groups(broker, std::move(request), std::move(body));
}
void handle_alter_share_group_offsets(Broker& broker, RequestPtr request, wire::AlterShareGroupOffsetsRequest& body) {
  ask_groups(broker, std::move(request), std::move(body));
}
void handle_delete_share_group_offsets(Broker& broker, RequestPtr request, wire::DeleteShareGroupOffsetsRequest& body) {
  ask_groups(broker, std::move(request), std::move(body));
}

void handle_consumer_group_describe(Broker& broker, RequestPtr request, wire::ConsumerGroupDescribeRequest& body) {
  reply(*request, group::describe(broker.groups().coordinator(), body));
}
void handle_share_group_describe(Broker& broker, RequestPtr request, wire::ShareGroupDescribeRequest& body) {
  reply(*request, group::describe(broker.groups().coordinator(), body));
}
void handle_streams_group_describe(Broker& broker, RequestPtr request, wire::StreamsGroupDescribeRequest& body) {
  reply(*request, group::describe(broker.groups().coordinator(), body));
}

}  // namespace castellan::broker
