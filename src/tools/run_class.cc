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

}  // namespace

Result<std::vector<std::string>> command_of_class(const Parsed& parsed) {
  if (parsed.positionals.empty()) return mistake("kafka-run-class.sh: name a class");
  const bool background = parsed.has("daemon");
  const std::string_view java_class = parsed.positionals.front();
  const auto* found = std::ranges::find(main_classes, java_class.substr(java_class.rfind('.') + 1), &MainClass::name);
  if (found == std::end(main_classes))
    return mistake("kafka-run-class.sh: there is no JVM here to run '{}'; castellan --help lists the tools",
                   java_class);
  if (background && found->tool != "server") return mistake("kafka-run-class.sh: -daemon applies only to kafka.Kafka");
  std::vector<std::string> command{std::string(found->tool)};
  if (background) command.emplace_back("-daemon");
  for (const std::string& argument : std::span(parsed.positionals).subspan(1)) command.push_back(argument);
  return command;
}

ToolSpec run_class_spec() {
  return {
      .program = "kafka-run-class.sh",
      .purpose =
          "Runs the tool that replaces a main class of Apache Kafka, such as org.apache.kafka.tools.GetOffsetShell.",
      .dialect = Dialect::shell,
      .commands = {{.options = {{.name = "-daemon", .help = "Runs kafka.Kafka in the background."},
                                {.name = "-name", .value = "NAME", .help = "Has no effect."},
                                {.name = "-loggc", .help = "Has no effect."},
                                {.name = "--help", .help = "Shows the help."}},
                    .positional = "CLASS [ARGUMENT...]",
                    .words = Command::Words::rest}},
      .script = {.usage = "usage: kafka-run-class.sh [-daemon] [-name NAME] [-loggc] CLASS [ARGUMENT...]",
                 .names_mistakes = true},
      .native = {.examples = {{"Run the storage tool by its Java class",
                               "castellan run-class kafka.tools.StorageTool random-uuid"}}}};
}

int run_class(Parsed& parsed, Environment& environment) {
  if (parsed.given.empty() && parsed.positionals.empty())
    return end_with(1, parsed.usage("name a class").error().message + "\n", environment);
  const auto command = command_of_class(parsed);
  if (!command) return end_with(1, command.error().message + "\n", environment);
  // Under the script's name, so that the tool behaves as Apache Kafka's does.
  return run(find_tool(command->front())->script, std::span(*command).subspan(1), environment);
}

}  // namespace castellan::cli
