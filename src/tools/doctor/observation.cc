// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/doctor/observation.h"

#include <algorithm>
#include <set>

#include "client/admin/configs.h"
#include "client/admin/topics.h"
#include "common/base/address_text.h"
#include "common/base/parse_number.h"
#include "common/config/addresses.h"
#include "metadata/balance/planner.h"
#include "protocol/wire/directory_reports.h"
#include "protocol/wire/messages/describe_cluster_request.h"
#include "protocol/wire/messages/describe_cluster_response.h"
#include "protocol/wire/messages/describe_log_dirs_request.h"
#include "protocol/wire/messages/describe_log_dirs_response.h"
#include "protocol/wire/messages/metadata_request.h"
#include "protocol/wire/messages/metadata_response.h"
#include "protocol/wire/remote_reports.h"
#include "tools/hidden_topics.h"

namespace castellan::cli::doctor {
namespace {

using client::admin::Route;
using BrokerState = diagnosis::Broker::State;

bool has_id(const client::admin::Ids& ids, NodeId id) { return std::ranges::contains(ids, id.value); }

// A hidden value is empty.
config::ConfigMap values_in(const client::admin::Settings& described) {
  config::ConfigMap values;
  for (const auto& setting : described) values[setting.name] = setting.value.value_or("");
  return values;
}

template <class Number>
Number number_in(const config::ConfigMap& values, std::string_view key, Number if_absent, Number if_hidden) {
  const auto found = values.find(key);
  return found == values.end() ? if_absent : parse_number<Number>(found->second).value_or(if_hidden);
}

// The name of the broker's listener that clients are sent to at this port. Empty if its settings do not show it.
std::string listener_name_at(const config::ConfigMap& values, const io::Endpoint& address) {
  for (const char* key : {"advertised.listeners", "listeners"}) {
    const auto list = values.find(key);
    for (const std::string& entry : config::split_list(list == values.end() ? "" : list->second)) {
      const auto listener = config::parse_listener_text(entry);
      if (listener && listener->port == address.port && (listener->host.empty() || listener->host == address.host))
        return listener->name;
    }
  }
  return "";
}

class Observer {
 public:
  explicit Observer(client::admin::Admin& admin) : admin_(admin) {}

  Result<Observation> run(const std::map<int32_t, std::string>& unreachable) {
    const HiddenTopics hidden(admin_);
    const wire::MetadataRequest request{.topics = std::nullopt};
    TRY(const auto metadata, admin_.ask<wire::MetadataResponse>("listTopics", Route::broker(), request));
    for (const auto& broker : metadata.brokers) cluster_.brokers[NodeId{broker.node_id}].state = BrokerState::running;
    for (const auto& topic : metadata.topics) {
      for (const auto& partition : topic.partitions) add_partition(topic.name.value_or(""), partition);
    }
    std::ranges::sort(cluster_.partitions, {}, &diagnosis::Partition::name);
    report_hidden_topics(hidden, metadata);
    read_fenced_brokers();
    for (const auto& broker : metadata.brokers) {
      const NodeId id{broker.node_id};
      if (const auto error = unreachable.find(id.value); error != unreachable.end()) set_unreachable(id, error->second);
      else if (read_directories(id)) read_broker_settings(id, {broker.host, static_cast<uint16_t>(broker.port)});
    }
    if (cluster_.listener.empty()) {
      const io::Endpoint& first = admin_.options().bootstrap.front();
      cluster_.listener = "like that at " + address_text(first.host, first.port);
    }
    read_troubled_topics();
    return Observation{std::move(cluster_), std::move(gaps_), std::move(blocked_uploads_), std::move(slow_syncs_)};
  }

 private:
  template <class Described>
  void add_partition(const std::string& topic, const Described& described) {
    diagnosis::Partition partition{.name = {topic, described.partition_index}, .leader = NodeId{described.leader_id}};
    const bool hides_leader = described.error_code == static_cast<int16_t>(ErrorCode::LISTENER_NOT_FOUND);
    const bool has_leader = hides_leader || partition.leader != no_node;
    for (const int32_t number : described.replica_nodes) {
      const NodeId id{number};
      const bool is_in_sync = has_id(described.isr_nodes, id);
      // A fenced broker is in no ISR that has a leader. So Metadata omits this one for its listeners.
      if (has_leader && is_in_sync && cluster_.broker(id).state == BrokerState::unlisted)
        cluster_.brokers[id].state = BrokerState::lacks_listener;
      const BrokerState state = cluster_.broker(id).state;
      if (partition.leader == no_node && hides_leader && is_in_sync && state == BrokerState::lacks_listener)
        partition.leader = id;
      // Metadata also calls the replicas of the brokers that it omits offline.
      const bool is_offline = state == BrokerState::running && has_id(described.offline_replicas, id);
      partition.replicas.push_back({.broker = id, .is_in_sync = is_in_sync, .is_offline = is_offline});
    }
    cluster_.partitions.push_back(std::move(partition));
  }

