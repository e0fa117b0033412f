// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/run_class.h"

#include <algorithm>

#include "tools/exceptions.h"
#include "tools/tools.h"

namespace castellan::cli {
namespace {

struct MainClass {
  std::string_view name;  // without the package, which most of them have changed over the releases
  std::string_view tool;
};
constexpr MainClass main_classes[] = {
    {"AclCommand", "acls"},
    {"BrokerApiVersionsCommand", "broker-api-versions"},
    {"ClientMetricsCommand", "client-metrics"},
    {"ClusterTool", "cluster"},
    {"ConfigCommand", "configs"},
    {"ConsoleConsumer", "console-consumer"},
    {"ConsoleProducer", "console-producer"},
    {"ConsoleShareConsumer", "console-share-consumer"},
    {"ConsumerGroupCommand", "consumer-groups"},
    {"ConsumerPerformance", "consumer-perf-test"},
    {"DelegationTokenCommand", "delegation-tokens"},
    {"DeleteRecordsCommand", "delete-records"},
    {"DumpLogSegments", "dump-log"},
    {"EndToEndLatency", "e2e-latency"},
    {"FeatureCommand", "features"},
    {"GetOffsetShell", "get-offsets"},
    {"GroupsCommand", "groups"},
    {"Kafka", "server"},
    {"LeaderElectionCommand", "leader-election"},
    {"LogDirsCommand", "log-dirs"},
    {"MetadataQuorumCommand", "quorum"},
    {"MetadataShell", "metadata-shell"},
    {"ProducerPerformance", "producer-perf-test"},
    {"ReassignPartitionsCommand", "reassign-partitions"},
    {"ReplicaVerificationTool", "replica-verification"},
    {"ShareConsumerPerformance", "share-consumer-perf-test"},
    {"ShareGroupCommand", "share-groups"},
    {"StorageTool", "storage"},
    {"StreamsGroupCommand", "streams-groups"},
    {"StreamsResetter", "streams-application-reset"},
    {"TopicCommand", "topics"},
    {"TransactionsCommand", "transactions"},
    {"VerifiableConsumer", "verifiable-consumer"},
    {"VerifiableProducer", "verifiable-producer"},
    {"VerifiableShareConsumer", "verifiable-share-consumer"},
};

std::string run_class_help() {
  return "usage: kafka-run-class.sh [-daemon] [-name NAME] [-loggc] CLASS [ARGUMENT...]\n" +
         entries_text(run_class_manual());
}

}  // namespace

Result<std::vector<std::string>> command_of_class(std::span<const std::string> given) {
  bool background = false;
  size_t at = 0;
  for (; at < given.size(); ++at) {
    if (given[at] == "-daemon") background = true;
    else if (given[at] == "-name") ++at;
    else if (given[at] != "-loggc") break;
  }
  if (at >= given.size()) return mistake("kafka-run-class.sh: name a class");
  const std::string_view java_class = given[at];
  const auto* found = std::ranges::find(main_classes, java_class.substr(java_class.rfind('.') + 1), &MainClass::name);
  if (found == std::end(main_classes))
    return mistake("kafka-run-class.sh: there is no JVM here to run '{}'; castellan --help lists the tools",
                   java_class);
  if (background && found->tool != "server") return mistake("kafka-run-class.sh: -daemon applies only to kafka.Kafka");
  std::vector<std::string> command{std::string(found->tool)};
  if (background) command.emplace_back("-daemon");
  for (const std::string& argument : given.subspan(at + 1)) command.push_back(argument);
  return command;
}

Manual run_class_manual() {
  return {"Runs the tool that replaces a main class of Apache Kafka, such as org.apache.kafka.tools.GetOffsetShell.",
          {{.entries = {{"-daemon", "", "", "Runs kafka.Kafka in the background."},
                        {"-name", "", "NAME", "Has no effect."},
                        {"-loggc", "", "", "Has no effect."}},
            .positional = "CLASS [ARGUMENT...]"}}};
}

int run_class(std::span<const std::string> arguments, Environment& environment) {
  if (arguments.empty()) return end_with(1, run_class_help(), environment);
  if (arguments.front() == "--help") return end_with(0, run_class_help(), environment);
  const auto command = command_of_class(arguments);
  if (!command) return end_with(1, command.error().message + "\n", environment);
  // Under the script's name, so that the tool behaves as Apache Kafka's does.
  return run(find_tool(command->front())->script, std::span(*command).subspan(1), environment);
}

}  // namespace castellan::cli
