// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/build_commit.h"
#include "tools/tools.h"

#include <unistd.h>

#include <iostream>

#include "tools/admin/tools.h"
#include "tools/arguments/parse.h"
#include "tools/produce_consume/tools.h"
#include "tools/records/tools.h"
#include "tools/restore/restore.h"
#include "tools/terminal.h"
#include "tools/usage/default_address.h"
#include "tools/usage/escaping_stream.h"
#include "tools/usage/help.h"
#include "tools/version.h"

namespace castellan::cli {
namespace {

template <admin::AdminTool (*make)()>
constexpr Tool admin_tool(std::string_view name, std::string_view script, ToolGroup group, std::string_view summary) {
  return {name, script, group, summary, [](Parsed& parsed, Environment& environment) { return admin::run_tool(make, parsed, environment); },
          [] { return admin::spec_of(make); }};
}

constexpr Tool table[] = {
    {"dev", "", ToolGroup::nodes, "Start a local node or cluster for development and tests, without any file", run_dev, dev_spec},
    {"server", "kafka-server-start.sh", ToolGroup::nodes, "Run a broker or controller from a properties file", run_server, server_spec},
    {"stop", "kafka-server-stop.sh", ToolGroup::nodes, "Stop the nodes on this machine", run_stop, stop_spec},
    {"doctor", "", ToolGroup::operation, "Find problems in a node or a cluster, such as replicas that are out of sync", run_doctor, doctor_spec},
    {"history", "", ToolGroup::operation, "Show who has changed topics, settings, ACLs and more, and why leaders have changed", run_history, history_spec},
    {"storage", "kafka-storage.sh", ToolGroup::nodes, "Format and inspect the log directories of a node", run_storage, storage_spec},
    {"quorum", "kafka-metadata-quorum.sh", ToolGroup::operation, "Show the controller quorum and change its voters", run_quorum, quorum_spec},
    {"features", "kafka-features.sh", ToolGroup::settings, "Show and change feature levels", run_features, features_spec},
    {"cluster", "kafka-cluster.sh", ToolGroup::operation, "Show the cluster id and endpoints, and unregister nodes", run_cluster, cluster_spec},
    {"balance", "", ToolGroup::operation, "Rebalance the cluster, drain brokers, and check whether they can stop", run_balance, balance_spec},
    {"dump-log", "kafka-dump-log.sh", ToolGroup::recovery, "Print the contents of log segments and indexes", run_dump_log, dump_log_spec},
    {"salvage", "", ToolGroup::recovery, "Discard the corrupt batches of a partition", run_salvage, salvage_spec},
    {"resend", "", ToolGroup::recovery, "List truncated records and produce them again", records::run_resend, records::resend_spec},
    {"backup", "", ToolGroup::recovery, "Export topics, settings, ACLs, quotas and offsets, and import them elsewhere", run_backup, backup_spec},
    {"restore", "", ToolGroup::recovery, "Restore tiered topics from their bucket", run_restore, restore_spec},
    {"metadata-shell", "kafka-metadata-shell.sh", ToolGroup::recovery, "Browse the metadata of a cluster or a file", run_metadata_shell, metadata_shell_spec},
    admin_tool<admin::topics_tool>("topics", "kafka-topics.sh", ToolGroup::records, "Create, list, describe, empty and delete topics, and add partitions"),
    admin_tool<admin::configs_tool>("configs", "kafka-configs.sh", ToolGroup::settings, "Show and change settings, quotas and SCRAM credentials"),
    admin_tool<admin::acls_tool>("acls", "kafka-acls.sh", ToolGroup::settings, "List, add and remove ACLs"),
    admin_tool<admin::leader_election_tool>("leader-election", "kafka-leader-election.sh", ToolGroup::operation, "Start leader elections for partitions"),
    admin_tool<admin::reassign_partitions_tool>("reassign-partitions", "kafka-reassign-partitions.sh", ToolGroup::operation, "Move replicas according to a plan"),
    admin_tool<admin::log_dirs_tool>("log-dirs", "kafka-log-dirs.sh", ToolGroup::operation, "Show the replicas in each log directory"),
    admin_tool<admin::broker_api_versions_tool>("broker-api-versions", "kafka-broker-api-versions.sh", ToolGroup::operation, "Show the API versions of each broker"),
    admin_tool<admin::get_offsets_tool>("get-offsets", "kafka-get-offsets.sh", ToolGroup::records, "Show the latest or earliest offset of each partition"),
    admin_tool<admin::delete_records_tool>("delete-records", "kafka-delete-records.sh", ToolGroup::records, "Delete the records before an offset"),
    admin_tool<admin::client_metrics_tool>("client-metrics", "kafka-client-metrics.sh", ToolGroup::settings, "Manage subscriptions to client metrics"),
    admin_tool<admin::delegation_tokens_tool>("delegation-tokens", "kafka-delegation-tokens.sh", ToolGroup::settings, "Create, renew, expire and describe delegation tokens"),
    admin_tool<admin::groups_tool>("groups", "kafka-groups.sh", ToolGroup::groups, "List the groups of all types"),
    admin_tool<admin::consumer_groups_tool>("consumer-groups", "kafka-consumer-groups.sh", ToolGroup::groups, "Show consumer groups and their lag, and reset offsets"),
    admin_tool<admin::share_groups_tool>("share-groups", "kafka-share-groups.sh", ToolGroup::groups, "Show share groups and their lag, and reset offsets"),
    admin_tool<admin::streams_groups_tool>("streams-groups", "kafka-streams-groups.sh", ToolGroup::groups, "Show streams groups and their lag, and reset offsets"),
    admin_tool<admin::streams_application_reset_tool>("streams-application-reset", "kafka-streams-application-reset.sh", ToolGroup::groups, "Reset a Kafka Streams application"),
    {"transactions", "kafka-transactions.sh", ToolGroup::records, "Show transactions, and abort hanging ones", admin::run_transactions, admin::transactions_spec},
    {"produce", "", ToolGroup::records, "Write lines or JSON records from standard input to a topic", records::run_produce, records::produce_spec},
    {"consume", "", ToolGroup::records, "Print a topic: all of it, the last records, or from a time or an offset", records::run_consume, records::consume_spec},
    {"console-producer", "kafka-console-producer.sh", ToolGroup::records, "Produce the lines of standard input to a topic",
     records::run_console_producer, records::console_producer_spec},
    {"console-consumer", "kafka-console-consumer.sh", ToolGroup::records, "Consume and print the records of topics",
     records::run_console_consumer, records::console_consumer_spec},
    {"console-share-consumer", "kafka-console-share-consumer.sh", ToolGroup::records, "Consume and print records in a share group",
     records::run_console_share_consumer, records::console_share_consumer_spec},
    {"producer-perf-test", "kafka-producer-perf-test.sh", ToolGroup::tests, "Measure producer throughput",
     records::run_producer_perf_test, records::producer_perf_test_spec},
    {"consumer-perf-test", "kafka-consumer-perf-test.sh", ToolGroup::tests, "Measure consumer throughput",
     records::run_consumer_perf_test, records::consumer_perf_test_spec},
    {"share-consumer-perf-test", "kafka-share-consumer-perf-test.sh", ToolGroup::tests, "Measure share consumer throughput",
     records::run_share_consumer_perf_test, records::share_consumer_perf_test_spec},
    {"e2e-latency", "kafka-e2e-latency.sh", ToolGroup::tests, "Measure the latency from producer to consumer",
     records::run_e2e_latency, records::e2e_latency_spec},
    {"verifiable-producer", "kafka-verifiable-producer.sh", ToolGroup::tests, "Produce numbers, and report each result as JSON",
     records::run_verifiable_producer, records::verifiable_producer_spec},
    {"verifiable-consumer", "kafka-verifiable-consumer.sh", ToolGroup::tests, "Consume in a group, and report each event as JSON",
     records::run_verifiable_consumer, records::verifiable_consumer_spec},
    {"verifiable-share-consumer", "kafka-verifiable-share-consumer.sh", ToolGroup::tests, "Consume in a share group, and report each event as JSON",
     records::run_verifiable_share_consumer, records::verifiable_share_consumer_spec},
    {"replica-verification", "kafka-replica-verification.sh", ToolGroup::recovery, "Check that replicas hold the same records",
     records::run_replica_verification, records::replica_verification_spec},
    {"run-class", "kafka-run-class.sh", ToolGroup::installation, "Run a tool by the name of its Java class", run_class, run_class_spec},
    {"container", "", ToolGroup::installation, "Configure and format a node from KAFKA_* variables", run_container, container_spec},
    {"pod", "", ToolGroup::installation, "Run the steps of the Helm chart inside a pod", run_pod, pod_spec},
    {"man", "", ToolGroup::installation, "Write the man pages into a folder", run_man, man_spec},
    {"completion", "", ToolGroup::installation, "Print the completion script for bash, zsh or fish", run_completion, completion_spec},
    {"config-doc", "", ToolGroup::installation, "Print all configuration keys as Markdown", run_config_doc, config_doc_spec},
};

// Output that is cut short must not pass for the whole.
int flush_output(int exit_code, Environment& environment) {
  if (environment.out.flush() || !output_is_wanted()) return exit_code;
  return end_with(std::max(exit_code, 1), "The output could not be written: is the disk full?\n", environment);
}

bool runs_node(const Tool& tool) { return tool.run == run_server || tool.run == run_dev; }

int print_ending(const Tool& tool, const ToolSpec& spec, const Ending& ending, Environment& environment) {
  (ending.is_for_output ? environment.out : environment.err) << (ending.is_native_help ? usage::tool_help(tool, spec, ending.command) : ending.message);
  return ending.exit_code;
}

int run_call(const Tool& tool, const ToolSpec& spec, Call& call, Environment& environment) {
  if (call.ending) return print_ending(tool, spec, *call.ending, environment);
  if (call.cluster.is_default_address && !spec.native.reports_absent_cluster && !usage::default_address_accepts()) {
    call.cluster.origin.clear();
    return end_with(1, fmt::format("castellan {}: nothing listens on {}, the default address.\nGive {} HOST:PORT, or set {}. 'castellan dev' starts a node.\n",
                                   tool.name, usage::default_address, spec.native.address_option, address_variable), environment);
  }
  environment.err << call.warning << (call.cluster.must_be_shown ? std::exchange(call.cluster.origin, "") : "");
  return tool.run(call.parsed, environment);
}

// `environment` has the reporter of this run, which says how the arguments are read.
int parse_and_run(const Tool& tool, std::span<const std::string> arguments, Environment& environment) {
  const ToolSpec spec = tool.spec();
  const Reporter& reporter = *environment.reporter;
  Call call = parse(spec, arguments, environment.reporter, environment.files, Variables::of_this_process());
  int exit_code = reporter.exit_code(run_call(tool, spec, call, environment));
  // A node's exit code is about its data, not about its log. The tool behind run-class has been through here.
  if (call.ending || !(runs_node(tool) || tool.run == run_class)) exit_code = flush_output(exit_code, environment);
  if (exit_code != 0) environment.err << (reporter.has_usage_error() ? usage::help_pointer(tool) : call.cluster.origin);
  return exit_code;
}

int run_as_script(const Tool& tool, std::span<const std::string> arguments, const Environment& outer) {
  Environment environment{outer.files, outer.clock, outer.entropy, outer.out, outer.err};
  return parse_and_run(tool, arguments, environment);
}

// The log of a node escapes its own lines, and run-class runs a tool under its script's name.
int run_by_own_name(const Tool& tool, std::span<const std::string> arguments, const Environment& outer) {
  const bool escapes = !runs_node(tool) && tool.run != run_class;
  const bool escapes_out = escapes && &outer.out == &std::cout && ::isatty(STDOUT_FILENO);
  const bool escapes_err = escapes && &outer.err == &std::cerr && ::isatty(STDERR_FILENO);
  usage::EscapingStream out(outer.out), err(outer.err);
  Environment environment{outer.files, outer.clock, outer.entropy, escapes_out ? out : outer.out, escapes_err ? err : outer.err,
                          std::make_shared<Reporter>(tool.name, escapes_out)};
  return parse_and_run(tool, arguments, environment);
}

// `castellan help [TOOL [COMMAND]]`
int run_help(std::span<const std::string> topic, Environment& environment) {
  const bool is_about_program = topic.empty() || topic[0].starts_with('-') || topic[0] == "help" || topic[0] == "version" || topic[0] == "script-names";
  if (is_about_program) return flush_output(end_with(0, usage::program_help(), environment), environment);
  const Tool* tool = find_tool(topic[0]);
  if (!tool) return end_with(1, usage::unknown_tool_message(topic[0]), environment);
  std::vector<std::string> arguments{"--help"};
  if (topic.size() > 1 && tool->run != run_class) arguments.push_back(topic[1]);
  return run_by_own_name(*tool, arguments, environment);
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

int run_tool(std::string_view name, std::span<const std::string> arguments, Environment& environment) {
  const Tool* tool = find_tool(name);
  CHECK(tool != nullptr, "there is no tool {}", name);
  return parse_and_run(*tool, arguments, environment);
}

int run(std::string_view program, std::span<const std::string> arguments, Environment& environment) {
  if (const Tool* tool = find_tool(program)) return run_as_script(*tool, arguments, environment);
  if (arguments.empty()) return end_with(1, usage::program_help(), environment);
  std::string_view command = arguments.front();
  if (command == "--help" || command == "-h" || command == "help") return run_help(arguments.subspan(1), environment);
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
  const Tool* tool = find_tool(command);
  if (!tool) return end_with(1, usage::unknown_tool_message(command), environment);
  return (command == tool->name ? run_by_own_name : run_as_script)(*tool, arguments.subspan(1), environment);
}

}  // namespace castellan::cli
