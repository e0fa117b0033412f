// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/leadership/explored_controller.h"

#include "common/base/default_copies.h"
#include "metadata/controller/alter_partition.h"
#include "metadata/controller/broker_changes.h"
#include "metadata/controller/brokers.h"
#include "metadata/controller/controller.h"
#include "metadata/controller/features.h"
#include "metadata/controller/reassignments.h"
#include "metadata/image/apply.h"
#include "protocol/wire/messages/alter_partition_reassignments_request.h"
#include "protocol/wire/messages/alter_partition_request.h"
#include "protocol/wire/messages/alter_partition_response.h"
#include "protocol/wire/messages/assign_replicas_to_dirs_request.h"
#include "protocol/wire/messages/broker_heartbeat_request.h"
#include "protocol/wire/messages/broker_registration_request.h"
#include "protocol/wire/messages/broker_registration_response.h"
#include "protocol/wire/synced_run.h"

namespace castellan::leadership {

namespace {

constexpr Uuid topic_id{7, 7};
constexpr const char* topic_name = "t";
constexpr const char* elr_feature = "eligible.leader.replicas.version";
constexpr int16_t metadata_level = image::MetadataVersion::level_latest_production;

// It lends the parts of a context that no explored request changes.
controller::Controller& shared_parts() {
  static controller::Controller parts = [] {
    auto server = config::ServerConfig::parse({{"node.id", "100"},
                                               {"process.roles", "controller"},
                                               {"controller.listener.names", "CONTROLLER"},
                                               {"listeners", "CONTROLLER://localhost:9093"},
                                               {"controller.quorum.bootstrap.servers", "localhost:9093"}});
    return controller::Controller({.server = std::make_shared<const config::ServerConfig>(std::move(server).value())},
                                  0);
  }();
  return parts;
}

}  // namespace

ExploredController::ExploredController(bool has_elr, TwoCopies two_copies) : two_copies_(two_copies) {
  controller::ControllerResult levels;
  levels.records.push_back({.message = wire::FeatureLevelRecord{"metadata.version", metadata_level}});
  if (has_elr) levels.records.push_back({.message = wire::FeatureLevelRecord{elr_feature, 1}});
  if (const auto chosen = chosen_min_isr())
    controller::append_cluster_min_isr(context(), *chosen, true, levels.records);
  commit(std::move(levels));
}

const image::Partition& ExploredController::partition() const {
  return *image_.topics.partition({TopicId{topic_id}, 0});
}

int32_t ExploredController::elr_size() const {
  if (!image_.features.elr_enabled() || two_copies_ == TwoCopies::in_leaders_only) return 1;
  return min_isr_for(chosen_min_isr(), partition().replication_factor());
}

controller::Context ExploredController::context() {
  controller::Context context = shared_parts().context(image_, {}, image_.last_offset + 1);
  context.heartbeats = &heartbeats_;
  context.unclean_recovery = &recovery_;
  return context;
}

controller::Reply ExploredController::commit(controller::ControllerResult result) {
  CHECK(!result.rest && !result.is_postponed);
  recovery_.explain(result);
  for (const auto& record : result.records) {
    const auto applied = image::apply(image_, record, image_.last_offset + 1);
    CHECK(applied.has_value(), "{}", applied.error().message);
  }
  return std::move(result.reply);
}

void ExploredController::create_topic(const std::vector<DirectoryId>& directories) {
  wire::PartitionRecord created{.partition_id = 0,
                                .topic_id = topic_id,
                                .replicas = {1, 2, 3},
                                .isr = {1, 2, 3},
                                .leader = 1,
                                .leader_epoch = 0,
                                .partition_epoch = 0};
  for (const DirectoryId& directory : directories) created.directories.push_back(directory.value);
  commit({.records = {{.message = wire::TopicRecord{.name = topic_name, .topic_id = topic_id}},
                      {.version = 1, .message = std::move(created)}}});
}

bool ExploredController::register_broker(NodeId id, DirectoryId directory, PreviousRun run) {
  wire::BrokerRegistrationRequest request{.broker_id = id.value,
                                          .incarnation_id = Uuid{1, static_cast<uint64_t>(image_.last_offset.value)},
                                          .features = {{"metadata.version", 1, metadata_level}, {elr_feature, 0, 1}},
                                          .log_dirs = {directory.value}};
  if (two_copies_ != TwoCopies::in_leaders_only)
    request.features.push_back({std::string(image::default_copies_feature), 0, 1});
  request.unknown_tagged_fields = {wire::encode_log_reports({})};
  if (const auto* previous = image_.cluster.broker(id)) {
    heartbeats_.end_session(id, previous->epoch);
    wire::SyncedRun claim{.broker_epoch = previous->epoch.value};
    if (run == PreviousRun::unsynced) claim.unsynced_topics = {TopicId{topic_id}};
    if (run == PreviousRun::stopped) request.previous_broker_epoch = previous->epoch.value;
    else if (run != PreviousRun::unknown) request.unknown_tagged_fields.push_back(wire::encode_synced_run(claim));
  }
  const auto reply = commit(controller::register_broker(context(), heartbeats_, request, 4));
  const auto error = static_cast<ErrorCode>(reply.as<wire::BrokerRegistrationResponse>().error_code);
  CHECK(error == ErrorCode::NONE || error == ErrorCode::DUPLICATE_BROKER_REGISTRATION);
  return error == ErrorCode::NONE;
}

void ExploredController::heartbeat(NodeId id, std::optional<wire::LogReport> report) {
  std::vector<wire::LogReport> reports;
  if (report) {
    report->partition = {TopicId{topic_id}, 0};
    reports.push_back(std::move(*report));
  }
  wire::BrokerHeartbeatRequest request{.broker_id = id.value,
                                       .broker_epoch = broker(id).epoch.value,
                                       .current_metadata_offset = image_.last_offset.value};
  request.unknown_tagged_fields = {wire::encode_log_reports(reports), wire::encode_log_histories(reports)};
  commit(controller::broker_heartbeat(context(), heartbeats_, request));
}

void ExploredController::fence(NodeId id) {
  commit(controller::fence_gone_broker(context(), heartbeats_, id, broker(id).epoch));
}

void ExploredController::end_sessions(const std::vector<NodeId>& ids) {
  for (const NodeId id : ids) heartbeats_.expire_session(id, broker(id).epoch, {});
  while (auto result = controller::fence_one_stale_broker(context(), heartbeats_)) commit(std::move(*result));
}

void ExploredController::assign(NodeId id, DirectoryId directory) {
  wire::AssignReplicasToDirsRequest request{.broker_id = id.value, .broker_epoch = broker(id).epoch.value};
  request.directories.push_back({.id = directory.value, .topics = {{.topic_id = topic_id, .partitions = {{}}}}});
  commit(controller::assign_replicas_to_dirs(context(), request));
}

ErrorCode ExploredController::alter_partition(NodeId leader, const partition::AlterPartition& change) {
  wire::AlterPartitionRequest::PartitionData wanted{.leader_epoch = change.leader_epoch,
                                                    .partition_epoch = change.partition_epoch};
  for (const partition::ReplicaInfo& member : change.isr)
    wanted.new_isr_with_epochs.push_back({member.id.value, member.broker_epoch});
  const wire::AlterPartitionRequest request{.broker_id = leader.value,
                                            .broker_epoch = broker(leader).epoch.value,
                                            .topics = {{.topic_id = topic_id, .partitions = {wanted}}}};
  const auto reply = commit(controller::alter_partition(context(), request, 3));
  return static_cast<ErrorCode>(reply.as<wire::AlterPartitionResponse>().topics.at(0).partitions.at(0).error_code);
}

void ExploredController::reassign(std::optional<std::vector<int32_t>> replicas) {
  wire::AlterPartitionReassignmentsRequest request;
  request.topics.push_back({.name = topic_name, .partitions = {{.replicas = std::move(replicas)}}});
  commit(controller::alter_partition_reassignments(context(), request));
}

void ExploredController::pass_timeout() {
  for (auto due = recovery_.tick(image_); !due.empty(); due = recovery_.tick(image_))
    commit(controller::begin_elections(context(), due));
}

void ExploredController::fail_over() {
  heartbeats_.claim(image_.cluster, {});
  recovery_ = controller::UncleanRecovery(controller::UncleanRecovery::check_interval);
}

}  // namespace castellan::leadership
