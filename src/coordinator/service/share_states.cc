// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/service/share_states.h"

#include "common/metrics/table.h"
#include "replica/manager/context.h"
#include "replica/manager/replica_manager.h"
#include "replica/manager/topic_names.h"

namespace castellan::coordinator {

ShareStates::ShareStates(store::Context& context, store::ReplicaManager& partitions, metrics::Registry& registry)
    : Runtime(context, partitions,
              {.topic = store::share_state_topic,
               .partitions_key = "share.coordinator.state.topic.num.partitions",
               .compression_key = "share.coordinator.state.topic.compression.codec",
               .waits_for_commit = true}),
      registry_(registry),
      writes_(registry.counter(metric::kafka_server_share_coordinator_metrics_write_total)) {
  const auto& values = context.static_server().values;
  const auto milliseconds = [&](config::IntegerKey key) { return std::chrono::milliseconds(values.integer(key)); };
  configuration_.updates_per_snapshot =
      static_cast<int32_t>(values.integer("share.coordinator.snapshot.update.records.per.snapshot"));
  configuration_.write_timeout = milliseconds("share.coordinator.write.timeout.ms");
  configuration_.cold_snapshot_interval = milliseconds("share.coordinator.cold.partition.snapshot.interval.ms");
  configuration_.prune_interval = milliseconds("share.coordinator.state.topic.prune.interval.ms");
}

void ShareStates::configure() {
  const image::Topics before = std::exchange(configuration_.topics, context_.image().topics);
  if (shards_.active().empty()) return;
  std::set<TopicId> deleted;
  diff(before.by_id, configuration_.topics.by_id, [&](const TopicId& id, const image::Topic*, const image::Topic* now) {
    if (!now) deleted.insert(id);
  });
  if (deleted.empty()) return;
  for (const auto& [partition, shard] : shards_.active()) {
    shard->on_topics_deleted(context_.now(), deleted);
    collect(partition, *shard);
  }
  settle();
}

void ShareStates::handle(const share::Call& call, Reply reply) {
  const int32_t partition = partition_for(call.key.coordinator_key());
  Shard* shard = shards_.active(partition);
  if (!shard) {
    return reply(fail(shards_.refusal(partition), "Broker {} does not serve {}-{} at present.", context_.node_id,
                      store::share_state_topic, partition));
  }
  if (call.operation == share::Operation::write) writes_.add();
  waiting_.emplace(++last_token_, std::move(reply));
  shard->call(context_.now(), last_token_, call);
  collect(partition, *shard);
  settle();
}

void ShareStates::on_event(runtime::Event event) {
  shards_.step(
      context_.now(), event, [this](const runtime::BecameLeader&) { return std::make_unique<Shard>(configuration_); },
      [this](int32_t partition, Shard& shard) { collect(partition, shard); });
}

void ShareStates::collect(int32_t partition, Shard& shard) {
  for (auto& action : shard.take_actions()) actions_.emplace_back(partition, std::move(action));
}

bool ShareStates::perform_actions() {
  auto actions = std::exchange(actions_, {});
  for (auto& [partition, action] : actions) {
    if (auto* records = std::get_if<runtime::Append>(&action)) {
      append({std::move(*records), partition});
    } else if (const auto* response = std::get_if<Shard::Response>(&action)) {
      if (auto waiting = waiting_.extract(response->token)) waiting.mapped()(response->state);
    } else {
      prune(partition, std::get<Shard::Prune>(action).offset);
    }
  }
  return !actions.empty();
}

void ShareStates::prune(int32_t index, int64_t offset) {
  Partition* partition = partitions_.find(store::share_state_topic, index).partition;
  if (!partition || partition->check_leader(-1) != ErrorCode::NONE) return;
  if (offset <= partition->log()->log_start_offset()) return;
  if (const auto moved = partition->log()->advance_log_start(offset); !moved) {
    if (moved.error().code == ErrorCode::KAFKA_STORAGE_ERROR) partitions_.on_storage_error(*partition, moved.error());
    return;
  }
  partitions_.store_log_start(*partition, [](const Result<void>&) {});  // records that come back do no harm
  partition->waiting.look();
  registry_
      .gauge(metric::kafka_server_share_coordinator_metrics_last_pruned_offset,
             {{"topic", partition->topic()}, {"partition", std::to_string(index)}})
      .set(static_cast<double>(offset));
}

}  // namespace castellan::coordinator