  diagnosis::Replica* find_replica(const TopicPartition& name, NodeId broker) {
    const auto partition = std::ranges::lower_bound(cluster_.partitions, name, {}, &diagnosis::Partition::name);
    if (partition == cluster_.partitions.end() || partition->name != name) return nullptr;
    const auto replica = std::ranges::find(partition->replicas, broker, &diagnosis::Replica::broker);
    return replica == partition->replicas.end() ? nullptr : &*replica;
  }

  void add_gap(std::string what, Error error) {
    if (!admin_.trouble().empty()) error.message = admin_.trouble();
    gaps_.emplace_back(std::move(what), std::move(error));
  }

  void report_hidden_topics(const HiddenTopics& hidden, const wire::MetadataResponse& metadata) {
    std::set<std::string> visible;
    for (const auto& topic : metadata.topics) visible.insert(topic.name.value_or(""));
    const auto names = hidden.beside([&](const std::string& name) { return visible.contains(name); });
    if (names.empty()) return;
    gaps_.emplace_back(fmt::format("{} topic(s) ({})", names.size(), balance::first_names(names)),
                       Error{ErrorCode::TOPIC_AUTHORIZATION_FAILED, "this principal may not describe them"});
  }

  void set_unreachable(NodeId id, const std::string& error) {
    cluster_.brokers[id] = {.state = BrokerState::unreachable, .contact_error = error};
  }

  // Apache Kafka lists them since 4.0. Before that they stay unlisted.
  void read_fenced_brokers() {
    const wire::DescribeClusterRequest request{.include_fenced_brokers = true};
    const auto described = admin_.ask<wire::DescribeClusterResponse>("describeCluster", Route::broker(), request);
    if (!described) return;
    for (const auto& broker : described->brokers) {
      if (broker.is_fenced) cluster_.brokers[NodeId{broker.broker_id}].state = BrokerState::fenced;
    }
  }

  // False if the broker does not respond.
  bool read_directories(NodeId id) {
    const wire::DescribeLogDirsRequest request{.topics = std::nullopt};
    const auto response =
        admin_.ask<wire::DescribeLogDirsResponse>("describeLogDirs", Route::node_once(id.value), request);
    const auto outcome = response ? client::outcome(response->error_code) : unexpected(response.error());
    if (!outcome) {
      add_gap(fmt::format("The log directories of broker {}", id), outcome.error());
      const bool responds = response || outcome.error().code == ErrorCode::UNSUPPORTED_VERSION;
      if (!responds) set_unreachable(id, outcome.error().message);
      return responds;
    }
    diagnosis::Broker& broker = cluster_.brokers[id];
    size_t online = 0;
    size_t cordoned = 0;
    for (const auto& directory : response->results) {
      const bool is_online = directory.error_code == 0;
      online += is_online ? 1 : 0;
      cordoned += is_online && directory.is_cordoned ? 1 : 0;
      for (const auto& topic : directory.topics) {
        for (const auto& listed : topic.partitions) {
          diagnosis::Replica* replica = find_replica({topic.name, listed.partition_index}, id);
          if (replica == nullptr || listed.is_future_key) continue;
          replica->directory = broker.directories.size();
          replica->bytes = listed.partition_size;
          replica->restart_obstacle = wire::find_obstacle(listed.unknown_tagged_fields, wire::restart_obstacle_tag);
          if (auto reason = wire::find_obstacle(listed.unknown_tagged_fields, wire::upload_obstacle_tag);
              !reason.empty())
            blocked_uploads_[{id, reason}].push_back(TopicPartition{topic.name, listed.partition_index}.text());
        }
      }
      if (auto mean = wire::find_obstacle(directory.unknown_tagged_fields, wire::slow_syncs_tag); !mean.empty())
        slow_syncs_[{id, directory.log_dir}] = std::move(mean);
      broker.directories.push_back({directory.log_dir, is_online, directory.total_bytes, directory.usable_bytes});
    }
    broker.is_cordoned = online > 0 && cordoned == online;
    if (!broker.directories.empty()) mark_missing_replicas(id);
    return true;
  }

