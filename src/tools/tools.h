// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The table of tools. A tool is a row: `castellan NAME ...` and, through a link beside the program, Kafka's own script name run its function.
// A new tool is a file with its declaration (tools/arguments/spec.h) and a row in tools.cc.

#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "tools/environment.h"
#include "tools/arguments/parsed.h"

namespace castellan::cli {

// The parts of `castellan --help`, in its order.
enum class ToolGroup : uint8_t { nodes, records, groups, settings, operation, recovery, tests, installation };

struct Tool {
  std::string_view name;     // "storage"
  std::string_view script;   // "kafka-storage.sh"; "" when Kafka has no such script
  ToolGroup group;
  std::string_view summary;  // one line
  int (*run)(Parsed& parsed, Environment& environment);  // the exit code
  ToolSpec (*spec)();

  std::vector<std::string_view> script_names() const;  // with and without .sh
};

std::span<const Tool> tools();
const Tool* find_tool(std::string_view name);  // by any of its names; null when there is none

// Runs the tool that `program` (the name this process was started under) or the first argument names. Returns the exit code:
// 0 also for --help and version, 1 for an unknown name. Under a script's name a tool behaves as Apache Kafka's does. `castellan NAME` reads
// the native dialect (tools/arguments/spec.h), and reports in its own way (tools/arguments/reporter.h).
int run(std::string_view program, std::span<const std::string> arguments, Environment& environment);

// Runs a tool as a step of the one that owns `environment`, in the same dialect.
int run_tool(std::string_view name, std::span<const std::string> arguments, Environment& environment);

// Two functions per tool, in a file of its own name.
int run_dev(Parsed& parsed, Environment& environment);
int run_server(Parsed& parsed, Environment& environment);
int run_stop(Parsed& parsed, Environment& environment);
int run_storage(Parsed& parsed, Environment& environment);
int run_quorum(Parsed& parsed, Environment& environment);
int run_features(Parsed& parsed, Environment& environment);
int run_cluster(Parsed& parsed, Environment& environment);
int run_history(Parsed& parsed, Environment& environment);
int run_backup(Parsed& parsed, Environment& environment);
int run_balance(Parsed& parsed, Environment& environment);
int run_dump_log(Parsed& parsed, Environment& environment);
int run_salvage(Parsed& parsed, Environment& environment);
int run_metadata_shell(Parsed& parsed, Environment& environment);
int run_config_doc(Parsed& parsed, Environment& environment);
int run_container(Parsed& parsed, Environment& environment);
int run_doctor(Parsed& parsed, Environment& environment);
int run_pod(Parsed& parsed, Environment& environment);
int run_man(Parsed& parsed, Environment& environment);
int run_class(Parsed& parsed, Environment& environment);
int run_completion(Parsed& parsed, Environment& environment);

ToolSpec dev_spec();
ToolSpec server_spec();
ToolSpec stop_spec();
ToolSpec storage_spec();
ToolSpec quorum_spec();
ToolSpec features_spec();
ToolSpec cluster_spec();
ToolSpec history_spec();
ToolSpec backup_spec();
ToolSpec balance_spec();
ToolSpec dump_log_spec();
ToolSpec salvage_spec();
ToolSpec metadata_shell_spec();
ToolSpec config_doc_spec();
ToolSpec container_spec();
ToolSpec doctor_spec();
ToolSpec pod_spec();
ToolSpec man_spec();
ToolSpec run_class_spec();
ToolSpec completion_spec();

}  // namespace castellan::cli
