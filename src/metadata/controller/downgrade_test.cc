// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The lossy downgrade of metadata.version (KIP-778).

#include "metadata/controller/test_features.h"

namespace castellan::controller {
namespace downgrade_test {

using enum FeatureCluster::Type;
using enum security::AclPattern;

struct Cluster : FeatureCluster {
  using FeatureCluster::FeatureCluster;

  void add_acl(const std::string& host, const std::string& topic = "t", security::AclPattern pattern = LITERAL,
               security::AclPermission permission = security::AclPermission::ALLOW) {
    put(wire::AccessControlEntryRecord{.id = Uuid{7, static_cast<uint64_t>(image.last_offset.value)},
                                       .resource_type = static_cast<int8_t>(AclResourceType::TOPIC),
                                       .resource_name = topic,
                                       .pattern_type = static_cast<int8_t>(pattern),
                                       .principal = "User:bob",
                                       .host = host,
                                       .operation = static_cast<int8_t>(AclOperation::READ),
                                       .permission_type = static_cast<int8_t>(permission)});
  }
  void add_user(const std::string& name) { put(wire::UserScramCredentialRecord{.name = name, .mechanism = 1}); }

  // Something of everything that a lower level cannot store.
  void fill() {
    add_broker(1);
    add_broker(2);
    auto cordons = heartbeat_of(2);
    create_assigned("t", {{1, 2}, {2, 1}});
    cordons.cordoned_log_dirs = registration_of(2).log_dirs;
    heartbeat(cordons);
    put(wire::ConfigRecord{.resource_type = 4, .resource_name = "2", .name = "cordoned.log.dirs", .value = "/data"});
    add_controller(100);
    add_acl("*");
    add_acl("10.1.0.0/16");
    add_user("carol");
    put(wire::DelegationTokenRecord{.owner = "User:dave", .token_id = "the-token"});
  }
};

TEST(Downgrade, each_level_keeps_exactly_what_it_can_store) {
  for (int16_t level = 7; level <= 32; ++level) {
    SCOPED_TRACE(level);
    Cluster cluster;
    cluster.fill();
    const Image before = cluster.image;
    ASSERT_TRUE(cluster.lower_to(level)) << cluster.message;
    const Image& after = cluster.image;
    EXPECT_EQ(after.features.metadata_version->level(), level);
    EXPECT_EQ(image::snapshot_records(after, [](BytesView) {}), std::vector<std::string>());
    EXPECT_TRUE(image::check_invariants(after));
    EXPECT_EQ(after.acls.size(), level >= 32 ? 2u : 1u);
    EXPECT_EQ(after.configs.of_broker(NodeId{2}).size(), level >= 30 ? 1u : 0u);
    EXPECT_EQ(after.cluster.broker(NodeId{2})->cordoned_log_dirs.has_value(), level >= 30);
    EXPECT_EQ(after.cluster.broker(NodeId{1})->log_dirs.size(), level >= 17 ? 1u : 0u);
    EXPECT_EQ(cluster.partition("t").directory(0) != directory_migrating, level >= 17);
    EXPECT_EQ(after.cluster.controllers.size(), level >= 15 ? 1u : 0u);
    EXPECT_EQ(after.delegation_tokens.size(), level >= 14 ? 1u : 0u);
    EXPECT_EQ(after.scram.size(), level >= 11 ? 1u : 0u);
    // Brokers keep their sessions, and clients their leaders.
    EXPECT_EQ(after.cluster.broker(NodeId{2})->epoch, before.cluster.broker(NodeId{2})->epoch);
    EXPECT_FALSE(after.cluster.broker(NodeId{2})->fenced);
    EXPECT_EQ(cluster.partition("t").leader_epoch(), before.topics.partition("t", 0)->leader_epoch());
  }
}

TEST(Downgrade, a_dry_run_lists_the_same_losses_by_record_type) {
  Cluster cluster;
  cluster.fill();
  ASSERT_TRUE(cluster.update({{cluster.version, 7}}, unsafe, true));
  for (const char* words :
       {"would be removed", "AccessControlEntryRecord: ACLs whose host is a network (1): User:bob from 10.1.0.0/16",
        "ConfigRecord: cordoned.log.dirs settings (1): /data of broker 2", "PartitionRecord: ", "(2): t-0, t-1.",
        "RegisterBrokerRecord: log directory ids (2)", "RegisterControllerRecord: ", "the-token of User:dave",
        "carol (SCRAM-SHA-256)"})
    EXPECT_TRUE(cluster.says(words));
  const std::string listed = cluster.message.substr(cluster.message.find('\n'));
  ASSERT_TRUE(cluster.lower_to(7));
  EXPECT_TRUE(cluster.says("was removed:" + listed));
}

TEST(Downgrade, needs_the_unsafe_type_only_across_levels_that_store_something) {
  for (int16_t level = 8; level <= 33; ++level) {
    Cluster cluster({{"metadata.version", level}});
    const bool is_lossy = std::set<int>{11, 13, 14, 15, 17, 23, 30, 32}.contains(level);
    EXPECT_EQ(cluster.update({{cluster.version, static_cast<int16_t>(level - 1)}}, safe), !is_lossy) << level;
    EXPECT_EQ(cluster.message.contains("--unsafe"), is_lossy) << level;
  }
  Cluster cluster;
  cluster.fill();
  EXPECT_FALSE(cluster.update({{cluster.version, 10}}, safe));
  EXPECT_TRUE(cluster.says("carol"));
}

TEST(Downgrade, the_level_follows_the_end_of_the_transaction_in_its_batch) {
  Cluster cluster({{"metadata.version", 13}});
  cluster.add_user("carol");
  ASSERT_TRUE(cluster.lower_to(10));
  EXPECT_EQ(names(cluster.last.records), (Names{"BeginTransactionRecord", "RemoveUserScramCredentialRecord",
                                                "EndTransactionRecord", "FeatureLevelRecord"}));
  EXPECT_EQ(cluster.last.final_batch_records, 2u);
}

TEST(Downgrade, without_transactions_is_one_batch_or_is_refused) {
  Cluster cluster({{"metadata.version", 12}});
  cluster.add_user("carol");
  ASSERT_TRUE(cluster.lower_to(10));
  EXPECT_EQ(names(cluster.last.records), (Names{"RemoveUserScramCredentialRecord", "FeatureLevelRecord"}));
  EXPECT_TRUE(cluster.last.atomic);

  ASSERT_TRUE(cluster.update({{cluster.version, 12}}, upgrade));
  for (size_t i = 0; i < records_per_request_max; ++i) cluster.add_user(fmt::format("{:x<200}", i));
  EXPECT_FALSE(cluster.update({{cluster.version, 10}}, unsafe, true));
  EXPECT_TRUE(cluster.says("Upgrade to 3.6-IV1"));
  ASSERT_TRUE(cluster.update({{cluster.version, 13}}, upgrade));
  EXPECT_TRUE(cluster.lower_to(10));
  EXPECT_TRUE(cluster.says("SCRAM credentials (10000)"));
  EXPECT_LT(cluster.message.size(), 3000u);
}

TEST(Downgrade, keeps_a_fenced_broker_fenced_until_it_has_read_its_new_registration) {
  Cluster cluster;
  cluster.add_broker(1);
  cluster.fence(1);
  const auto earlier = cluster.heartbeat_of(1);
  ASSERT_TRUE(cluster.lower_to(16));
  EXPECT_TRUE(cluster.heartbeat(earlier).is_fenced);
  cluster.unfence(1);
}

TEST(Downgrade, never_removes_a_deny_acl) {
  Cluster cluster;
  cluster.add_acl("10.2.0.0/16", "t", LITERAL, security::AclPermission::DENY);
  EXPECT_FALSE(cluster.lower_to(31));
  EXPECT_TRUE(cluster.says("User:bob from 10.2.0.0/16"));
  EXPECT_TRUE(cluster.says("kafka-acls.sh"));
}

TEST(Downgrade, never_opens_a_resource_to_everyone) {
  struct Case {
    std::string removed;
    security::AclPattern removed_pattern;
    std::string kept;
    security::AclPattern kept_pattern;
    bool stays_closed;
  };
  for (const Case& each : std::vector<Case>{{"orders", LITERAL, "orders", LITERAL, true},
                                            {"orders", LITERAL, "other", LITERAL, false},
                                            {"orders", LITERAL, "ord", PREFIXED, true},
                                            {"ord", PREFIXED, "ord", LITERAL, false},
                                            {"ord", PREFIXED, "orders", PREFIXED, false},
                                            {"ord", PREFIXED, "*", LITERAL, true},
                                            {"*", LITERAL, "*", PREFIXED, false}}) {
    for (const bool allows_everyone : {true, false}) {
      SCOPED_TRACE(each.removed + " " + each.kept);
      Cluster cluster({{"metadata.version", 33}},
                      {{"allow.everyone.if.no.acl.found", allows_everyone ? "true" : "false"}});
      cluster.add_acl("10.0.0.0/8", each.removed, each.removed_pattern);
      cluster.add_acl("*", each.kept, each.kept_pattern);
      EXPECT_EQ(cluster.lower_to(31), each.stays_closed || !allows_everyone);
      EXPECT_EQ(cluster.message.contains("allow.everyone.if.no.acl.found"), !each.stays_closed);
    }
  }
}

void allow(Cluster& cluster, const std::string& principal, const std::string& host, AclOperation operation) {
  cluster.put(wire::AccessControlEntryRecord{.id = Uuid{7, static_cast<uint64_t>(cluster.image.last_offset.value)},
                                             .resource_type = static_cast<int8_t>(AclResourceType::CLUSTER),
                                             .resource_name = "kafka-cluster",
                                             .pattern_type = static_cast<int8_t>(LITERAL),
                                             .principal = principal,
                                             .host = host,
                                             .operation = static_cast<int8_t>(operation),
                                             .permission_type = static_cast<int8_t>(security::AclPermission::ALLOW)});
}

TEST(Downgrade, never_locks_out_the_administrator_who_requests_it) {
  for (const std::string super_user : {"User:root", "User:ANONYMOUS"}) {
    Cluster cluster({{"metadata.version", 33}},
                    {{"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
                     {"super.users", super_user}});
    allow(cluster, "User:other", "10.0.0.0/8", AclOperation::ALTER);
    allow(cluster, "User:ANONYMOUS", "10.0.0.1/32", AclOperation::ALTER);
    if (super_user == "User:root") {
      EXPECT_FALSE(cluster.lower_to(31));
      EXPECT_TRUE(cluster.says("has Alter from them: User:ANONYMOUS from 10.0.0.1/32"));
      allow(cluster, "User:ANONYMOUS", "10.0.0.1", AclOperation::ALTER);
    }
    EXPECT_TRUE(cluster.lower_to(31)) << cluster.message;
  }
}

TEST(Downgrade, never_takes_cluster_action_from_a_principal) {
  for (const auto& [operation, keeping] :
       {std::pair{AclOperation::CLUSTER_ACTION, "User:node"}, std::pair{AclOperation::ALL, "User:*"}}) {
    Cluster cluster({{"metadata.version", 33}},
                    {{"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
                     {"super.users", "User:root"}});
    allow(cluster, "User:node", "10.0.0.0/8", operation);
    allow(cluster, "User:node", "*", AclOperation::DESCRIBE);
    allow(cluster, "User:root", "10.0.0.0/8", operation);
    allow(cluster, "User:reader", "10.0.0.0/8", AclOperation::DESCRIBE);
    EXPECT_FALSE(cluster.lower_to(31));
    EXPECT_TRUE(cluster.says("from them: User:node from 10.0.0.0/8"));
    EXPECT_TRUE(cluster.says("kafka-cluster). Add ACLs without a network"));
    for (const char* one_address : {"192.168.0.1", "10.0.0.1"}) {
      allow(cluster, keeping, one_address, AclOperation::CLUSTER_ACTION);
      EXPECT_FALSE(cluster.lower_to(31)) << "nodes may connect from the rest of the network";
    }
    allow(cluster, keeping, "*", AclOperation::CLUSTER_ACTION);
    EXPECT_TRUE(cluster.lower_to(31)) << cluster.message;
  }
}

TEST(Downgrade, never_removes_the_credentials_that_nodes_log_in_with) {
  const std::string protocols = "listener.security.protocol.map";
  const std::string of_controllers = "sasl.mechanism.controller.protocol",
                    of_brokers = "sasl.mechanism.inter.broker.protocol";
  const std::string enabled = "listener.name.controller.sasl.enabled.mechanisms";
  const std::string sasl = "CONTROLLER:SASL_PLAINTEXT", both = "PLAIN,SCRAM-SHA-256";
  for (const auto& [settings, refused_key] : std::vector<std::pair<config::ConfigMap, std::string>>{
           {{{protocols, sasl}, {enabled, both}, {of_controllers, "SCRAM-SHA-256"}}, of_controllers},
           {{{protocols, sasl}, {enabled, "SCRAM-SHA-512"}}, of_controllers},
           {{{protocols, sasl}, {enabled, both}, {of_controllers, "PLAIN"}}, ""},
           {{{of_controllers, "SCRAM-SHA-256"}}, ""},
           {{{"process.roles", "broker,controller"},
             {"listeners", "INTERNAL://h:1,CONTROLLER://h:2"},
             {protocols, "INTERNAL:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT"},
             {"inter.broker.listener.name", "INTERNAL"},
             {"sasl.enabled.mechanisms", both},
             {of_brokers, "SCRAM-SHA-256"}},
            of_brokers}}) {
    Cluster cluster({{"metadata.version", 33}}, settings);
    cluster.add_user("node");
    EXPECT_TRUE(cluster.lower_to(11));
    EXPECT_EQ(cluster.lower_to(10), refused_key.empty()) << cluster.message;
    EXPECT_TRUE(cluster.says(refused_key));
  }
}

TEST(Downgrade, is_refused_for_a_broker_with_several_log_directories) {
  Cluster cluster;
  auto registration = Cluster::registration_of(5);
  registration.log_dirs.push_back({2000, 5});
  cluster.register_broker(registration);
  EXPECT_FALSE(cluster.lower_to(16));
  EXPECT_TRUE(cluster.says("broker 5. Move the replicas into one directory"));
  EXPECT_FALSE(cluster.update({{cluster.version, 16}}, safe));
  EXPECT_TRUE(cluster.says("Even --unsafe would be refused"));
  EXPECT_TRUE(cluster.lower_to(17));
}

TEST(Downgrade, is_refused_for_a_replica_in_a_lost_or_offline_directory) {
  for (const Uuid directory : {directory_lost.value, Uuid{2000, 2}}) {
    Cluster cluster;
    cluster.fill();
    wire::PartitionChangeRecord change;
    change.topic_id = cluster.image.topics.by_name("t")->id.value;
    change.partition_id = 0;
    change.directories = std::vector{Uuid{1000, 1}, directory};
    cluster.put(change, 1);
    EXPECT_FALSE(cluster.lower_to(16));
    EXPECT_TRUE(cluster.says("t-0 on broker 2"));
  }
}

TEST(Downgrade, unregisters_controllers_only_where_every_node_can_read_that) {
  Cluster cluster({{"metadata.version", 25}});
  cluster.add_controller(100);
  cluster.add_controller(101, 25);
  cluster.voters.emplace_back(101);
  EXPECT_FALSE(cluster.lower_to(14));
  EXPECT_TRUE(cluster.says("Controller 101 only supports versions 7-25"));
  cluster.add_controller(101);
  auto old = Cluster::registration_of(77);
  for (auto& feature : old.features) {
    if (feature.name == cluster.version) feature.max_supported_version = 25;
  }
  cluster.register_broker(old);
  EXPECT_FALSE(cluster.lower_to(14));
  EXPECT_TRUE(cluster.says("Broker 77"));
  EXPECT_TRUE(cluster.lower_to(15));
}

}  // namespace downgrade_test
}  // namespace castellan::controller