  void mark_missing_replicas(NodeId id) {
    for (diagnosis::Partition& partition : cluster_.partitions) {
      for (diagnosis::Replica& replica : partition.replicas) {
        if (replica.broker == id && !replica.directory) replica.missing_for = Duration();
      }
    }
  }

  void read_broker_settings(NodeId id, const io::Endpoint& address) {
    const auto described = describe_configs(admin_, config::ResourceType::BROKER, {std::to_string(id.value)}).front();
    if (!described) return add_gap(fmt::format("Broker {}", id), described.error());
    const config::ConfigMap values = values_in(*described);
    const auto rate = [&](std::string_view key) {
      return number_in(values, key, diagnosis::no_throttle, diagnosis::hidden_rate);
    };
    cluster_.brokers[id].leader_rate = rate("leader.replication.throttled.rate");
    cluster_.brokers[id].follower_rate = rate("follower.replication.throttled.rate");
    cluster_.default_replication_factor =
        std::max(cluster_.default_replication_factor, number_in<size_t>(values, "default.replication.factor", 1, 1));
    if (cluster_.listener.empty()) cluster_.listener = listener_name_at(values, address);
  }

  // Only a partition with a replica outside the ISR needs more than Metadata shows.
  void read_troubled_topics() {
    std::set<std::string> troubled;
    std::set<std::string> leaderless;
    for (const diagnosis::Partition& partition : cluster_.partitions) {
      if (partition.leader == no_node) leaderless.insert(partition.name.topic);
      else if (!std::ranges::all_of(partition.replicas, &diagnosis::Replica::is_in_sync))
        troubled.insert(partition.name.topic);
    }
    if (!leaderless.empty()) read_eligible_replicas({leaderless.begin(), leaderless.end()});
    if (troubled.empty()) return;
    read_topic_settings({troubled.begin(), troubled.end()});
    read_reassignments();
  }

  void read_eligible_replicas(const client::admin::Names& names) {
    constexpr int32_t partitions_per_response = 2000;
    const auto topics = describe_topics(admin_, names, partitions_per_response);
    if (!topics) return add_gap("The eligible leader replicas", topics.error());
    for (diagnosis::Partition& partition : cluster_.partitions) {
      const client::admin::PartitionState* state = topics->find(partition.name);
      if (state == nullptr || !state->eligible) continue;
      for (diagnosis::Replica& replica : partition.replicas)
        replica.is_eligible = has_id(*state->eligible, replica.broker);
    }
  }

  void read_topic_settings(const client::admin::Names& names) {
    const auto described = describe_configs(admin_, config::ResourceType::TOPIC, names);
    std::map<std::string, config::ConfigMap> settings;
    for (size_t i = 0; i < names.size(); ++i) {
      if (described[i]) settings[names[i]] = values_in(*described[i]);
      else add_gap("The settings of some topics", described[i].error());
    }
    for (diagnosis::Partition& partition : cluster_.partitions) {
      const auto found = settings.find(partition.name.topic);
      if (found == settings.end()) continue;
      partition.min_isr = number_in<size_t>(found->second, "min.insync.replicas", 1, 1);
      partition.mark_throttled(found->second);
    }
  }

  void read_reassignments() {
    const auto reassignments = list_reassignments(admin_);
    if (!reassignments) return add_gap("The reassignments", reassignments.error());
    for (const auto& [name, reassignment] : *reassignments) {
      for (const int32_t id : reassignment.adding) {
        if (diagnosis::Replica* replica = find_replica(name, NodeId{id})) replica->is_adding = true;
      }
    }
  }

  client::admin::Admin& admin_;
  diagnosis::Cluster cluster_;
  std::vector<std::pair<std::string, Error>> gaps_;
  decltype(Observation::blocked_uploads) blocked_uploads_;
  decltype(Observation::slow_syncs) slow_syncs_;
};

}  // namespace

Result<Observation> observe_cluster(client::admin::Admin& admin, const std::map<int32_t, std::string>& unreachable) {
  return Observer(admin).run(unreachable);
}

}  // namespace castellan::cli::doctor
