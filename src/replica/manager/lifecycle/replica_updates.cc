// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/lifecycle/replica_updates.h"

#include "common/base/check.h"
#include "common/base/planted_fault.h"
#include "common/config/stored_value.h"
#include "common/config/throttled_replicas.h"
#include "common/logging/logger.h"
#include "replica/manager/context.h"
#include "replica/manager/directories/folder_changes.h"
#include "replica/manager/lifecycle/log_opener.h"
#include "replica/manager/lifecycle/log_reopener.h"
#include "replica/manager/lifecycle/resignations.h"
#include "replica/manager/partitions/eligibility_of.h"
#include "replica/manager/recovery/archive_wait.h"
#include "replica/manager/topic_names.h"

namespace castellan::store {

namespace {

// Remote segments are found only by the records of __remote_log_metadata, and local segments are deleted on their
// strength. So they must survive a power failure, and a default of the broker must not expire them.
void protect_catalog(config::TopicConfig& config, const config::ConfigMap& settings) {
  config.flush_messages = 1;
  if (!settings.contains("retention.ms")) config.retention_ms = -1;
  if (!settings.contains("retention.bytes")) config.retention_bytes = -1;
}

// Returns whether the replica, which was reassigned away, may have records that its successors lack.
bool may_have_only_copy(NodeId self, const Partition& partition, const image::Partition& now) {
  if (!partition.offline() && partition.log()->maybe_committed_end() > 0) return true;
  const image::Partition& known = partition.metadata();
  // An offline replica knows the latest epoch, but its log has not followed that leader.
  const bool may_have_missed_election = partition.offline() ||
                                        now.leader_epoch().value > known.leader_epoch().value + 1 ||
                                        now.recovery() == image::LeaderRecoveryState::RECOVERING;
  return may_have_missed_election && !image::contains(known.adding(), self);
}

}  // namespace

void ReplicaUpdates::apply_config(Partition& partition) {
  const auto& server = context_.server();
  const auto& settings = context_.image().configs.of_topic(partition.topic());
  if (std::tuple source{partition.id().topic, context_.image().last_offset, context_.settings};
      source != last_config_.source) {
    last_config_ = {std::move(source), config::topic_config(server, settings)};
    // Their readers do not use the remote tier, and Apache Kafka ignores the setting for them too.
    if (partition.is_internal() || partition.topic() == remote_log_metadata_topic) last_config_.config.remote = {};
    if (partition.is_internal()) last_config_.config.sync_enable = server.values.boolean("castellan.log.sync.enable");
    // The controller cannot check a broker's default. The cleaner would drop the markers of remote transactions.
    if (last_config_.config.remote.is_enabled) last_config_.config.compact = false;
    if (partition.topic() == remote_log_metadata_topic) protect_catalog(last_config_.config, settings);
    if (last_config_.config != partition.config()) {
      for (const std::string& warning : config::topic_setting_warnings(settings))
        logging::server.warn("topic {}: {}. Change or delete it with kafka-configs.sh", partition.topic(), warning);
    }
  }
  const auto traits = [&config = partition.config(), &partition] {
    return std::tuple(config.compact, partition.flushes_appends(), config.remote.is_enabled, config.remote.copies(),
                      config.remote.deletes_on_disable);
  };
  const auto traits_before = traits();
  partition.set_config(last_config_.config, server.values.integer("producer.id.expiration.ms"));
  partitions_.synced_topics().review(partition);
  if (traits() != traits_before) {
    partition.waiting.look();  // compaction may be due
    listener_.on_reconfigured(partition);
  }
  const auto throttled = [&](config::TopicKey<> key) {
    const auto found = settings.find(key);
    return found != settings.end() && config::names_replica(found->second, partition.index(), context_.node_id);
  };
  partition.set_throttled(throttled("leader.replication.throttled.replicas"),
                          throttled("follower.replication.throttled.replicas"));
  if (auto reason = partition.offline() ? std::nullopt : partitions_.opener().why_not_served(partition)) {
    logging::server.error("{} is offline: {}", partition.name(), *reason);
    partitions_.flusher().flush(partition);
    partitions_.take_offline(partition, std::move(*reason));
    return partitions_.resignations().report_offline(partition);
  }
  // min.insync.replicas may be another one.
  if (partition.leads())
    partitions_.act(partition,
                    partition.set_metadata(context_.now().monotonic, partition.metadata(), context_.image().cluster));
}

void ReplicaUpdates::update(const image::Topic& topic, int32_t index, const image::Partition& metadata, bool old) {
  const TopicIdPartition id{topic.id, index};
  Partition* slot = partitions_.hosted(id);
  const bool fresh = !slot;
  if (fresh) {
    auto made = std::make_shared<Partition>(id, topic.name, context_.node_id,
                                            context_.server().milliseconds("replica.lag.time.max.ms"),
                                            context_.metrics.of_topic(topic.id));
    slot = &table_.add(std::move(made));
    due_.add(*slot);
    apply_config(*slot);
    partitions_.opener().open_or_create(*slot, metadata, old);
  }
  // The metadata may be older than the state that the leader and the controller have agreed on since.
  if (!fresh && metadata.partition_epoch() < slot->state().partition_epoch()) return;
  const bool rebuilt = (!fresh || !slot->offline()) && partitions_.opener().review_folder(*slot, metadata);
  if (!slot->offline() && !slot->replica().is_incomplete() && !begin_archive_wait(context_, *slot, metadata) &&
      is_in_sync(eligibility_of(context_.node_id, metadata), slot->config().min_insync_replicas,
                 slot->log()->maybe_committed_end() > 0))
    change_folder_state(context_, *slot, FolderEvent::in_sync);
  // The controller elects when it learns of a directory, but from its earlier state. So the report is sent twice.
  const auto assigned = metadata.directory_of(context_.node_id);
  // Images can be skipped, and with them the state in which the directory was lost.
  const bool may_have_been_lost =
      slot->metadata().directory_of(context_.node_id) == directory_lost ||
      (metadata.partition_epoch() > slot->metadata().partition_epoch() + 1 && !slot->replica().has_resigned() &&
       logs_.directories().by_id(assigned) == logs_.directories().by_path(slot->directory()));
  if (!fresh && !slot->offline() && metadata.leader() == no_node && assigned != directory_lost && may_have_been_lost)
    partitions_.resignations().report(*slot, assigned);
  apply_metadata(*slot, metadata);
  if (rebuilt) partitions_.reopener().resume_serving(*slot);
  partitions_.check_invariants(*slot);
}

void ReplicaUpdates::apply_metadata(Partition& partition, const image::Partition& metadata) {
  const bool led = partition.leads();
  const int32_t epoch_before = partition.leader_epoch();
  const NodeId leader_before = partition.leader();
  std::erase_if(partition.repairs().repair_tried, [this](const auto& tried) {
    const auto* broker = context_.image().cluster.broker(tried.first);
    return !broker || broker->epoch.value != tried.second.broker_epoch;
  });
  // A start may have found records in the page cache only, and a follower that was catching up has not synced its own.
  if (!partition.offline()) partitions_.flusher().require_durable(partition);
  auto effects = partition.set_metadata(context_.now().monotonic, metadata, context_.image().cluster);
  const bool leads = partition.leads();
  const bool new_epoch = epoch_before != partition.leader_epoch();
  if (new_epoch) {
    partition.repairs().on_new_leader_epoch();
    // The new leader may have refused a gap only because it waited for a third replica.
    if (partition.may_have_gap() && !partition.log()->integrity().was_compacted())
      partition.repairs().repair_tried.erase(partition.leader());
  }
  // The new leader does not know an epoch without records. It would cost a round trip, a truncation and a sync.
  if (led && !leads && partition.leader() != no_node && !partition.offline() &&
      !planted(Fault::replica_epochs_survive_cut))
    partition.log()->epoch_file().withdraw_unused(partition.log()->log_end_offset());
  partitions_.start_leader_epoch(partition);
  partitions_.act(partition, std::move(effects));
  if (partition.is_internal() && (led != leads || (leads && new_epoch))) listener_.on_leadership(partition, leads);
  if (new_epoch || leader_before != partition.leader()) listener_.on_new_leader(partition);
  partitions_.resignations().update(partition);
  partition.waiting.look();
}

void ReplicaUpdates::on_brokers_changed() {
  for (const auto& [id, partition] : partitions_.all()) {
    if (!partition->leads() || partition->metadata().replicas().size() < 2) continue;
    partitions_.act(*partition,
                    partition->set_metadata(context_.now().monotonic, partition->metadata(), context_.image().cluster));
  }
}

void ReplicaUpdates::remove(const TopicIdPartition& id) {
  const auto partition = table_.remove(id, !context_.image().topics.topic(id.topic));
  if (!partition) return;
  CHECK(!partition->reopening() || !partition->reopening()->running, "a worker is opening {}", partition->name());
  due_.remove(id);
  partitions_.resignations().forget(id);
  const bool led = partition->leads();
  partition->retire(context_.now().monotonic);
  listener_.on_removed(id);
  if (led && partition->is_internal()) listener_.on_leadership(*partition, false);
  partition->waiting.look();
  const int64_t bytes = partition->offline() ? 0 : static_cast<int64_t>(partition->log()->segments().bytes());
  const image::Partition* now = context_.image().topics.partition({id.topic, id.index});
  const bool must_stay = now != nullptr && may_have_only_copy(context_.node_id, *partition, *now);
  const bool was_offline = partition->set_offline(Replica::Removed{}, "it is deleted") == nullptr;
  partition->set_reopening(nullptr);
  if (must_stay)
    logs_.set_folders_aside(*partition, "was reassigned, and may have records that the other replicas lack");
  else logs_.delete_folders(*partition, was_offline, bytes);
}

}  // namespace castellan::store
