// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/broker_changes.h"

#include <algorithm>

#include "metadata/controller/partition_sweep.h"
#include "metadata/controller/replicas.h"
#include "metadata/controller/unclean_recovery.h"

namespace castellan::controller {

namespace {

using ChangeKind = SlicedChange::Kind;
using PartitionFilter = std::function<bool(const Context&, const image::Partition&)>;

wire::BrokerRegistrationChangeRecord registration_change(const image::BrokerRegistration& broker) {
  wire::BrokerRegistrationChangeRecord record;
  record.broker_id = broker.id.value;
  record.broker_epoch = broker.epoch.value;
  return record;
}

bool has_successor(const Context& context, const image::Partition& partition) {
  const auto is_acceptable = [&](NodeId id) {
    const image::BrokerRegistration* broker = context.image.cluster.broker(id);
    return id != partition.leader() && broker != nullptr && context.is_active(*broker) &&
           context.is_online(*broker, partition.directory_of(id));
  };
  return std::ranges::any_of(partition.isr(), is_acceptable) || std::ranges::any_of(partition.elr(), is_acceptable);
}

// Leaders move first, because clients wait for them. Partitions that are left without a leader come last: if the
// controller fails before the broker is fenced, Apache Kafka's controller would not give them back to it for minutes.
PartitionSweep sweep_of_broker(NodeId broker, PartitionFilter is_affected) {
  enum Priority { moves_leader, shrinks_isr, leaves_no_leader };
  return {[broker](const image::Topics& topics) -> const image::PartitionSet& { return topics.of_broker(broker); },
          [broker, is_affected = std::move(is_affected)](const Context& context,
                                                         const image::Partition& partition) -> std::optional<int> {
            if (!is_affected(context, partition)) return std::nullopt;
            if (partition.leader() == no_node) return leaves_no_leader;
            if (partition.leader() != broker) return shrinks_isr;
            return has_successor(context, partition) ? moves_leader : leaves_no_leader;
          }};
}

PartitionFilter has_in_isr(NodeId broker) {
  return [broker](const Context& /*context*/, const image::Partition& partition) {
    return image::contains(partition.isr(), broker);
  };
}

PartitionFilter has_in_isr_or_elr(NodeId broker) {
  return [broker](const Context& /*context*/, const image::Partition& partition) {
    return image::contains(partition.isr(), broker) || image::contains(partition.elr(), broker);
  };
}

// `change` lacks only its next_slice. `first` goes before the records of the partitions.
ControllerResult begin_sweep(const Context& context, SlicedChange change, MetadataRecords first, PartitionSweep sweep,
                             BrokerGoing going, Finish finish) {
  change.next_slice = [first = std::move(first), sweep = std::move(sweep), going = std::move(going),
                       finish = std::move(finish)](const Context& now, ControllerResult& result) mutable {
    const std::vector<PartitionKey> keys = sweep.next(now);
    result.records = std::exchange(first, {});
    result.records.reserve(result.records.size() + keys.size() + 1);
    append_leader_and_isr_changes(now, keys, going, result.records);
    // The image of the next slice says that the broker is unfenced, or that it is fenced again.
    going.added = no_node;
    if (sweep.is_done() && finish) finish(now, result);
    return sweep.is_done();
  };
  return begin_change(context, std::move(change));
}

ControllerResult begin_departure(const Context& context, NodeId broker, MetadataRecords first, Finish finish) {
  return begin_sweep(context, {.kind = ChangeKind::departure, .broker = broker}, std::move(first),
                     sweep_of_broker(broker, has_in_isr(broker)), {.removed = broker}, std::move(finish));
}

}  // namespace

bool may_lead_something(const Context& context, NodeId broker) {
  const image::PartitionSet& partitions = context.image.topics.of_broker(broker);
  return partitions.size() > context.settings.slice_size * visits_per_record ||
         std::ranges::any_of(partitions, [&](const PartitionKey& key) {
           return context.image.topics.partition(key)->leader() == broker;
         });
}

void append_fence_record(const image::BrokerRegistration& broker, MetadataRecords& records) {
  auto record = registration_change(broker);
  record.fenced = 1;
  add(records, std::move(record));
}

ControllerResult begin_fencing(const Context& context, const image::BrokerRegistration& broker) {
  MetadataRecords first;
  if (planted(Fault::fenced_in_first_slice)) append_fence_record(broker, first);
  return begin_departure(context, broker.id, std::move(first),
                         [id = broker.id](const Context& now, ControllerResult& result) {
                           append_fence_record(*now.image.cluster.broker(id), result.records);
                         });
}

ControllerResult begin_shutdown(const Context& context, const image::BrokerRegistration& broker) {
  if (broker.in_controlled_shutdown) return begin_fencing(context, broker);
  return begin_departure(context, broker.id, {}, [id = broker.id](const Context& now, ControllerResult& result) {
    auto record = registration_change(*now.image.cluster.broker(id));
    record.fenced = 1;
    record.in_controlled_shutdown = 1;
    add(result.records, std::move(record), 1);
  });
}

ControllerResult begin_controlled_shutdown(const Context& context, Heartbeats& heartbeats,
                                           const image::BrokerRegistration& broker) {
  MetadataRecords first;
  if (!broker.in_controlled_shutdown) {
    auto record = registration_change(broker);
    record.in_controlled_shutdown = 1;
    add(first, std::move(record), 1);
  }
  const auto finish = [&heartbeats, id = broker.id](const Context& now, ControllerResult& result) {
    const auto count = static_cast<int64_t>(result.records.size());
    const Offset last = count == 0 ? now.image.last_offset : now.next_offset + (count - 1);
    heartbeats.note_partitions_moved(*now.image.cluster.broker(id), last);
  };
  return begin_sweep(context, {.kind = ChangeKind::shutdown, .broker = broker.id}, std::move(first),
                     sweep_of_broker(broker.id, has_in_isr(broker.id)), {.removed = broker.id}, finish);
}

ControllerResult begin_elections(const Context& context, const image::BrokerRegistration& broker) {
  MetadataRecords first;
  if (broker.fenced) {
    auto record = registration_change(broker);
    record.fenced = -1;
    add(first, std::move(record));
  }
  PartitionSweep sweep([](const image::Topics& topics) -> const image::PartitionSet& { return topics.leaderless; },
                       [id = broker.id](const Context& /*context*/, const image::Partition& partition) {
                         return image::contains(partition.replicas(), id) ? std::optional(0) : std::nullopt;
                       });
  return begin_sweep(context, {}, std::move(first), std::move(sweep), {.added = broker.fenced ? broker.id : no_node},
                     nullptr);
}

ControllerResult begin_elections(const Context& context, const std::vector<PartitionKey>& partitions) {
  image::PartitionSet set;
  for (const PartitionKey& key : partitions) set.insert(key);
  PartitionSweep sweep([set = std::move(set)](const image::Topics& /*topics*/) -> const auto& { return set; },
                       [](const Context& /*context*/, const image::Partition& partition) {
                         return partition.leader() == no_node ? std::optional(0) : std::nullopt;
                       });
  return begin_sweep(context, {}, {}, std::move(sweep), {}, nullptr);
}

ControllerResult begin_restart(const Context& context, NodeId broker, const Restart& restart, Finish finish) {
  context.unclean_recovery->on_restart(broker);
  SlicedChange change{.kind = ChangeKind::departure, .broker = broker};
  const bool is_clean = restart.is_clean;
  if (!is_clean && (context.elr_enabled() || restart.can_report)) {
    BrokerGoing going{.unclean_shutdown = broker};
    if (restart.unsynced_topics && restart.can_report)
      going.unsynced_topics = std::make_shared<std::set<TopicId>>(std::from_range, *restart.unsynced_topics);
    return begin_sweep(context, std::move(change), {}, sweep_of_broker(broker, has_in_isr_or_elr(broker)),
                       std::move(going), std::move(finish));
  }
  // A partition without a leader has taken no records since the clean shutdown, so the broker may lead it as before.
  // The ELR says the same of the last member of an ISR, but it does not count while other fenced brokers are in the
  // ISR.
  const auto is_affected = [broker, is_clean](const Context& now, const image::Partition& partition) {
    const bool stays = is_clean && partition.leader() == no_node && (!now.elr_enabled() || partition.isr().size() > 1);
    return !stays && image::contains(partition.isr(), broker);
  };
  return begin_sweep(context, std::move(change), {}, sweep_of_broker(broker, is_affected), {.removed = broker},
                     std::move(finish));
}

ControllerResult begin_unregistration(const Context& context, NodeId broker, Finish finish) {
  return begin_sweep(context, {.kind = ChangeKind::departure, .broker = broker}, {},
                     sweep_of_broker(broker, has_in_isr_or_elr(broker)), {.removed = broker}, std::move(finish));
}

ControllerResult begin_directory_failure(const Context& context, const image::BrokerRegistration& broker,
                                         const std::vector<DirectoryId>& failed) {
  auto record = registration_change(broker);
  for (const DirectoryId id : broker.log_dirs) {
    if (!std::ranges::contains(failed, id)) record.log_dirs.push_back(id.value);
  }
  const auto is_affected = [id = broker.id, failed](const Context& /*context*/, const image::Partition& partition) {
    return image::contains(partition.isr(), id) && std::ranges::count(failed, partition.directory_of(id)) > 0;
  };
  return begin_sweep(
      context, {.kind = ChangeKind::directory_failure, .broker = broker.id, .directories = failed}, {},
      sweep_of_broker(broker.id, is_affected), {.removed = broker.id},
      [record](const Context& /*context*/, ControllerResult& result) { add(result.records, record, 2); });
}

}  // namespace castellan::controller
