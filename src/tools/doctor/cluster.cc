// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A running cluster, as an admin client sees it: what would block a migration to Castellan, and what is unhealthy.

#include "client/admin/configs.h"
#include "client/admin/topics.h"
#include "common/base/parse_number.h"
#include "common/base/words.h"
#include "metadata/balance/throttle_marks.h"
#include "protocol/wire/messages/api_versions_request.h"
#include "protocol/wire/messages/api_versions_response.h"
#include "protocol/wire/messages/describe_quorum_request.h"
#include "remote/catalog/events.h"
#include "tools/doctor/checks.h"
#include "tools/doctor/compatibility.h"
#include "tools/doctor/controller_probe.h"

namespace castellan::cli::doctor {
namespace {

using client::admin::Admin;

// ConfigSource on the wire.
constexpr int8_t source_dynamic_topic = 1;
constexpr int8_t source_dynamic_broker = 2;
constexpr int8_t source_dynamic_default = 3;
constexpr int8_t source_static_broker = 4;
constexpr int16_t metadata_version_of_kafka_3_7 = 19;
constexpr int64_t silent_voter_ms = 10'000;

// What the checks of the nodes and of the topics collect for later checks.
struct ClusterNotes {
  std::vector<std::string> balancer_throttles;  // the brokers and the topics that have one
  std::vector<std::string> rates;               // of another throttle
  std::vector<std::string> topics_with_list;    // of another throttle
  std::vector<std::string> untiered_brokers;
  UnreachableBrokers unreachable;
  int64_t request_bytes = INT64_MAX;   // the lowest socket.request.max.bytes
  int64_t transaction_timeout_ms = 0;  // the highest transaction.max.timeout.ms
};

std::optional<int64_t> number_of(const client::admin::Settings& settings, std::string_view key) {
  const auto found = std::ranges::find(settings, key, &client::admin::Setting::name);
  return found == settings.end() ? std::nullopt : parse_number<int64_t>(found->value.value_or(""));
}

void check_versions(const wire::ApiVersionsResponse& versions, const std::string& node, Report& report) {
  using Supported = wire::ApiVersionsResponse::SupportedFeatureKey;
  const auto own = std::ranges::find(versions.supported_features, image::metadata_version_feature, &Supported::name);
  if (own == versions.supported_features.end()) {
    report.error("kafka-version", fmt::format("{} uses ZooKeeper", node),
                 "Migrate the cluster to KRaft with Apache Kafka 3.9, and finish that migration");
  } else if (own->max_version < metadata_version_of_kafka_3_7) {
    report.error("kafka-version", fmt::format("{} runs a release before Apache Kafka 3.7", node),
                 "Upgrade it to Apache Kafka 3.7 or later");
  }
  const image::SupportedFeatures supported = image::supported_features(false);
  for (const auto& feature : versions.finalized_features) {
    if (feature.name == image::metadata_version_feature &&
        feature.max_version_level < image::MetadataVersion::level_min) {
      report.error("feature-level", "The cluster's metadata.version is older than 3.3-IV3, which Castellan needs",
                   "Raise it with Apache Kafka's kafka-features.sh upgrade --metadata 3.3");
    }
    const auto range = supported.find(feature.name);
    if (feature.max_version_level <= (range == supported.end() ? 0 : range->second.max)) continue;
    report.error("feature-level",
                 fmt::format("The cluster has the feature {} at level {}, which Castellan does not support",
                             feature.name, feature.max_version_level),
                 "Use a newer Castellan, or lower the level with kafka-features.sh downgrade");
  }
}

Result<wire::ApiVersionsResponse> versions_of(const io::Endpoint& address, const client::ClusterOptions& options) {
  const auto deadline = client::Deadline::in(options.timeout);
  TRY(const auto connection, client::Connection::open(address, options.client_id, deadline, options.make_transport));
  const wire::ApiVersionsRequest request{.client_software_name = "castellan", .client_software_version = "1"};
  return connection->ask<wire::ApiVersionsResponse>(request, 3, deadline);
}

bool is_balancers_throttle(const client::admin::Setting& setting) {
  return setting.name == balance::replication_rates().mark ||
         (std::ranges::contains(balance::throttle_lists, setting.name) &&
          balance::is_marked(setting.value.value_or("")));
}

bool is_throttle_rate(const client::admin::Setting& setting) {
  return setting.name.ends_with(".replication.throttled.rate") && setting.value != std::to_string(INT64_MAX);
}

bool is_throttle_list(const client::admin::Setting& setting) {
  return std::ranges::contains(balance::throttle_lists, setting.name) && !setting.value.value_or("").empty();
}

void check_throttles(Admin& admin, const ClusterNotes& notes, Report& report) {
  const bool has_other_throttle = !notes.rates.empty() && !notes.topics_with_list.empty();
  if (notes.balancer_throttles.empty() && !has_other_throttle) return;
  const auto running = list_reassignments(admin);
  if (!running) return report_incomplete("The reassignments", running.error(), admin, report);
  if (!running->empty()) return;
  if (!notes.balancer_throttles.empty()) {
    report.warning(
        "stale-throttles",
        "No reassignment is running, but the balancer's throttles are set for: " + some_of(notes.balancer_throttles),
        "Run castellan balance cancel. They slow down a replica that must catch up");
  }
  if (!has_other_throttle) return;
  report.warning(
      "stale-throttles",
      fmt::format(
          "No reassignment is running, but these topics are throttled: {}. The rates in bytes per second are: {}",
          some_of(notes.topics_with_list), some_of(notes.rates)),
      fmt::format("A throttle slows down a replica that must catch up. Delete either the rates or the lists of each "
                  "topic: kafka-configs.sh --bootstrap-server ADDRESS --alter --topic {} --delete-config {}",
                  notes.topics_with_list.front(), fmt::join(balance::throttle_lists, ",")));
}

// The finding does not name the broker, so that brokers with the same file share it.
void check_shadowed_min_isr(const client::admin::Settings& settings, Report& report) {
  const auto setting = std::ranges::find(settings, "min.insync.replicas", &client::admin::Setting::name);
  if (setting == settings.end() || setting->config_source != source_dynamic_default) return;
  for (const auto& synonym : setting->synonyms) {
    const auto wanted = parse_number<int64_t>(synonym.value.value_or(""));
    const auto stored = parse_number<int64_t>(setting->value.value_or(""));
    if (synonym.source == source_static_broker && wanted && stored)
      check_min_isr_default("A broker's file", *wanted, *stored, report);
  }
}

void check_node(Admin& admin, const client::admin::Node& node, ClusterNotes& notes, Report& report) {
  const std::string name = fmt::format("{} {}", admin.options().controllers ? "Controller" : "Broker", node.id);
  const auto versions = versions_of(node.address, admin.options());
  if (!versions) {
    notes.unreachable[node.id] = versions.error().message;
    return report.error("broker-unreachable",
                        fmt::format("{} cannot be reached at its advertised address {}: {}", name,
                                    address_text(node.address.host, node.address.port), versions.error().message),
                        "Start the node, or set its advertised.listeners to an address that this machine can reach");
  }
  check_versions(*versions, name, report);
  const auto described = describe_configs(admin, config::ResourceType::BROKER, {std::to_string(node.id)}).front();
  if (!described) return report_incomplete(name, described.error(), admin, report);
  if (std::ranges::any_of(*described, is_balancers_throttle))
    notes.balancer_throttles.push_back(fmt::format("broker {}", node.id));
  for (const auto& setting : *described) {
    if (is_throttle_rate(setting))
      notes.rates.push_back(
          fmt::format("{}={} on broker {}", setting.name, setting.value.value_or("(hidden)"), node.id));
  }
  if (!admin.options().controllers) {
    const int64_t request_bytes = number_of(*described, "socket.request.max.bytes").value_or(INT64_MAX);
    check_request_size(name, "message.max.bytes", number_of(*described, "message.max.bytes").value_or(0), request_bytes,
                       report);
    notes.request_bytes = std::min(notes.request_bytes, request_bytes);
    notes.transaction_timeout_ms =
        std::max(notes.transaction_timeout_ms, number_of(*described, "transaction.max.timeout.ms").value_or(0));
    check_shadowed_min_isr(*described, report);
  }
  config::ConfigMap settings;
  for (const auto& setting : *described) {
    if (setting.config_source == client::admin::source_default) continue;
    if (setting.value) settings[setting.name] = *setting.value;
    if (setting.config_source != source_dynamic_broker && setting.config_source != source_dynamic_default) continue;
    check_dynamic_setting(setting.name, name, report);
    if (setting.value) check_stored_broker_value(setting.name, *setting.value, name, report);
  }
  check_compatibility(settings, !admin.options().controllers, name, report);
  if (!is_enabled(settings, "remote.log.storage.system.enable"))
    notes.untiered_brokers.push_back(std::to_string(node.id));
}

config::ConfigMap topic_overrides(const std::vector<client::admin::Setting>& described) {
  config::ConfigMap settings;
  for (const auto& setting : described) {
    if (setting.config_source == source_dynamic_topic && setting.value) settings[setting.name] = *setting.value;
  }
  return settings;
}

void check_topics(Admin& admin, size_t brokers, ClusterNotes& notes, Report& report) {
  const auto topics = all_topics(admin);
  if (!topics) return report_incomplete("The topics", topics.error(), admin, report);
  for (const auto& [name, topic] : topics->by_name) {
    size_t replicas = SIZE_MAX;
    for (const auto& [index, partition] : topic.partitions) replicas = std::min(replicas, partition.replicas.size());
    check_internal_topic(name, replicas, brokers, report);
  }
  const auto described = describe_configs(admin, config::ResourceType::TOPIC, topics->names);
  const auto enables_tiering = [](const client::admin::Setting& setting) {
    return setting.name == "remote.storage.enable" && words::lower_case(setting.value.value_or("")) == "true";
  };
  const auto allows_deletion = [](const client::admin::Setting& setting) {
    return setting.name == "cleanup.policy" && setting.value.value_or("").contains("delete");
  };
  std::vector<const client::admin::Topic*> deletable;
  std::vector<std::string> tiered;
  StoredTopicSettings stored;
  for (size_t i = 0; i < described.size(); ++i) {
    if (!described[i]) {
      report_incomplete("The settings of some topics", described[i].error(), admin, report);
      continue;
    }
    const config::ConfigMap overrides = topic_overrides(*described[i]);
    stored.add(topics->names[i], overrides);
    if (overrides.contains("max.message.bytes")) {
      check_request_size("Topic " + topics->names[i], "max.message.bytes",
                         number_of(*described[i], "max.message.bytes").value_or(0), notes.request_bytes, report);
    }
    if (std::ranges::any_of(*described[i], enables_tiering)) tiered.push_back(topics->names[i]);
    else if (std::ranges::any_of(*described[i], allows_deletion))
      deletable.push_back(&topics->by_name.at(topics->names[i]));
    if (std::ranges::any_of(*described[i], is_balancers_throttle))
      notes.balancer_throttles.push_back("topic " + topics->names[i]);
    else if (std::ranges::any_of(*described[i], is_throttle_list)) notes.topics_with_list.push_back(topics->names[i]);
  }
  stored.report_to(report);
  check_log_starts(admin, deletable, notes.unreachable, report);
  if (notes.transaction_timeout_ms > 0)
    check_hanging_transactions(admin, *topics, notes.unreachable, notes.transaction_timeout_ms, report);
  report_tiered_topics(tiered, notes.untiered_brokers, report);
  if (topics->by_name.contains(std::string(catalog::metadata_topic))) check_remote_metadata_settings(admin, report);
}

Result<QuorumDescription> describe_quorum(Admin& admin) {
  wire::DescribeQuorumRequest request;
  request.topics.emplace_back().topic_name = metadata_topic_name;
  request.topics.front().partitions.emplace_back();
  const auto code_of = [](const wire::DescribeQuorumResponse& response) {
    return response.topics.empty() ? response.error_code
                                   : client::admin::first_code(response.topics.front().partitions);
  };
  const auto response = admin.ask<wire::DescribeQuorumResponse>("describeMetadataQuorum",
                                                                client::admin::Route::controller(), request, code_of);
  if (!response) return unexpected(response.error());
  TRY_VOID(client::outcome(code_of(*response)));
  if (response->topics.empty()) return fail(ErrorCode::UNKNOWN_SERVER_ERROR, "the response has no partition");
  return response->topics.front().partitions.front();
}

// The admin client retries a response that says "no leader" until its timeout.
bool shows_no_leader(const Result<QuorumDescription>& quorum) {
  if (quorum) return quorum->leader_id < 0;
  const ErrorCode code = quorum.error().code;
  return code == ErrorCode::REQUEST_TIMED_OUT || code == ErrorCode::NOT_LEADER_OR_FOLLOWER ||
         code == ErrorCode::NOT_CONTROLLER;
}

// `nodes` are the brokers or the controllers, as the connection has them.
void check_voters(const QuorumDescription& quorum, const std::vector<client::admin::Node>& nodes, bool are_controllers,
                  Report& report) {
  const auto fetches = [&](const auto& one) { return one.last_fetch_timestamp >= time_of(quorum) - silent_voter_ms; };
  std::vector<int32_t> idle;
  for (const auto& observer : quorum.observers) {
    const bool is_listed = std::ranges::contains(nodes, observer.replica_id, &client::admin::Node::id);
    if (fetches(observer) && is_listed == are_controllers) idle.push_back(observer.replica_id);
  }
  for (const auto& voter : quorum.current_voters) {
    const int32_t id = voter.replica_id;
    const auto successor = std::ranges::find_if(quorum.observers, [&](const auto& one) {
      return one.replica_id == id && fetches(one) && one.last_fetch_timestamp > voter.last_fetch_timestamp;
    });
    if (successor != quorum.observers.end()) {
      report.warning(
          "voter-replaced",
          fmt::format("Node {} runs with directory id {}, but the voter has directory id {}. It does not vote", id,
                      successor->replica_directory_id, voter.replica_directory_id),
          fmt::format("If its old disk is gone, run: castellan quorum replace {}", id));
    } else if (!fetches(voter)) {
      report.warning("voter-down", fmt::format("The voter {} does not fetch from the quorum leader", id),
                     "Start it, or run the doctor on its configuration. Restart no other controller meanwhile");
    }
  }
  if (quorum.current_voters.size() != 2) return;
  report.warning("two-voters",
                 fmt::format("The quorum has only the voters {} and {}, so it tolerates no failure{}",
                             quorum.current_voters[0].replica_id, quorum.current_voters[1].replica_id,
                             idle.empty() ? "" : fmt::format(". Controller {} runs, but is no voter", idle.front())),
                 fmt::format("Add a third controller: castellan quorum add {}",
                             idle.empty() ? "ID" : std::to_string(idle.front())));
}

}  // namespace

void check_cluster(const client::ClusterOptions& options, Report& report) {
  Admin admin(options);
  const auto nodes = admin.nodes();
  if (!nodes) {
    const std::string reason(admin.trouble().empty() ? nodes.error().message : admin.trouble());
    return report.error("cluster-unreachable", fmt::format("The cluster does not respond: {}", reason),
                        nodes.error().cause == Cause::connection_closed
                            ? "A listener does that when it expects TLS or a SASL login. Set its security.protocol, "
                              "and for SASL also sasl.mechanism and sasl.jaas.config, in the file of --command-config"
                            : "Check the address, and the security settings in --command-config");
  }
  AdvertisedAddresses addresses;
  size_t distinct = 0;
  for (const client::admin::Node& node : *nodes) distinct += addresses.add(node.id, node.address, report) ? 1 : 0;
  if (distinct < nodes->size()) return;  // Further requests would reach the wrong node.
  ClusterNotes notes;
  for (const client::admin::Node& node : *nodes) check_node(admin, node, notes, report);
  const auto quorum = describe_quorum(admin);
  const bool lacks_quorum_leader = notes.unreachable.size() < nodes->size() && shows_no_leader(quorum);
  if (lacks_quorum_leader) report_lost_quorum(report);
  else if (!quorum) report_incomplete("The quorum", quorum.error(), admin, report);
  if (!options.controllers) {
    check_health(admin, notes.unreachable, lacks_quorum_leader, report);
    check_topics(admin, nodes->size(), notes, report);
    if (notes.unreachable.empty()) check_cluster_acls(admin, report);
  }
  check_throttles(admin, notes, report);
  if (quorum && !lacks_quorum_leader) check_voters(*quorum, *nodes, options.controllers, report);
}

}  // namespace castellan::cli::doctor
