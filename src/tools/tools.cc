// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/build_commit.h"
#include "tools/tools.h"

#include <ostream>

#include "tools/admin/tools.h"
#include "tools/records/tools.h"
#include "tools/restore/restore.h"
#include "tools/terminal.h"
#include "tools/version.h"

namespace castellan::cli {
namespace {

template <admin::AdminTool (*make)()>
constexpr Tool admin_tool(std::string_view name, std::string_view script, std::string_view summary) {
  return {name, script, summary, [](std::span<const std::string> arguments, Environment& environment) { return admin::run_tool(make, arguments, environment); },
          [] { return admin::manual_of(make); }};
}

constexpr Tool table[] = {
    {"server", "kafka-server-start.sh", "run a node: [-daemon] FILE [--override KEY=VALUE]...", run_server, server_manual},
    {"stop", "kafka-server-stop.sh", "end the nodes of this machine, or one of them", run_stop, stop_manual},
    {"doctor", "", "find what is wrong with a node or a cluster, or would block a migration", run_doctor, doctor_manual},
    {"storage", "kafka-storage.sh", "format a node's directories, and look at them", run_storage, storage_manual},
    {"quorum", "kafka-metadata-quorum.sh", "describe the quorum of controllers, and change its voters", run_quorum, quorum_manual},
    {"features", "kafka-features.sh", "show the levels of the cluster's features, and change them", run_features, features_manual},
    {"cluster", "kafka-cluster.sh", "show the cluster's id, its nodes and what they can do; take out a node that is gone", run_cluster, cluster_manual},
    {"balance", "", "rebalance the cluster, drain brokers, and check whether they can stop", run_balance, balance_manual},
    {"dump-log", "kafka-dump-log.sh", "show what is in the files of a log", run_dump_log, dump_log_manual},
    {"salvage", "", "give up the damaged batches of a partition, so that the rest can be read", run_salvage, salvage_manual},
    {"resend", "", "read the records that a replica has truncated, and produce them again", records::run_resend, records::resend_manual},
    {"restore", "", "restore tiered topics from their bucket, after their disks were lost", run_restore, restore_manual},
    {"metadata-shell", "kafka-metadata-shell.sh", "look around in the cluster's metadata, live or in a file", run_metadata_shell, metadata_shell_manual},
    admin_tool<admin::topics_tool>("topics", "kafka-topics.sh", "create, list, describe, grow and delete topics"),
    admin_tool<admin::configs_tool>("configs", "kafka-configs.sh", "show and change settings, quotas and SCRAM passwords"),
    admin_tool<admin::acls_tool>("acls", "kafka-acls.sh", "list, add and remove access rules"),
    admin_tool<admin::leader_election_tool>("leader-election", "kafka-leader-election.sh", "have leaders of partitions elected"),
    admin_tool<admin::reassign_partitions_tool>("reassign-partitions", "kafka-reassign-partitions.sh", "move replicas between brokers and directories"),
    admin_tool<admin::log_dirs_tool>("log-dirs", "kafka-log-dirs.sh", "show what is in the directories of brokers"),
    admin_tool<admin::broker_api_versions_tool>("broker-api-versions", "kafka-broker-api-versions.sh", "show which requests each broker understands"),
    admin_tool<admin::get_offsets_tool>("get-offsets", "kafka-get-offsets.sh", "show where partitions begin and end"),
    admin_tool<admin::delete_records_tool>("delete-records", "kafka-delete-records.sh", "delete the records before an offset"),
    admin_tool<admin::client_metrics_tool>("client-metrics", "kafka-client-metrics.sh", "manage subscriptions to the metrics of clients"),
    admin_tool<admin::delegation_tokens_tool>("delegation-tokens", "kafka-delegation-tokens.sh", "create, renew, expire and describe tokens"),
    admin_tool<admin::groups_tool>("groups", "kafka-groups.sh", "list the groups of all types"),
    admin_tool<admin::consumer_groups_tool>("consumer-groups", "kafka-consumer-groups.sh", "show consumer groups and their lag; reset offsets"),
    admin_tool<admin::share_groups_tool>("share-groups", "kafka-share-groups.sh", "show share groups and their lag; reset offsets"),
    admin_tool<admin::streams_groups_tool>("streams-groups", "kafka-streams-groups.sh", "show streams groups and their lag; reset offsets"),
    admin_tool<admin::streams_application_reset_tool>("streams-application-reset", "kafka-streams-application-reset.sh", "let a Kafka Streams application begin anew"),
    {"transactions", "kafka-transactions.sh", "show transactions; find and abort those that hang", admin::run_transactions, admin::transactions_manual},
    {"console-producer", "kafka-console-producer.sh", "write the lines of standard input to a topic",
     records::run_console_producer, records::console_producer_manual},
    {"console-consumer", "kafka-console-consumer.sh", "print the records of topics",
     records::run_console_consumer, records::console_consumer_manual},
    {"console-share-consumer", "kafka-console-share-consumer.sh", "print the records that a share group hands out",
     records::run_console_share_consumer, records::console_share_consumer_manual},
    {"producer-perf-test", "kafka-producer-perf-test.sh", "measure how fast records are written",
     records::run_producer_perf_test, records::producer_perf_test_manual},
    {"consumer-perf-test", "kafka-consumer-perf-test.sh", "measure how fast records are read",
     records::run_consumer_perf_test, records::consumer_perf_test_manual},
    {"share-consumer-perf-test", "kafka-share-consumer-perf-test.sh", "measure how fast a share group reads records",
     records::run_share_consumer_perf_test, records::share_consumer_perf_test_manual},
    {"e2e-latency", "kafka-e2e-latency.sh", "measure the time from producer to consumer",
     records::run_e2e_latency, records::e2e_latency_manual},
    {"verifiable-producer", "kafka-verifiable-producer.sh", "write numbers, and tell of each as JSON",
     records::run_verifiable_producer, records::verifiable_producer_manual},
    {"verifiable-consumer", "kafka-verifiable-consumer.sh", "read in a group, and tell of it as JSON",
     records::run_verifiable_consumer, records::verifiable_consumer_manual},
    {"verifiable-share-consumer", "kafka-verifiable-share-consumer.sh", "read in a share group, and report it as JSON",
     records::run_verifiable_share_consumer, records::verifiable_share_consumer_manual},
    {"replica-verification", "kafka-replica-verification.sh", "check that replicas hold the same records",
     records::run_replica_verification, records::replica_verification_manual},
    {"run-class", "kafka-run-class.sh", "run a tool by the name of its Java class", run_class, run_class_manual},
    {"container", "", "configure and format a node from KAFKA_* variables", run_container, container_manual},
    {"pod", "", "run the steps of the Helm chart inside a pod", run_pod, pod_manual},
    {"man", "", "write the man pages into a folder", run_man, man_manual},
    {"completion", "", "print what completes commands in bash, zsh or fish", run_completion, completion_manual},
    {"config-doc", "", "print every configuration key as a page of Markdown", run_config_doc, config_doc_manual},
};

void print_usage(std::ostream& out) {
  out << "usage: castellan COMMAND [ARGUMENT...]\n\n";
  for (const Tool& tool : table) out << fmt::format("  {:<27}{}{}\n", tool.name, tool.summary, tool.script.empty() ? "" : fmt::format(" ({})", tool.script));
  out << "  version                    print the version\n  script-names               print the names of Kafka's scripts that this program answers to\n\n"
         "castellan COMMAND --help tells more.\n";
}

// Output that is cut short must not pass for the whole. A node's exit code is about its data, not about its log.
int run_to_the_end(const Tool& tool, std::span<const std::string> arguments, Environment& environment) {
  const int exit_code = tool.run(arguments, environment);
  if (tool.run == run_class) return exit_code;  // the tool behind it has been through here
  if (tool.run == run_server || environment.out.flush() || !output_is_wanted()) return exit_code;
  return end_with(std::max(exit_code, 1), "The output could not be written: is the disk full?\n", environment);
}

}  // namespace

std::span<const Tool> tools() { return table; }

std::vector<std::string_view> Tool::script_names() const {
  if (script.empty()) return {};
  return {script, script.substr(0, script.rfind('.'))};
}

const Tool* find_tool(std::string_view name) {
  for (const Tool& tool : table) {
    if (tool.name == name || std::ranges::count(tool.script_names(), name) > 0) return &tool;
  }
  return nullptr;
}

int run(std::string_view program, std::span<const std::string> arguments, Environment& environment) {
  if (const Tool* tool = find_tool(program)) return run_to_the_end(*tool, arguments, environment);
  if (arguments.empty()) {
    print_usage(environment.err);
    return 1;
  }
  std::string_view command = arguments.front();
  if (command == "--help" || command == "-h" || command == "help") {
    print_usage(environment.out);
    return 0;
  }
  if (command == "--version" || command == "version") {
    environment.out << fmt::format("castellan {} (Apache Kafka {}) commit {}\n", program_version, kafka_version,
                                   build_commit());
    return 0;
  }
  if (command == "script-names") {
    for (const Tool& tool : table) {
      for (const std::string_view name : tool.script_names()) environment.out << name << "\n";
    }
    return 0;
  }
  if (const Tool* tool = find_tool(command)) return run_to_the_end(*tool, arguments.subspan(1), environment);
  environment.err << "castellan: unknown command '" << command << "'\n";
  print_usage(environment.err);
  return 1;
}

}  // namespace castellan::cli
