// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include "common/base/words.h"
#include "system/io/memory/memory_file_system.h"
#include "tools/arguments/parse.h"
#include "tools/usage/help.h"

namespace castellan::cli::native_dialect_test {

const Variables address{.address = "a:1"};
const Variables both{.address = "a:1", .client_file = "f"};

Call call_of(std::string_view line, const Variables& variables = {}) {
  static std::map<std::string_view, ToolSpec> specs;
  const auto parts = words::split(line, ' ');
  const Tool& tool = *find_tool(parts[0]);
  const ToolSpec& spec = specs.try_emplace(tool.name, tool.spec()).first->second;
  Call call = parse(spec, std::vector<std::string>(parts.begin() + 1, parts.end()),
                    std::make_shared<Reporter>(tool.name, false), io::MemoryFileSystem(), variables);
  if (call.ending && call.ending->is_native_help)
    call.ending->message = usage::tool_help(tool, spec, call.ending->command);
  return call;
}

// Returns the sorted options without the default address, and then the words. Or returns what replaces the run.
std::string read(std::string_view line, const Variables& variables = {}) {
  const Call call = call_of(line, variables);
  if (call.ending) return call.ending->message;
  std::vector<std::string> parts;
  for (const auto& [name, values] : call.parsed.given) {
    for (const std::string& value : values) {
      if (value != "localhost:9092") parts.push_back(fmt::format("{}{}{}", name, value.empty() ? "" : "=", value));
    }
  }
  parts.append_range(call.parsed.positionals);
  return fmt::format("{}", fmt::join(parts, " "));
}

TEST(Declarations, each_has_an_example_and_names_only_its_own_options_and_commands) {
  for (const Tool& tool : tools()) {
    const ToolSpec spec = tool.spec();
    const NativeUse& use = spec.native;
    EXPECT_FALSE(use.examples.empty()) << tool.name;
    std::vector<std::string> known = command_names(spec);
    known.insert(known.end(), {"", "POSITIONAL"});
    for (const Option* option : options_of(spec, nullptr, Dialect::native)) {
      known.emplace_back(option->name);
      EXPECT_TRUE(FlagName::is_declared(FlagName(*option))) << "the build has not collected " << option->name;
    }
    for (const Condition& condition : {use.changes_cluster, use.takes_address, use.takes_client_file,
                                       use.plain_argument.applies, with(use.plain_argument.option)}) {
      for (const std::string_view word : words::split(condition.words, ' '))
        EXPECT_TRUE(std::ranges::contains(known, word)) << tool.name << " has no " << word;
    }
  }
}

TEST(NativeDialect, every_tool_and_command_has_help_with_exit_code_0) {
  for (const Tool& tool : tools()) {
    std::vector<std::string> starts{std::string(tool.name)};
    for (const std::string& command : command_names(tool.spec())) starts.push_back(starts.front() + " " + command);
    for (const std::string& start : starts) {
      const Ending help = call_of(start + " --help", both).ending.value();
      EXPECT_EQ(help.exit_code, 0) << start;
      EXPECT_TRUE(help.message.starts_with(fmt::format("usage: castellan {} ", tool.name))) << help.message;
      EXPECT_EQ(read(start + " -h"), help.message);
    }
    EXPECT_TRUE(read(starts.front() + " -h").contains("\nExamples:\n")) << tool.name;
  }
  EXPECT_TRUE(read("quorum --help").contains("--bootstrap-server"));
  EXPECT_TRUE(read("balance drain --help").contains("--log-dir"));
  EXPECT_TRUE(read("topics --help").contains("-b, --bootstrap-server"));
  EXPECT_EQ(read("topics help"), read("topics -h"));
  EXPECT_EQ(call_of("topics").ending.value().exit_code, 1);
  EXPECT_TRUE(read("dev --help").contains("castellan_node") && usage::program_help().contains("castellan_node"));
}

TEST(NativeDialect, lines_are_read_as_their_options) {
  const std::pair<const char*, const char*> cases[] = {
      {"topics --describe --topic -h", "describe topic=-h"},
      {"run-class kafka.tools.StorageTool --help", "kafka.tools.StorageTool --help"},
      {"completion words -- castellan topics --help", "castellan topics --help"},
      {"topics list", "list"},
      {"topics --lis", "list"},
      {"topics --topic delete describe", "describe topic=delete"},
      {"consumer-groups list --state Stable", "list state=Stable"},
      {"consumer-groups --state --group g describe", "describe group=g state"},
      {"topics list --delete --topic t", "delete list topic=t"},
      {"topics --create --topic t delete", "create topic=t delete"},
      {"topics stray --list", "list stray"},
      {"topics create a --partitions 3 b", "create name=a name=b partitions=3"},
      {"topics --describe list", "describe name=list"},
      {"consumer-groups describe a b --state", "describe group=a group=b state"},
      {"consumer-groups describe --state a b", "describe group=a group=b state"},
      {"consumer-groups --describe --group a --state Stable", "describe group=a state=Stable"},
      {"consumer-groups --describe --all-groups stray", "all-groups describe stray"},
      {"consumer-groups reset-offsets --topic a g", "group=g reset-offsets topic=a"},
      {"topics create --config a=1 t u", "config=a=1 create name=t name=u"},
      {"configs describe a", "describe topic=a"},
      {"get-offsets a.b", "topic=\\Qa.b\\E"},
      {"console-consumer --topic a --from-beginning true", "from-beginning topic=a true"},
      {"topics --describe --topic -b", "describe topic=-b"},
      {"doctor server.properties", "config=server.properties"},
      {"consume --topic orders", "topic=orders"}};
  for (const auto& [line, expected] : cases) EXPECT_EQ(read(line), expected) << line;
}

TEST(NativeDialect, mistakes_are_named) {
  const std::pair<const char*, const char*> cases[] = {
      {"topics list orders", "unexpected argument 'orders'"},
      {"topics delete a --topic b", "unexpected argument 'a'"},
      {"console-producer a b", "unexpected argument 'b'"},
      {"topics --delete --tpoic a", "Did you mean '--topic'?"},
      {"consumer-groups reset-offsets g --topic a b", "or a second value of --topic"},
      {"consumer-groups --reset-offsets --topic a b g", "or a second value of --topic"},
      {"streams-groups reset-offsets g --input-topic=a b", "or a second value of --input-topic"},
      {"topics create t --config a=1 b=2", "or a second value of --config"},
      {"groups describe g", "castellan consumer-groups"},
      {"groups --describe --group g", "castellan consumer-groups"},
      {"topics create t -p 3", "Did you mean '--partitions'?"},
      {"topics --de t", "ambiguous option: --de could match"},
      {"topics lsit", "Did you mean 'list'?"},
      {"topics fly", "The commands are: create, list,"},
      {"quorum descibe --status", "Did you mean 'describe'?"}};
  for (const auto& [line, words] : cases) {
    EXPECT_TRUE(read(line).contains(words)) << line << ": " << read(line);
    EXPECT_EQ(call_of(line).ending.value().exit_code, 1);
  }
  EXPECT_FALSE(read("configs alter --user u password=secret").contains("secret"));
  EXPECT_TRUE(call_of("topics --delete --topic a b").warning.starts_with("Warning: 'b' is ignored"));
  EXPECT_TRUE(usage::unknown_tool_message("qourum").contains("Did you mean 'quorum'?"));
  EXPECT_TRUE(usage::unknown_tool_message("perf").contains("Did you mean 'producer-perf-test' or"));
  EXPECT_FALSE(usage::unknown_tool_message("fly").contains("Did you mean"));
}

TEST(NativeDialect, every_spelling_on_the_command_line_overrides_a_variable) {
  for (const char* line :
       {"topics -b b:2 delete t", "topics list -bb:2", "quorum -b b:2 describe", "replica-verification -b=b:2",
        "topics --list --bootstrap-server=b:2", "topics --list -bootstrap-server b:2", "cluster cluster-id -b b:2",
        "cluster -Cb:2 cluster-id", "features --bootstrap-s b:2 describe", "configs --bootstrap-controller b:2",
        "produce t -X bootstrap.servers=b:2", "console-consumer t --consumer-property bootstrap.servers=b:2",
        ("producer-perf-test --topic t --num-records 1 --record-size 1 --throughput 1 --command-property acks=1 "
         "bootstrap.servers=b:2")}) {
    const std::string options = read(line, address);
    EXPECT_TRUE(options.contains("=b:2") && !options.contains("a:1")) << line << ": " << options;
  }
  EXPECT_TRUE(read("produce t -H bootstrap.servers=b:2", address).contains("bootstrap-server=a:1"));
}

TEST(NativeDialect, variables_supply_the_address_and_the_client_file) {
  EXPECT_EQ(read("topics list", both), "bootstrap-server=a:1 command-config=f list");
  EXPECT_EQ(read("topics list --bootstrap-server b:2", both), "bootstrap-server=b:2 command-config=f list");
  EXPECT_EQ(read("quorum describe --status", address), "bootstrap-server=a:1 status");
  EXPECT_EQ(read("replica-verification", address), "broker-list=a:1");
  EXPECT_EQ(read("doctor", address), "bootstrap-server=a:1");
  EXPECT_TRUE(call_of("topics list").cluster.is_default_address);
  EXPECT_FALSE(call_of("topics list", address).cluster.is_default_address);
}

TEST(NativeDialect, variables_do_not_change_what_a_command_means) {
  for (const char* line :
       {"doctor server.properties", "doctor -c server.properties --offline", "resend a.truncated",
        "balance status --from g", "quorum compare a b", "storage random-uuid", "dev --json",
        "quorum add-controller --bootstrap-server b:2", "metadata-shell -s g", "transactions --version",
        "e2e-latency b:2 t 1 all 1", "console-consumer --bootstrap-server b:2 --consumer.config g",
        "cluster cluster-id -b b:2 --config g", "cluster cluster-id -b b:2 -c g", "history --directory d"})
    EXPECT_EQ(read(line, both), read(line)) << line;
}

TEST(NativeDialect, a_changing_command_names_the_cluster_of_a_variable) {
  for (const char* line :
       {"topics delete --topic t", "console-producer --topic t", "balance drain --brokers 1", "features --upgrade-all",
        "consumer-groups reset-offsets --execute", "quorum remove 1",
        "console-consumer --topic t --command-property group.id=g", "consumer-perf-test --topic t"}) {
    const ChosenCluster cluster = call_of(line, address).cluster;
    EXPECT_EQ(cluster.origin, "Using the cluster at a:1 (CASTELLAN_BOOTSTRAP_SERVER).\n") << line;
    EXPECT_TRUE(cluster.must_be_shown) << line;
  }
  for (const char* line : {"topics list", "balance drain --brokers 1 --dry-run", "features describe", "get-offsets"})
    EXPECT_FALSE(call_of(line, address).cluster.must_be_shown) << line;
  EXPECT_EQ(call_of("topics delete --bootstrap-server b:2", address).cluster.origin, "");
  EXPECT_EQ(call_of("topics delete --bootstrap-server b:2", both).cluster.origin,
            "Using the cluster at b:2 with the client file f (CASTELLAN_COMMAND_CONFIG).\n");
}

}  // namespace castellan::cli::native_dialect_test
