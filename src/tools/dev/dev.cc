// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// `castellan dev`: prepares a data folder, starts its nodes, waits until they are ready, and runs until it is stopped.
// The exit code is 0 after a stop signal, and 1 if the start fails or every node has ended and one has failed.

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <deque>
#include <fstream>
#include <ostream>

#include "common/config/mask_secrets.h"
#include "tools/dev/local_cluster.h"
#include "tools/dev/node_processes.h"
#include "tools/dev/options.h"
#include "tools/dev/readiness.h"
#include "tools/dev/summary.h"
#include "tools/dev/temporary_folder.h"
#include "tools/exceptions.h"
#include "tools/tools.h"

namespace castellan::cli::dev {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds check_interval_min{2};
constexpr milliseconds check_interval_max{200};
constexpr size_t log_lines_shown = 5;
constexpr size_t crash_lines_max = 1000;  // other threads may log during a stack trace

// After a crash they begin shortly before the stack trace, where the node has printed the reason.
std::string last_lines(const std::string& path) {
  std::deque<std::string> lines;
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) {
    lines.push_back(line);
    if (lines.size() > crash_lines_max) lines.pop_front();
  }
  const auto trace = std::find(lines.rbegin(), lines.rend(), "Stack trace:");
  const size_t trace_lines = trace == lines.rend() ? 0 : static_cast<size_t>(trace - lines.rbegin()) + 1;
  while (lines.size() > trace_lines + log_lines_shown) lines.pop_front();
  std::string text;
  for (const std::string& line : lines) text += "\n  " + line;
  return text;
}

class Supervisor {
 public:
  Supervisor(const Options& options, const LocalCluster& cluster, NodeProcesses& processes, Environment& environment)
      : options_(options), cluster_(cluster), processes_(processes), environment_(environment) {}

  // Returns the exit code. No node is running afterwards.
  int run() {
    const Result<void> served = serve();
    if (!served) warn(served.error().message);
    // Data that is about to be deleted needs no clean shutdown.
    if (is_temporary()) processes_.kill();
    const bool has_failed = !served || (!is_stopping_ && has_node_failed_);
    has_node_failed_ = false;
    report(processes_.stop());
    return has_failed || has_node_failed_ ? 1 : 0;
  }

 private:
  bool is_temporary() const { return options_.data_folder.empty(); }
  bool logs_to_console() const { return cluster_.nodes.size() == 1 && !options_.prints_json; }
  bool is_over() const { return is_stopping_ || !processes_.is_any_running(); }

  void warn(std::string_view text) const {
    environment_.err << fmt::format("castellan dev: {}\n", config::mask_secrets(text));
  }

  Result<void> serve() {
    // Such as a mistyped key. Nobody would read it in a log file.
    for (const std::string& warning : cluster_.nodes.front().config.warnings) {
      if (!logs_to_console()) warn(warning);
    }
    for (const LocalNode& node : cluster_.nodes) {
      const auto output = logs_to_console() ? std::nullopt : std::optional(node.output_file());
      TRY_VOID(processes_.start(node.server_arguments(), output, environment_));
    }
    Result<void> ready = wait_until_ready();
    if (is_over()) return {};
    // Without these options nothing was promised, and a damaged or secured cluster is still of use to its owner.
    if (!ready && (options_.prints_json || !options_.topics.empty())) return ready;
    if (!ready) warn(ready.error().message);
    environment_.out << (options_.prints_json ? json_summary(cluster_, processes_)
                                              : text_summary(cluster_, processes_, is_temporary()));
    if (!environment_.out.flush() && options_.prints_json) return mistake("cannot write to standard output");
    while (!is_over()) handle_events(std::nullopt);
    return {};
  }

  Result<void> wait_until_ready() {
    Readiness readiness(cluster_, options_.topics);
    const auto start = std::chrono::steady_clock::now();
    while (true) {
      Result<void> ready = readiness.check();
      const auto elapsed = std::chrono::duration_cast<milliseconds>(std::chrono::steady_clock::now() - start);
      handle_events(ready ? milliseconds(0) : std::clamp(elapsed / 50, check_interval_min, check_interval_max));
      if (has_node_ended_) return mistake("a node has ended before the cluster was ready");
      if (ready || is_stopping_ || Readiness::is_permanent(ready.error())) return ready;
      if (elapsed >= options_.timeout) {
        return mistake("the cluster is not ready after {} s (--timeout): {}{}", options_.timeout.count(),
                       ready.error().message, log_excerpt(cluster_.nodes.front()));
      }
    }
  }

  void handle_events(std::optional<milliseconds> timeout) {
    const NodeProcesses::Events events = processes_.wait(timeout);
    is_stopping_ |= events.asks_to_stop;
    has_node_ended_ |= !events.exits.empty();
    report(events.exits);
  }

  void report(const std::vector<NodeProcesses::Exit>& exits) {
    for (const NodeProcesses::Exit& exit : exits) {
      if (exit.is_clean) continue;
      has_node_failed_ = true;
      const LocalNode& node = cluster_.nodes[exit.index];
      warn(fmt::format("node {} {}{}", node.config.node_id, exit.text, exit.is_killed ? "" : log_excerpt(node)));
    }
  }

  // A temporary folder is deleted with its logs.
  std::string log_excerpt(const LocalNode& node) const {
    if (logs_to_console()) return {};
    return fmt::format("\nThe end of {}:{}", node.output_file(), last_lines(node.output_file()));
  }

  const Options& options_;
  const LocalCluster& cluster_;
  NodeProcesses& processes_;
  Environment& environment_;
  bool is_stopping_ = false;
  bool has_node_ended_ = false;
  bool has_node_failed_ = false;
};

Result<int> run_nodes(const Parsed& parsed, Environment& environment) {
  TRY(const Options options, read_options(parsed));
  TRY(const auto processes, NodeProcesses::open(options.stops_on_eof));
  std::unique_ptr<TemporaryFolder> temporary;
  if (options.data_folder.empty()) {
    TRY(temporary, TemporaryFolder::create(environment));
  }
  PortReservations ports;
  TRY(const LocalCluster cluster,
      prepare_cluster(options, temporary ? temporary->path() : options.data_folder, ports, environment));
  return Supervisor(options, cluster, *processes, environment).run();
}

}  // namespace
}  // namespace castellan::cli::dev

namespace castellan::cli {

Manual dev_manual() { return dev::dev_command_line().manual(); }

int run_dev(std::span<const std::string> arguments, Environment& environment) {
  const Parsed parsed = dev::dev_command_line().parse(arguments, environment.files);
  if (parsed.exit_code) return end_with(*parsed.exit_code, parsed.message, environment);
  const Result<int> exit_code = dev::run_nodes(parsed, environment);
  if (exit_code) return *exit_code;
  return end_with(1, fmt::format("castellan dev: {}\n", config::mask_secrets(exit_code.error().message)), environment);
}

}  // namespace castellan::cli
