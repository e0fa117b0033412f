// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// How the partitions follow the image.

#include "replica/manager/replica_manager.h"

#include "common/config/alter.h"
#include "common/config/stored_value.h"
#include "common/config/throttled_replicas.h"
#include "common/logging/logger.h"
#include "metadata/image/image.h"
#include "replica/manager/context.h"
#include "replica/manager/recovery/archive_wait.h"
#include "replica/manager/recovery/loss_mark.h"
#include "replica/manager/topic_names.h"

namespace castellan::store {

namespace {

// So long at a time are partitions opened or deleted before clients' requests have their turn.
constexpr std::chrono::milliseconds max_turn_time{10};
// All other changes of the metadata wait meanwhile.
constexpr std::chrono::milliseconds max_purge_wait{300};

}  // namespace

ReplicaManager::ReplicaManager(Context& context, ReplicaListener& listener, size_t reactors)
    : context_(context),
      listener_(listener),
      logs_(context, [this](auto& directory, const Error& error) { fail_directory(directory, error); }),
      assignments_(context),
      flusher_(context, *this, listener),
      recovery_(context, *this),
      table_(context.loop, reactors > 1) {
  recovery_.on_opened = [this](Partition& partition, auto log) { return on_reopened(partition, std::move(log)); };
  recovery_.on_failed = [this](Partition& partition, const Error& error) { on_open_failed(partition, error); };
  recovery_.on_ended = [this] { resume_work(); };
}

void ReplicaManager::post(const Partition& partition, std::function<void(Partition&)> work) {
  context_.loop.post([this, id = partition.id(), work = std::move(work)] {
    if (auto* same = hosted(id); same && !same->offline()) work(*same);
  });
}

Partition* ReplicaManager::still_with(const LogId& log) {
  auto* partition = hosted(log.partition);
  return partition && !partition->offline() && partition->log_id().number == log.number ? partition : nullptr;
}

ReplicaManager::Found ReplicaManager::find(TopicId topic, int32_t index) {
  if (auto* partition = hosted({topic, index})) return {partition, ErrorCode::NONE};
  return {nullptr, why_not_hosted(context_.image(), topic, index)};
}

ReplicaManager::Found ReplicaManager::find(std::string_view topic, int32_t index) {
  const auto* known = context_.image().topics.by_name(topic);
  if (!known) return {nullptr, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION};
  return find(known->id, index);
}

void ReplicaManager::on_image(ImagePtr before, ImagePtr after, std::function<void()> done) {
  const NodeId self = context_.node_id;
  work_done_ = std::move(done);
  if (!before) {
    for (auto& directory : directories().all()) {
      if (!directory->online()) continue;
      for (auto& folder : directory->state->folders()) {
        work_.push_back([this, path = directory->path, folder] { logs_.look_at_folder(path, folder); });
      }
    }
    for (const image::PartitionKey& key : after->topics.of_broker(self)) {
      const auto* topic = after->topics.topic(key.topic);
      const auto* metadata = topic->partition(key.partition);
      if (!image::contains(metadata->replicas(), self)) continue;
      work_.push_back(
          [this, after, topic, index = key.partition, metadata] { update(*topic, index, *metadata, true); });
    }
    work_.push_back([this] { work_waits_for_ = [this] { return recovery_.running() == 0; }; });
    work_.push_back([this] {
      logs_.forget_departed([this](const TopicIdPartition& id) { return hosted(id); });
      all_opened_ = true;
      if (context_.write_behind) start_write_behind();
    });
    return work_on();
  }
  // What goes goes first: a topic that was made again has the same folders.
  std::vector<std::function<void()>> updates;
  std::vector<log::TopicPartition> created;
  diff_partitions(
      before->topics, after->topics,
      [&](const image::Topic& topic, const image::PartitionKey& key, const image::Partition*,
          const image::Partition* now) {
        if (now && image::contains(now->replicas(), self)) {
          if (!hosted({key.topic, key.partition})) created.push_back({topic.name, key.partition});
          updates.push_back([this, after, &topic, index = key.partition, now] { update(topic, index, *now, false); });
        } else {
          work_.push_back([this, id = TopicIdPartition{key.topic, key.partition}] { remove(id); });
        }
      });
  if (!created.empty()) work_.push_back([this, created = std::move(created)] { purge_before_creating(created); });
  std::ranges::move(updates, std::back_inserter(work_));
  if (!before->cluster.brokers.same_version(after->cluster.brokers)) work_.push_back([this] { on_brokers_changed(); });
  // Images can be skipped, and with them a downgrade. It shows in the registration, which has lost its directories.
  const auto *was = before->cluster.broker(self), *is = after->cluster.broker(self);
  const bool was_downgraded = was && is && !was->log_dirs.empty() && is->log_dirs.empty();
  if ((was_downgraded || !before->features.version_or_minimum().directory_assignment_supported()) &&
      after->features.version_or_minimum().directory_assignment_supported()) {
    work_.push_back([this] {
      for (const auto& [id, partition] : all()) {
        if (!partition->offline()) report(*partition, directories().by_path(partition->directory())->id);
        else if (partition->replica().reopening_cause().value_or(Replica::Cause::broken) == Replica::Cause::broken)
          step_back(*partition);
        update_resignation(*partition);
      }
    });
  }
  if (!before->configs.resources.same_version(after->configs.resources)) {
    work_.push_back([this, before = std::move(before), after] {
      diff(before->configs.resources, after->configs.resources,
           [&](const image::ConfigResource& resource, const image::ConfigSettings*, const image::ConfigSettings*) {
             if (resource.type != static_cast<int8_t>(config::ResourceType::TOPIC)) return;
             const auto* topic = after->topics.by_name(resource.name);
             if (!topic) return;
             for (const auto& [index, metadata] : topic->partitions) {
               if (auto* partition = hosted({topic->id, index})) apply_config(*partition);
             }
           });
      make_room_if_full();  // an operator may have shortened a retention, and no producer need be trying
    });
  }
  work_on();
}

void ReplicaManager::work_on() {
  const MonotonicTime until = context_.now().monotonic + max_turn_time;
  while (!work_.empty()) {
    work_paused_ = work_waits_for_ && !work_waits_for_();
    if (work_paused_) return logs_.sync_renamed();
    work_waits_for_ = nullptr;
    const auto piece = std::move(work_.front());
    work_.pop_front();
    piece();
    if (!work_.empty() && context_.now().monotonic >= until) {
      logs_.sync_renamed();
      context_.loop.post([this] {
        if (work_done_) work_on();
      });
      return;
    }
  }
  logs_.sync_renamed();
  logs_.strays().examine();
  std::exchange(work_done_, nullptr)();
}

void ReplicaManager::resume_work() {
  if (work_done_ && work_paused_) work_on();
}

// The checkpoints must not give a new partition the offsets of an earlier one with its name. Its first append would
// wait for that.
void ReplicaManager::purge_before_creating(const std::vector<log::TopicPartition>& names) {
  const auto left = std::make_shared<size_t>(0);
  *left = logs_.purge(names, [this, left](const Result<void>& /*stored*/) {
    --*left;
    resume_work();
  });
  if (*left == 0) return;
  const MonotonicTime until = context_.now().monotonic + max_purge_wait;
  work_waits_for_ = [this, left, until] { return *left == 0 || context_.now().monotonic >= until; };
  context_.deadlines.add(until, [this] { resume_work(); });
}

log::LogConfig ReplicaManager::log_config_of(const Partition& partition) const {
  return log_config(partition.config(), context_.server().values.integer("producer.id.expiration.ms"));
}

void ReplicaManager::on_settings_changed() {
  for (const auto& [id, partition] : all()) apply_config(*partition);
  make_room_if_full();
}

// Remote segments are found only by the records of __remote_log_metadata, and local segments are deleted on their
// strength. So they must survive a power failure, and a default of the broker must not expire them.
static void protect_catalog(config::TopicConfig& config, const config::ConfigMap& settings) {
  config.flush_messages = 1;
  if (!settings.contains("retention.ms")) config.retention_ms = -1;
  if (!settings.contains("retention.bytes")) config.retention_bytes = -1;
}

void ReplicaManager::apply_config(Partition& partition) {
  const auto& server = context_.server();
  const auto& settings = context_.image().configs.of_topic(partition.topic());
  if (std::tuple source{partition.id().topic, context_.image().last_offset, context_.settings};
      source != last_config_.source) {
    last_config_ = {std::move(source), config::topic_config(server, settings)};
    // Their readers do not use the remote tier, and Apache Kafka ignores the setting for them too.
    if (partition.is_internal() || partition.topic() == remote_log_metadata_topic) last_config_.config.remote = {};
    // The controller cannot check a broker's default. The cleaner would drop the markers of remote transactions.
    if (last_config_.config.remote.is_enabled) last_config_.config.compact = false;
    if (partition.topic() == remote_log_metadata_topic) protect_catalog(last_config_.config, settings);
    if (last_config_.config != partition.config()) {
      for (const std::string& warning : config::topic_setting_warnings(settings))
        logging::server.warn("topic {}: {}. Change or delete it with kafka-configs.sh", partition.topic(), warning);
    }
  }
  const auto traits = [&config = partition.config(), &partition] {
    return std::tuple(config.compact, partition.syncs_appends(), config.remote.is_enabled, config.remote.copies(),
                      config.remote.deletes_on_disable);
  };
  const auto traits_before = traits();
  if (partition.config().remote.is_enabled && !last_config_.config.remote.is_enabled)
    partition.set_tiering_disabled_at(context_.now().monotonic);
  partition.set_config(last_config_.config, server.values.integer("producer.id.expiration.ms"));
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
  if (auto reason = partition.offline() ? std::nullopt : why_not_served(partition)) {
    logging::server.error("{} is offline: {}", partition.name(), *reason);
    flusher_.flush(partition);
    take_offline(partition, std::move(*reason));
    return step_back(partition);
  }
  // min.insync.replicas may be another one.
  if (partition.leads())
    act(partition, partition.set_metadata(context_.now().monotonic, partition.metadata(), context_.image().cluster));
}

void ReplicaManager::update(const image::Topic& topic, int32_t index, const image::Partition& metadata, bool old) {
  const TopicIdPartition id{topic.id, index};
  Partition* slot = hosted(id);
  const bool fresh = !slot;
  if (fresh) {
    auto made = std::make_shared<Partition>(id, topic.name, context_.node_id,
                                            context_.server().milliseconds("replica.lag.time.max.ms"),
                                            context_.metrics.of_topic(topic.id));
    slot = &table_.add(std::move(made));
    due_.add(*slot);
    apply_config(*slot);
    open_or_create(*slot, metadata, old);
  }
  // The metadata may be older than the state that the leader and the controller have agreed on since.
  if (!fresh && metadata.partition_epoch() < slot->state().partition_epoch()) return;
  const bool rebuilt = !fresh && make_lost_folder(*slot, metadata);
  if (metadata.leader() != no_node && image::contains(metadata.isr(), context_.node_id) && !slot->offline() &&
      !slot->replica().is_incomplete() && !begin_archive_wait(context_, *slot, metadata)) {
    mark_in_sync(context_, *slot);
  }
  // The controller elects when it learns of a directory, but from its earlier state. So the report is sent twice.
  const auto assigned = metadata.directory_of(context_.node_id);
  // Images can be skipped, and with them the state in which the directory was lost.
  const bool may_have_been_lost =
      slot->metadata().directory_of(context_.node_id) == directory_lost ||
      (metadata.partition_epoch() > slot->metadata().partition_epoch() + 1 && !slot->replica().has_resigned() &&
       directories().by_id(assigned) == directories().by_path(slot->directory()));
  if (!fresh && !slot->offline() && metadata.leader() == no_node && assigned != directory_lost && may_have_been_lost)
    report(*slot, assigned);
  apply_metadata(*slot, metadata);
  if (rebuilt) resume_serving(*slot);
}

void ReplicaManager::apply_metadata(Partition& partition, const image::Partition& metadata) {
  const bool led = partition.leads();
  const int32_t epoch_before = partition.leader_epoch();
  const NodeId leader_before = partition.leader();
  std::erase_if(partition.repairs().repair_tried, [this](const auto& tried) {
    const auto* broker = context_.image().cluster.broker(tried.first);
    return !broker || broker->epoch.value != tried.second.broker_epoch;
  });
  auto effects = partition.set_metadata(context_.now().monotonic, metadata, context_.image().cluster);
  const bool leads = partition.leads();
  const bool new_epoch = epoch_before != partition.leader_epoch();
  if (new_epoch) {
    partition.repairs().follower_ends.clear();
    partition.repairs().shared_gaps.clear();
    // The new leader may have refused a gap only because it waited for a third replica.
    if (partition.may_have_gap() && !partition.log()->integrity().was_compacted())
      partition.repairs().repair_tried.erase(partition.leader());
  }
  start_leader_epoch(partition);
  act(partition, std::move(effects));
  if (partition.is_internal() && (led != leads || (leads && new_epoch))) listener_.on_leadership(partition, leads);
  if (new_epoch || leader_before != partition.leader()) listener_.on_new_leader(partition);
  update_resignation(partition);
  partition.waiting.look();
}

void ReplicaManager::start_leader_epoch(Partition& partition) {
  auto* log = partition.log();
  if (!log || !partition.leads()) return;
  if (const auto latest = log->leader_epochs().latest(); latest && latest->epoch >= partition.leader_epoch()) return;
  if (auto started = log->epoch_file().assign(partition.leader_epoch(), log->log_end_offset()); !started)
    on_storage_error(partition, started.error());
}

void ReplicaManager::on_brokers_changed() {
  for (const auto& [id, partition] : all()) {
    if (!partition->leads() || partition->metadata().replicas().size() < 2) continue;
    act(*partition, partition->set_metadata(context_.now().monotonic, partition->metadata(), context_.image().cluster));
  }
}

void ReplicaManager::remove(const TopicIdPartition& id) {
  if (const auto* offline = hosted(id); offline && offline->reopening() && offline->reopening()->running) {
    // A worker is in its folder, whose name a new topic may take.
    offline->reopening()->cancelled = true;
    work_waits_for_ = [reopening = offline->reopening()] { return !reopening->running; };
    return work_.push_front([this, id] { remove(id); });
  }
  const auto partition = table_.remove(id, !context_.image().topics.topic(id.topic));
  if (!partition) return;
  due_.remove(id);
  assignments_.forget(id);
  const bool led = partition->leads();
  partition->retire(context_.now().monotonic);
  listener_.on_removed(id);
  if (led && partition->is_internal()) listener_.on_leadership(*partition, false);
  partition->waiting.look();
  const int64_t bytes = partition->offline() ? 0 : static_cast<int64_t>(partition->log()->segments().bytes());
  const bool was_offline = partition->set_offline(Replica::Removed{}, "it is deleted") == nullptr;
  partition->set_reopening(nullptr);
  // A replica that has missed an election may have records that its successors lack. The metadata log tells.
  // An offline replica knows the latest epoch, but its log has not followed that leader.
  const image::Partition* now = context_.image().topics.partition({id.topic, id.index});
  const image::Partition& known = partition->metadata();
  const bool may_have_missed_election = now &&
                                        (was_offline || now->leader_epoch().value > known.leader_epoch().value + 1) &&
                                        !image::contains(known.adding(), context_.node_id);
  if (may_have_missed_election) logs_.set_folder_aside(*partition);
  else logs_.delete_folders(*partition, was_offline, bytes);
}

}  // namespace castellan::store
