// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/balancer/test_balanced_cluster.h"

#include "protocol/wire/log_reports.h"
#include "protocol/wire/messages/incremental_alter_configs_request.h"
#include "protocol/wire/messages/incremental_alter_configs_response.h"
#include "protocol/wire/remote_reports.h"

namespace castellan::controller {

BalancedCluster::BalancedCluster(int32_t brokers, const std::string& mode)
    : TestCluster({{"metadata.version", 33}}, {{"auto.leader.rebalance.enable", "false"},
                                               {"castellan.balance.mode", mode},
                                               {"castellan.balance.interval.ms", "1000"},
                                               {"castellan.balance.broker.failure.ms", "60000"}}) {
  for (int32_t id = 1; id <= brokers; ++id) add_broker(id);
}

void BalancedCluster::set(config::ResourceType type, const std::string& name, const std::string& key,
                          std::optional<std::string> value) {
  wire::IncrementalAlterConfigsRequest request;
  request.resources.push_back({.resource_type = static_cast<int8_t>(type), .resource_name = name});
  request.resources[0].configs.push_back(
      {.name = key, .config_operation = static_cast<int8_t>(value ? 0 : 1), .value = std::move(value)});
  ASSERT_EQ(call<wire::IncrementalAlterConfigsResponse>(request).responses.at(0).error_code, 0);
}

void BalancedCluster::set(const std::string& name, std::string value) {
  set(config::ResourceType::BROKER, "", "castellan.balance." + name, std::move(value));
}

void BalancedCluster::create(const std::string& topic, int count, const Ids& replicas,
                             const config::ConfigMap& configs) {
  ASSERT_EQ(create_assigned(topic, std::vector(static_cast<size_t>(count), replicas), configs).error_code, 0);
}

void BalancedCluster::stop(int32_t broker) {
  fence(broker);
  stopped.insert(broker);
}

void BalancedCluster::start(int32_t broker) {
  unfence(broker);
  stopped.erase(broker);
}

wire::LoadReport BalancedCluster::report_of(int32_t broker) const {
  wire::LoadReport report{.begins_listing = true, .ends_listing = true};
  if (free_bytes.contains(broker)) report.free_bytes = free_bytes.at(broker);
  for (const image::PartitionKey& key : image.topics.of_broker(NodeId(broker))) {
    const DirectoryId directory = image.topics.partition(key)->directory_of(NodeId(broker));
    if (!image.cluster.broker(NodeId(broker))->has_online_directory(directory)) continue;
    const auto given = loads.find(image.topics.topic(key.topic)->name);
    wire::ReplicaLoad load = given == loads.end() ? wire::ReplicaLoad{{}, partition_bytes, 0} : given->second;
    load.partition = {key.topic, key.partition};
    report.used_bytes += load.bytes;
    load.has_failed =
        failing.contains(broker) && image::contains(image.topics.partition(key)->adding(), NodeId(broker));
    report.replicas.push_back(load);
  }
  return report;
}

void BalancedCluster::send_heartbeat(int32_t broker) {
  wire::BrokerHeartbeatRequest request = heartbeat_of(broker);
  request.cordoned_log_dirs = cordoned.contains(broker) ? registration_of(broker).log_dirs : std::vector<Uuid>();
  if (!of_apache_kafka.contains(broker)) {
    request.unknown_tagged_fields.push_back(wire::encode_log_reports({}));
    if (!without_reports.contains(broker))
      request.unknown_tagged_fields.push_back(wire::encode_load_report(report_of(broker)));
  }
  if (disks.contains(broker)) {
    wire::DirectoryLoad disk = disks.at(broker);
    for (const image::PartitionKey& key : image.topics.of_broker(NodeId(broker))) {
      if (image::contains(image.topics.partition(key)->adding(), NodeId(broker)))
        disk.copies[{key.topic, key.partition}] = 0;
      else disk.replica_bytes += partition_bytes;
    }
    request.unknown_tagged_fields.push_back(wire::encode_directory_loads(std::vector{disk}));
  }
  std::set<TopicIdPartition> waiting;
  for (const image::PartitionKey& key : image.topics.reassigning) {
    if (waiting_topics.contains(image.topics.topic(key.topic)->name)) waiting.insert({key.topic, key.partition});
  }
  wire::add_waiting_copies(request.unknown_tagged_fields, waiting);
  heartbeat(std::move(request));
}

void BalancedCluster::catch_up() {
  const Image before = image;
  for (const auto& [id, topic] : before.topics.by_id) {
    if (waiting_topics.contains(topic.name)) continue;
    for (const auto& [index, partition] : topic.partitions) {
      Ids isr = ids(partition.replicas());
      std::erase_if(isr, [this](int32_t broker) { return stopped.contains(broker) || failing.contains(broker); });
      if (partition.leader() != no_node && isr.size() > partition.isr().size()) alter_isr(topic.name, isr, index);
    }
  }
}

void BalancedCluster::run_for(std::chrono::milliseconds time) {
  constexpr std::chrono::milliseconds step{250};
  for (; time.count() > 0; time -= step) {
    advance(step);
    const image::Cluster cluster = image.cluster;
    for (const auto& [id, broker] : cluster.brokers) {
      if (!stopped.contains(id.value)) send_heartbeat(id.value);
    }
    if (replicas_catch_up) catch_up();
    while (auto result = controller.tick(context())) {
      std::ranges::copy(result->notes, std::back_inserter(notes));
      std::ranges::copy_if(result->records, std::back_inserter(written),
                           [](const MetadataRecord& record) { return image::record_name(record) != "NoOpRecord"; });
      take(std::move(*result));
    }
    if (const auto planning = controller.balancer().take_planning()) {
      planning->run();
      controller.balancer().on_planned(planning);
    }
  }
}

config::ConfigMap BalancedCluster::throttles() const {
  config::ConfigMap found;
  for (const auto& [resource, settings] : image.configs.resources) {
    for (const auto& [key, value] : *settings.map) {
      if (key.contains(".throttled.") || key.contains(".throttle.owner")) found[resource.name + " " + key] = value;
    }
  }
  return found;
}

size_t BalancedCluster::logged(std::string_view words) const {
  return std::ranges::count_if(notes, [&](const std::string& note) { return note.contains(words); });
}

}  // namespace castellan::controller
