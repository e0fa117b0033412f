// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/usage/catalog.h"

#include "common/base/check.h"

namespace castellan::cli::usage {
namespace {

constexpr PlainArgument group_argument{"GROUP", "--group", PlainArgument::repeated, without("--list --all-groups")};

std::vector<CatalogEntry> node_tools() {
  return {
      {.tool = "dev",
       .note = "For pytest, Castellan's Python wheel has the fixtures castellan_node and castellan_cluster. "
               "'pytest --fixtures' describes them.",
       .examples = {{"Start one node on localhost:9092, with temporary data", "castellan dev"},
                    {"Start three nodes that keep their data, and create a topic with six partitions",
                     "castellan dev --nodes 3 --data ./cluster --topic orders:6"},
                    {"Start a node with TLS, a SCRAM user and ACLs", "castellan dev --tls --user admin:secret --acls"},
                    {"Start a node for a test on a free port, and print its address when it is ready",
                     "castellan dev --port 0 --json --override auto.create.topics.enable=false"}}},
      {.tool = "server",
       .examples = {{"Run a formatted node", "castellan server server.properties"},
                    {"Run it with one setting changed",
                     "castellan server server.properties --override log.retention.hours=24"}}},
      {.tool = "stop", .examples = {{"Stop node 1 on this machine", "castellan stop --node-id 1"}}},
      {.tool = "storage",
       .examples =
           {{"Format the only node of a new cluster",
             "castellan storage format -c server.properties --standalone -t \"$(castellan storage random-uuid)\""},
            {"Show the state of a node's directories", "castellan storage info -c server.properties"},
            {"Show which strays of a stopped broker would become its replicas again",
             "castellan storage adopt -c server.properties --all --dry-run"},
            {"Adopt them, after a start with the wrong metadata log",
             "castellan storage adopt -c server.properties --all"}}},
  };
}

std::vector<CatalogEntry> record_tools() {
  return {
      {.tool = "topics",
       .changes_cluster = without("--list --describe"),
       .plain_argument = {"TOPIC", "--name", PlainArgument::repeated, without("--list --topic --topic-id")},
       .note = "Except in list and describe, --topic takes a valid topic name literally.",
       .examples = {{"Create a topic with six partitions, which keeps records for a week",
                     "castellan topics create payments --partitions 6 --config retention.ms=7d"},
                    {"List all topics", "castellan topics list"},
                    {"Show the partitions that have a replica out of sync. castellan doctor shows why",
                     "castellan topics describe --under-replicated-partitions"},
                    {"Delete the records of a topic, and keep the topic", "castellan topics empty payments"},
                    {"Delete a topic", "castellan topics delete payments"}}},
      {.tool = "produce",
       .examples = {{"Write one record", "echo hello | castellan produce orders"},
                    {"Write a record with a key and a header",
                     "echo alice:book | castellan produce orders --key-separator : --header source=shop"},
                    {"Write a file as one record", "castellan produce orders --whole-input < order.json"},
                    {"Copy keys, values, headers and timestamps. Create the copy first to choose its partitions",
                     "castellan consume orders --json | castellan produce orders-copy --json --repartition"}}},
      {.tool = "consume",
       .changes_cluster = with("--group"),
       .examples = {{"Print all records of a topic", "castellan consume orders"},
                    {"Print the last ten records as JSON", "castellan consume orders --last 10 --json"},
                    {"Print the records of the last hour, with their times and keys",
                     "castellan consume orders --since 1h --format '%d %k %v\\n'"},
                    {"Print the last record, and then each new one until Ctrl-C",
                     "castellan consume orders --follow --last 1"},
                    {"Print the records that a group has not read yet", "castellan consume orders --group audit"}}},
      {.tool = "console-producer",
       .plain_argument = {"TOPIC", "--topic"},
       .examples = {{"Write one record", "echo hello | castellan console-producer --topic orders"},
                    {"Write a record with a key",
                     "echo alice:book | castellan console-producer --topic orders --reader-property parse.key=true "
                     "--reader-property key.separator=:"}}},
      // A consumer also commits offsets without --group, if a property sets group.id.
      {.tool = "console-consumer",
       .plain_argument = {"TOPIC", "--topic", PlainArgument::single, without("--include")},
       .examples = {{"Print the first record of a topic",
                     "castellan console-consumer --topic orders --from-beginning --max-messages 1"},
                    {"Read in a group, which remembers its position",
                     "castellan console-consumer --topic orders --group billing --from-beginning --max-messages 1"}}},
      {.tool = "console-share-consumer",
       .plain_argument = {"TOPIC", "--topic"},
       .examples = {{"Wait for the next record, and read it in a share group",
                     "castellan console-share-consumer --topic orders --group workers --max-messages 1"}}},
      {.tool = "get-offsets",
       .changes_cluster = never,
       .plain_argument = {"TOPIC", "--topic", PlainArgument::quoted, without("--topic-partitions")},
       .examples = {{"Show the latest offset of each partition", "castellan get-offsets orders"},
                    {"Show the earliest offsets", "castellan get-offsets orders --time earliest"}}},
      {.tool = "delete-records",
       .examples = {{"Delete the records before the offsets in a file",
                     "castellan delete-records --offset-json-file offsets.json"}}},
      {.tool = "transactions",
       .changes_cluster = without("list describe describe-producers find-hanging"),
       .examples = {{"List all transactions", "castellan transactions list"},
                    {"Find hanging transactions on broker 1", "castellan transactions find-hanging --broker-id 1"}}},
  };
}

std::vector<CatalogEntry> group_tools() {
  return {
      {.tool = "groups",
       .changes_cluster = never,
       .other_commands =
           "'castellan consumer-groups' describes, resets and deletes groups. So do share-groups and streams-groups.",
       .examples = {{"List the groups of all types", "castellan groups list"}}},
      {.tool = "consumer-groups",
       .changes_cluster = without("--list --describe --dry-run --validate-regex"),
       .takes_address = without("--validate-regex"),
       .plain_argument = group_argument,
       .examples = {{"List the consumer groups", "castellan consumer-groups list"},
                    {"Show the lag of a group", "castellan consumer-groups describe billing"},
                    {"Make a stopped group read a topic again",
                     "castellan consumer-groups reset-offsets billing --topic orders --to-earliest --execute"}}},
      {.tool = "share-groups",
       .changes_cluster = without("--list --describe --dry-run"),
       .plain_argument = group_argument,
       .examples = {{"Show the start offsets and the lag of a share group",
                     "castellan share-groups describe workers"}}},
      {.tool = "streams-groups",
       .changes_cluster = without("--list --describe --dry-run"),
       .plain_argument = group_argument,
       .examples = {{"List the streams groups with their states", "castellan streams-groups list --state"}}},
      {.tool = "streams-application-reset",
       .changes_cluster = without("--dry-run"),
       .examples = {{"Show what a reset would change",
                     "castellan streams-application-reset --application-id totals --input-topics orders --dry-run"}}},
  };
}

std::vector<CatalogEntry> settings_tools() {
  return {
      {.tool = "configs",
       .changes_cluster = without("--describe"),
       .plain_argument = {"TOPIC", "--topic", PlainArgument::single,
                          without("--entity-type --entity-name --entity-default --client --user --broker --ip --group "
                                  "--broker-logger --client-metrics --client-defaults --user-defaults "
                                  "--broker-defaults --ip-defaults")},
       .examples = {{"Keep a topic's records for one day",
                     "castellan configs alter orders --add-config retention.ms=1d"},
                    {"Show all settings of broker 1", "castellan configs describe --broker 1 --all"}}},
      {.tool = "acls",
       .changes_cluster = without("--list"),
       .examples = {{"Allow a user to produce to a topic",
                     "castellan acls add --allow-principal User:alice --producer --topic orders"},
                    {"List the ACLs of a topic", "castellan acls list --topic orders"}}},
      {.tool = "delegation-tokens",
       .changes_cluster = without("--describe"),
       .examples =
           {{"Create a token for the user of a client file",
             "castellan delegation-tokens create --max-life-time-period -1 --command-config client.properties"}}},
      {.tool = "client-metrics",
       .changes_cluster = without("--list --describe"),
       .examples = {{"Collect all metrics of all clients every minute",
                     "castellan client-metrics alter --name everything --metrics '*' --interval 60000"}}},
      {.tool = "features",
       .changes_cluster = with("upgrade downgrade disable --upgrade --upgrade-all --downgrade --downgrade-all"),
       .takes_address = without("version-mapping feature-dependencies"),
       .examples = {{"Show the feature levels", "castellan features describe"},
                    {"Check an upgrade to the levels of a release",
                     "castellan features upgrade --release-version 4.4 --dry-run"}}},
  };
}

std::vector<CatalogEntry> operation_tools() {
  return {
      // With a file, the doctor checks a cluster only if the command line names one.
      {.tool = "doctor",
       .changes_cluster = never,
       .takes_address = without("--config --offline POSITIONAL"),
       .examples = {{"Check a running cluster, and show why a replica is out of sync", "castellan doctor"},
                    {"Check a node's configuration and directories", "castellan doctor server.properties"}}},
      {.tool = "cluster",
       .changes_cluster = without("cluster-id list-endpoints api-versions"),
       .takes_client_file = without("--config"),
       .examples = {{"List the brokers", "castellan cluster list-endpoints"},
                    {"Unregister a broker that was removed permanently", "castellan cluster unregister --id 4"}}},
      // The --command-config of add-controller is the configuration of the new controller.
      {.tool = "quorum",
       .changes_cluster = without("describe --dry-run"),
       .takes_client_file = without("add-controller"),
       .examples = {{"Show the leader and the voters", "castellan quorum describe --status"},
                    {"Show the lag of each replica of the metadata log", "castellan quorum describe --replication"}}},
      {.tool = "balance",
       .changes_cluster = without("status can-stop --dry-run"),
       .takes_address = without("--from"),
       .examples = {{"Show the load of each broker", "castellan balance status"},
                    {"Balance the cluster at 50 MB per second, for at most ten minutes",
                     "castellan balance rebalance --throttle 50MB --timeout 10m"},
                    {"Show the moves that would empty broker 3", "castellan balance drain --brokers 3 --dry-run"},
                    {"Check whether broker 3 can stop safely", "castellan balance can-stop --brokers 3"}}},
      {.tool = "reassign-partitions",
       .changes_cluster = without("--list --generate"),
       .examples = {{"Start the moves of a plan",
                     "castellan reassign-partitions execute --reassignment-json-file plan.json"},
                    {"List the running moves", "castellan reassign-partitions list"}}},
      {.tool = "leader-election",
       .examples = {{"Make the preferred replicas the leaders",
                     "castellan leader-election --election-type preferred --all-topic-partitions"}}},
      {.tool = "log-dirs",
       .changes_cluster = never,
       .examples = {{"Show the size of each replica of a topic", "castellan log-dirs describe --topic-list orders"}}},
      {.tool = "broker-api-versions",
       .changes_cluster = never,
       .examples = {{"Show the API versions of each broker", "castellan broker-api-versions"}}},
  };
}

std::vector<CatalogEntry> recovery_tools() {
  return {
      {.tool = "metadata-shell",
       .takes_address = never,
       .takes_client_file = never,
       .examples = {{"List the topics in the metadata of a running cluster",
                     "castellan metadata-shell --controllers localhost:9093 ls /image/topics/byName"}}},
      {.tool = "dump-log",
       .examples = {{"Print the records of a segment",
                     "castellan dump-log --files orders-0/00000000000000000000.log --print-data-log"}}},
      {.tool = "replica-verification",
       .changes_cluster = never,
       .address_option = "--broker-list",
       .examples = {{"Compare the replicas of a topic until Ctrl-C",
                     "castellan replica-verification --topics-include orders"}}},
      {.tool = "salvage",
       .examples = {{"List the corrupt batches of a partition on a stopped node", "castellan salvage data/orders-0"}}},
      {.tool = "resend",
       .takes_address = with("--topic --partition"),
       .examples = {{"List the records of a truncation", "castellan resend records.truncated"},
                    {"Produce them again", "castellan resend records.truncated --topic orders --partition 0"}}},
      {.tool = "restore",
       .examples =
           {{"List the partitions that the bucket can restore",
             "castellan restore cluster --config server.properties --broker-list 1,2,3 --output restore.json"}}},
  };
}

std::vector<CatalogEntry> test_tools() {
  return {
      // The address may be in the client file, and the option would override it.
      {.tool = "producer-perf-test",
       .takes_address = without("--command-config --producer.config"),
       .examples =
           {{"Send 1,000 records of 100 bytes without a rate limit",
             "castellan producer-perf-test --topic orders --num-records 1000 --record-size 100 --throughput -1"}}},
      {.tool = "consumer-perf-test",
       .examples = {{"Read 1,000 records", "castellan consumer-perf-test --topic orders --num-records 1000"}}},
      {.tool = "share-consumer-perf-test",
       .examples = {{"Read 1,000 records in a share group",
                     "castellan share-consumer-perf-test --topic orders --num-records 1000"}}},
      {.tool = "e2e-latency",
       .takes_address = without("POSITIONAL"),
       .examples = {{"Measure the latency of 100 records",
                     "castellan e2e-latency --topic latency --num-records 100 --producer-acks all --record-size 100"}}},
      // An address in the client file overrides the option.
      {.tool = "verifiable-producer",
       .takes_address = without("--command-config --producer.config"),
       .takes_client_file = never,
       .examples = {{"Write ten numbers", "castellan verifiable-producer --topic orders --max-messages 10"}}},
      {.tool = "verifiable-consumer",
       .examples = {{"Read ten records in a group",
                     "castellan verifiable-consumer --topic orders --group-id check --max-messages 10"}}},
      {.tool = "verifiable-share-consumer",
       .examples = {{"Read ten records in a share group",
                     "castellan verifiable-share-consumer --topic orders --group-id shared-check "
                     "--offset-reset-strategy earliest --max-messages 10"}}},
  };
}

std::vector<CatalogEntry> installation_tools() {
  return {
      {.tool = "completion",
       .examples = {{"Enable completion in this bash session", "source <(castellan completion bash)"},
                    {"Install completion for zsh, into a folder of $fpath", "castellan completion zsh > _castellan"},
                    {"Install completion for fish, into its completions folder",
                     "castellan completion fish > castellan.fish"}}},
      {.tool = "man", .examples = {{"Install the man pages for this user", "castellan man ~/.local/share/man/man1"}}},
      {.tool = "config-doc", .examples = {{"Look up the retention settings", "castellan config-doc | grep retention"}}},
      {.tool = "run-class",
       .examples = {{"Run the storage tool by its Java class",
                     "castellan run-class kafka.tools.StorageTool random-uuid"}}},
      {.tool = "container",
       .examples = {{"Write config/server.properties from the KAFKA_* variables",
                     "castellan container configure --default-configs-dir defaults --final-configs-dir config"}}},
      {.tool = "pod",
       .takes_address = never,
       .examples = {{"Check that the cluster can shrink to three brokers and three controllers",
                     "castellan pod check-scale --bootstrap-server localhost:9092 --brokers 3 --first-broker-id 1 "
                     "--controllers 3"}}},
  };
}

}  // namespace

std::span<const ToolGroup> tool_groups() {
  static const ToolGroup groups[] = {
      {"Run nodes", node_tools()},
      {"Topics and records", record_tools()},
      {"Groups", group_tools()},
      {"Settings and security", settings_tools()},
      {"Cluster operation", operation_tools()},
      {"Inspection and recovery", recovery_tools()},
      {"Performance and system tests", test_tools()},
      {"Installation and packaging", installation_tools()},
  };
  return groups;
}

const CatalogEntry& catalog_entry(std::string_view tool) {
  const CatalogEntry* found = nullptr;
  for (const ToolGroup& group : tool_groups()) {
    for (const CatalogEntry& entry : group.entries) {
      if (entry.tool == tool) found = &entry;
    }
  }
  CHECK(found != nullptr, "the tool {} has no row in the catalog", tool);
  return *found;
}

std::span<const Example> first_examples() {
  static constexpr Example examples[] = {
      {"Start a node on localhost:9092. Run the other commands in a second terminal", "castellan dev"},
      {"Create a topic", "castellan topics create greetings"},
      {"Write a record", "echo hello | castellan produce greetings"},
      {"Print the topic", "castellan consume greetings"},
      {"Read it in a group", "castellan consume greetings --group readers"},
      {"Show the lag of the group", "castellan consumer-groups describe readers"},
      {"Check the cluster, and show why a replica is out of sync", "castellan doctor"},
  };
  return examples;
}

}  // namespace castellan::cli::usage
