// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/lifecycle/image_plan.h"

#include "common/config/alter.h"

namespace castellan::store {

namespace {

bool has_replica_on(NodeId broker, const image::Partition* partition) {
  return partition != nullptr && image::contains(partition->replicas(), broker);
}

// Removals come first, because a topic that was created again has the same folders.
ImagePlan plan_partitions(NodeId self, const image::Topics& before, const image::Topics& after) {
  ImagePlan steps;
  std::vector<image_step::Update> updates;
  std::vector<log::TopicPartition> created;
  const auto add = [&](const image::Topic& topic, const image::PartitionKey& key, const image::Partition* was,
                       const image::Partition* now) {
    if (has_replica_on(self, now)) {
      if (!has_replica_on(self, was)) created.push_back({topic.name, key.partition});
      updates.push_back({&topic, key.partition, now});
    } else if (has_replica_on(self, was)) {
      steps.emplace_back(image_step::Remove{{key.topic, key.partition}});
    }
  };
  diff_partitions(before, after, add);
  if (!created.empty()) steps.emplace_back(image_step::PurgeCheckpoints{std::move(created)});
  steps.insert(steps.end(), updates.begin(), updates.end());
  return steps;
}

bool begins_to_record_directories(NodeId self, const image::Image& before, const image::Image& after) {
  // Images can be skipped, and with them a downgrade. It shows in the registration, which has lost its directories.
  const auto *was = before.cluster.broker(self), *is = after.cluster.broker(self);
  const bool was_downgraded = was && is && !was->log_dirs.empty() && is->log_dirs.empty();
  return (was_downgraded || !before.features.version_or_minimum().directory_assignment_supported()) &&
         after.features.version_or_minimum().directory_assignment_supported();
}

std::vector<const image::Topic*> reconfigured_topics(const image::Image& before, const image::Image& after) {
  std::vector<const image::Topic*> topics;
  diff(before.configs.resources, after.configs.resources,
       [&](const image::ConfigResource& resource, const image::ConfigSettings*, const image::ConfigSettings*) {
         if (resource.type != static_cast<int8_t>(config::ResourceType::TOPIC)) return;
         if (const auto* topic = after.topics.by_name(resource.name)) topics.push_back(topic);
       });
  return topics;
}

}  // namespace

ImagePlan plan_start(NodeId self, const image::Image& first, std::vector<image_step::InspectFolder> folders) {
  ImagePlan steps;
  for (auto& folder : folders) steps.emplace_back(std::move(folder));
  for (const image::PartitionKey& key : first.topics.of_broker(self)) {
    const auto* topic = first.topics.topic(key.topic);
    const auto* metadata = topic->partition(key.partition);
    if (has_replica_on(self, metadata)) steps.emplace_back(image_step::Update{topic, key.partition, metadata, true});
  }
  steps.emplace_back(image_step::AwaitRecoveries{});
  steps.emplace_back(image_step::FinishStart{});
  return steps;
}

ImagePlan plan_changes(NodeId self, const image::Image& before, const image::Image& after) {
  ImagePlan steps = plan_partitions(self, before.topics, after.topics);
  if (!before.cluster.brokers.same_version(after.cluster.brokers)) steps.emplace_back(image_step::ReviewFollowers{});
  if (begins_to_record_directories(self, before, after)) steps.emplace_back(image_step::ReportDirectories{});
  if (!before.configs.resources.same_version(after.configs.resources))
    steps.emplace_back(image_step::Reconfigure{reconfigured_topics(before, after)});
  return steps;
}

}  // namespace castellan::store
