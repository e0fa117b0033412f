// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/leadership/explored_broker.h"

#include "replica/fetcher/truncation.h"
#include "replica/manager/partitions/eligibility_of.h"

namespace castellan::leadership {

using partition::FolderState;
using partition::Replica;

namespace {

partition::PartitionMetadata metadata_of(const ExploredController& controller) {
  const image::Partition& known = controller.partition();
  partition::PartitionMetadata metadata{.leader = known.leader(),
                                        .leader_epoch = known.leader_epoch().value,
                                        .partition_epoch = known.partition_epoch(),
                                        .isr = {known.isr().begin(), known.isr().end()},
                                        .is_recovering = known.recovery() == image::LeaderRecoveryState::RECOVERING,
                                        .min_insync_replicas = controller.chosen_min_isr()};
  metadata.replicas.reserve(known.replicas().size());
  for (const NodeId id : known.replicas()) {
    const image::BrokerRegistration& broker = controller.broker(id);
    metadata.replicas.push_back({id, broker.epoch.value, broker.active() && known.directory_of(id) != directory_lost,
                                 image::contains(known.adding(), id), image::contains(known.elr(), id)});
  }
  return metadata;
}

}  // namespace

PreviousRun ExploredBroker::previous_run() const {
  if (disk.is_clean) return PreviousRun::stopped;
  if (!disk.has_journal) return PreviousRun::unknown;
  return syncs ? PreviousRun::synced : PreviousRun::unsynced;
}

void ExploredBroker::start(const Moment& moment) {
  ExploredController& controller = moment.controller;
  has_contacted_controller = true;
  if (!controller.register_broker(id, disk.directory, previous_run())) return;
  is_running = sends_heartbeats = true;
  disk.is_clean = false;
  disk.has_journal = true;
  disk.reported_end = log_end();
  last_report.reset();
  if (!image::contains(controller.partition().replicas(), id)) return;
  hosted = {{id, replica_lag_max}, {}};
  const bool is_relied_on = must_register_as_crashed(store::eligibility_of(id, controller.partition()), disk.folder);
  open(moment, false);
  if (is_relied_on) controller.register_broker(id, disk.directory, PreviousRun::unknown);
}

void ExploredBroker::stop(bool is_clean, bool keeps_high_watermark) {
  if (is_serving()) report_offset(hosted->state.high_watermark());
  if (is_serving() && keeps_high_watermark) disk.high_watermark = hosted->state.high_watermark();
  disk.is_clean = is_clean;
  hosted.reset();
  is_running = sends_heartbeats = false;
}

void ExploredBroker::open(const Moment& moment, bool is_new) {
  const auto decision =
      decide_open(store::eligibility_of(id, moment.controller.partition()), {.state = disk.folder, .is_new = is_new});
  disk.folder = decision.state;
  hosted->replica.step(Replica::FolderFound{disk.folder});
  if (decision.action == partition::OpenDecision::Action::wait) {
    hosted->replica.step(Replica::Refused{});
    return assign(moment, disk.folder == FolderState::lost ? directory_lost : disk.directory);
  }
  if (disk.folder == FolderState::records_lost) hosted->inherited_end = log_end();
  hosted->state.open(log_end(), std::exchange(disk.high_watermark, 0));
  hosted->replica.step(Replica::Opened{moment.now});
  if (moment.controller.partition().directory_of(id) != disk.directory) assign(moment, disk.directory);
}

void ExploredBroker::assign(const Moment& moment, DirectoryId directory) {
  hosted->replica.step(
      Replica::Reported{moment.now, moment.controller.partition().partition_epoch(), directory == directory_lost});
  moment.controller.assign(id, directory);
}

void ExploredBroker::follow_metadata(const Moment& moment) {
  const ExploredController& controller = moment.controller;
  if (!image::contains(controller.partition().replicas(), id)) {
    hosted.reset();
    disk = {.directory = disk.directory, .has_journal = true};
  } else if (!hosted) {
    hosted = {{id, replica_lag_max}, {}};
    open(moment, true);
  } else if (is_folder_due(store::eligibility_of(id, controller.partition()), disk.folder)) {
    open(moment, false);
  }
  if (is_serving()) {
    const bool has_maybe_committed_records = hosted->inherited_end > hosted->state.high_watermark();
    if (is_in_sync(store::eligibility_of(id, controller.partition()), controller.chosen_min_isr(),
                   has_maybe_committed_records)) {
      hosted->replica.step(partition::FolderEvent::in_sync);
      disk.folder = hosted->replica.folder();
      hosted->inherited_end = 0;
    }
    carry_out(moment, hosted->state.apply(moment.now, metadata_of(controller)));
    review(moment);
  }
  if (sends_heartbeats) heartbeat(moment);
}

void ExploredBroker::review(const Moment& moment) {
  const image::Partition& known = moment.controller.partition();
  const auto actions = hosted->replica.step(Replica::Review{{.now = moment.now,
                                                             .self = id,
                                                             .leader = known.leader(),
                                                             .partition_epoch = known.partition_epoch(),
                                                             .isr = known.isr(),
                                                             .replicas = known.replicas().size(),
                                                             .is_lost = known.directory_of(id) == directory_lost}});
  if (actions.resign) assign(moment, directory_lost);
  if (actions.rejoin) assign(moment, disk.directory);
}

void ExploredBroker::heartbeat(const Moment& moment) {
  ExploredController& controller = moment.controller;
  const bool is_first = !std::exchange(has_contacted_controller, true);
  if (!hosted || controller.partition().leader() != no_node) {
    if (is_first || controller.broker(id).fenced) controller.heartbeat(id, std::nullopt);
    return;
  }
  std::optional<partition::LogOutline> outline;
  if (is_serving()) {
    report_offset(log_end());
    outline = {.high_watermark = hosted->state.high_watermark(), .end = log_end()};
    for (const auto cache = epochs(); const log::EpochEntry& entry : cache.entries())
      outline->epochs.push_back({entry.epoch, entry.start_offset});
  }
  last_report = report_log(hosted->replica, outline);
  last_report->leader_epoch = controller.partition().leader_epoch().value;
  controller.heartbeat(id, last_report);
}

// The next image tells the leader of a success.
void ExploredBroker::carry_out(const Moment& moment, const partition::Effects& effects) {
  if (!effects.alter) return;
  const ErrorCode error = moment.controller.alter_partition(id, *effects.alter);
  if (error != ErrorCode::NONE) hosted->state.on_altered(moment.now, *effects.alter, {.error = error});
}

log::LeaderEpochCache ExploredBroker::epochs() const {
  log::LeaderEpochCache cache;
  for (int64_t offset = 0; offset < log_end(); ++offset) cache.assign(disk.records[offset], offset);
  if (hosted->state.is_leader()) cache.assign(hosted->state.leader_epoch(), log_end());
  return cache;
}

void ExploredBroker::append(const Moment& moment) {
  disk.records.push_back(hosted->state.leader_epoch());
  carry_out(moment, hosted->state.on_log_end(moment.now, log_end()));
}

void ExploredBroker::remove_lagging_followers(const Moment& moment) {
  carry_out(moment, hosted->state.on_time(moment.now));
}

void ExploredBroker::fetch(const Moment& moment, ExploredBroker& leader) {
  if (!disk.records.empty()) {
    const log::EpochEndOffset common = leader.epochs().end_offset_for(disk.records.back(), leader.log_end());
    if (common.epoch < disk.records.back() || common.end_offset < log_end()) {
      disk.records.resize(fetcher::truncation_offset(epochs(), log_end(), common));
      disk.reported_end = std::min(disk.reported_end, log_end());
      hosted->inherited_end = std::min(hosted->inherited_end, log_end());
      hosted->state.on_log_end(moment.now, log_end());
      return;
    }
  }
  report_offset(log_end());
  const partition::FollowerFetch request{
      .replica = id, .fetch_offset = log_end(), .broker_epoch = moment.controller.broker(id).epoch.value};
  leader.carry_out(moment, leader.hosted->state.on_follower_fetch(moment.now, request));
  if (log_end() < leader.log_end() && !hosted->replica.cannot_write())
    disk.records.push_back(leader.disk.records[log_end()]);
  hosted->state.on_log_end(moment.now, log_end());
  hosted->state.on_leader_high_watermark(leader.hosted->state.high_watermark());
}

}  // namespace castellan::leadership
