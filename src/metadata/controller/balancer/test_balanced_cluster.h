// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// For the balancer's tests: a controller whose brokers send heartbeats and load reports, and whose plans run at once.

#pragma once

#include "common/config/alter.h"
#include "metadata/controller/test_cluster.h"

namespace castellan::controller {

struct BalancedCluster : TestCluster {
  static constexpr int64_t partition_bytes = 1000;

  // The brokers have the ids from 1 on. The interval is one second, and a broker is dead after a minute.
  explicit BalancedCluster(int32_t brokers, const std::string& mode);

  void set(config::ResourceType type, const std::string& name, const std::string& key,
           std::optional<std::string> value);
  // Sets castellan.balance.NAME for the cluster.
  void set(const std::string& name, std::string value);
  void create(const std::string& topic, int count, const Ids& replicas, const config::ConfigMap& configs = {});
  void stop(int32_t broker);
  void start(int32_t broker);
  void run_for(std::chrono::milliseconds time);

  const Balancer::Status& status() { return controller.balancer().status(); }
  size_t reassignments() const { return image.topics.reassigning.size(); }
  size_t replicas_on(int32_t broker) const { return image.topics.of_broker(NodeId(broker)).size(); }
  // "NAME KEY" for each setting that concerns a throttle, with its value.
  config::ConfigMap throttles() const;
  size_t logged(std::string_view words) const;

  std::set<int32_t> stopped;
  std::set<int32_t> cordoned;
  std::set<int32_t> of_apache_kafka;
  std::set<int32_t> without_reports;  // They are Castellan's, but ignore the request.
  std::set<int32_t> failing;          // They report their new replicas as failed.
  std::map<int32_t, int64_t> free_bytes;
  std::map<int32_t, wire::DirectoryLoad> disks;    // The other brokers report no directories.
  std::map<std::string, wire::ReplicaLoad> loads;  // of each partition of a topic
  std::set<std::string> waiting_topics;            // Their new replicas wait for the remote storage.
  bool replicas_catch_up = true;
  std::vector<std::string> notes;
  MetadataRecords written;  // by the timers, without NoOpRecords

 private:
  void send_heartbeat(int32_t broker);
  wire::LoadReport report_of(int32_t broker) const;
  void catch_up();
};

}  // namespace castellan::controller
