// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// One run of `castellan balance`: its options, its connection, its output, and how it waits.
// Blocks. Thread: the tool's. The code `refusal` stands for exit code 2; every other error gives 1.

#pragma once

#include <set>

#include "client/admin/topics.h"
#include "metadata/balance/planner.h"
#include "metadata/balance/throttle_marks.h"
#include "tools/arguments/parsed.h"
#include "tools/environment.h"
#include "tools/terminal.h"

namespace castellan::cli::balancer {

using namespace client::admin;
using client::outcome;

inline constexpr ErrorCode refusal = ErrorCode::OPERATION_NOT_ATTEMPTED;
// Returns a refusal that lists `lines`, or success if there are none.
Result<void> refuse_for(const Names& lines);

class Session {
 public:
  Session(const Parsed& command_line, Environment& world) : parsed(command_line), environment(world) {}
  // Checks the options. Unless --from is given, it also asks the cluster for its brokers and its settings.
  Result<void> open(std::optional<client::ClusterOptions> connection = {});

  const Parsed& parsed;
  Environment& environment;
  balance::Settings settings;
  int64_t throttle = 50 << 20;  // bytes per second, for each broker and direction
  std::optional<std::string> excluded_topics;
  Ids brokers;  // --brokers
  bool has_printed_json = false;
  // A hook of the Helm chart runs the command. Its timeout is short, so its moves go on when it ends. Its cordons are
  // marked, so that the chart removes them when the broker is wanted again.
  bool is_for_chart = false;

  bool is_offline() const { return parsed.has("from"); }
  bool is_dry_run() const { return is_offline() || parsed.has("dry-run"); }
  bool prints_json() const { return parsed.has("json"); }
  // Returns the same owner for commands with the same goal. Limits, such as the throttle, are no part of the goal.
  balance::Owner owner() const;
  Admin& admin() { return *admin_; }
  // Returns why the last request has timed out, in parentheses, or an empty string.
  std::string connection_trouble() const;

  // Prints a line of text, with --json to standard error.
  void say(std::string_view line);
  void say_once(const std::string& line);
  // A terminal shows the latest line. Other output gets one every ten seconds.
  bool is_progress_due() const;
  void show_progress(std::string_view line);

  // Refuses after Ctrl-C, and when --timeout has passed. `state` says what is unfinished.
  Result<void> check_may_continue(std::string_view state) const;
  // Checks like check_may_continue, and then waits until the next poll.
  Result<void> pause(std::string_view state) const;

 private:
  // The options replace the values of `settings`, `throttle` and `excluded_topics`.
  Result<void> read_options();
  // Returns whether the continuous mode is on.
  bool read_cluster_settings(const std::vector<Node>& nodes);

  std::unique_ptr<Admin> admin_;
  std::optional<client::Deadline> deadline_;
  Progress progress_;
  client::Deadline next_progress_ = client::Deadline::in(std::chrono::seconds(2));
  std::set<std::string> said_;
};

// "1.5 GiB".
std::string size_text(int64_t bytes);
std::string ids_text(const Ids& ids);

}  // namespace castellan::cli::balancer
