// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// One run of an admin tool: its arguments, its cluster, its output; and what such a tool consists of.
//
// A tool says what it finds twice: print() in Kafka's form, and row() for --json, which prints the rows as one array at
// the end and none of the text.

#pragma once

#include "tools/admin/hash_order.h"
#include "tools/admin/lists.h"
#include "tools/admin/tools.h"
#include "tools/admin_connection.h"
#include "tools/arguments/parsed.h"
#include "tools/exceptions.h"
#include "tools/json.h"
#include "tools/terminal.h"

namespace castellan::cli::admin {

using client::outcome;

class Invocation {
 public:
  Invocation(Parsed values, Environment& world);

  Parsed given;
  Environment& environment;
  Progress progress;
  config::ConfigMap defaults;   // for what --command-config does not say
  config::ConfigMap overrides;  // of what it does
  int exit_code = 0;            // set by a tool that goes on after a failure

  bool has(FlagName flag) const { return given.has(flag); }
  std::string value(FlagName flag) const { return given.value(flag); }
  Names list(FlagName flag) const;  // the values of an option that may be repeated and hold commas
  bool is_native() const { return environment.reporter->is_native(); }
  void note_failure() { environment.reporter->note_failure(); }
  std::string for_output(std::string_view text) const { return environment.reporter->for_output(text); }
  std::string for_message(std::string_view text) const { return environment.reporter->for_message(text); }
  std::string text_of(const Error& error) const { return exception_text(error, *environment.reporter); }
  bool json() const { return has("json"); }

  // Reads --bootstrap-server or --bootstrap-controller, and --command-config. Sends nothing.
  Result<void> prepare_admin();
  Admin& admin() { return *admin_; }
  // Takes an option for --command-config, with Kafka's warning.
  Result<void> accept_old_config_option(FlagName flag);

  template <class... Arguments>
  void print(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
    write(false, format, fmt::make_format_args(arguments...));
  }
  template <class... Arguments>
  void warn(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
    write(true, format, fmt::make_format_args(arguments...));
  }
  void row(const Json& row);

  // A usage error that shows only during the work: to standard error, whatever the tool does with other errors.
  std::unexpected<Error> usage(std::string_view text);

  // An error as a line for standard error: with its class, and why it timed out if it did.
  std::string explained(const Error& error) const;
  // The exit code. `report` as in AdminTool.
  int end(const Result<void>& done, int (*report)(Invocation&, const Error&) = nullptr);

 private:
  void write(bool to_error, fmt::string_view format, fmt::format_args arguments);

  std::unique_ptr<Admin> admin_;
  Json rows_ = Json::array();
  bool misused_ = false;
};

inline constexpr FlagName every_run;

struct AdminTool {
  std::string_view program;
  std::string_view purpose;
  std::span<const Option> flags;  // --bootstrap-server, --command-config and --json come by themselves
  bool controllers = false;       // whether it has --bootstrap-controller
  // With these options it changes nothing, and has --json. `every_run` for a tool that never does.
  std::vector<FlagName> looking;
  const char* what_stays = "What the cluster has accepted stays; nothing is undone.";  // after Ctrl-C

  Result<void> (*check)(Invocation&);  // checks the arguments; errors go to standard error
  Result<void> (*act)(Invocation&);
  // Prints an error of act() as Kafka's tool does, and returns the exit code. None: to standard error, and 1.
  // It is not called with --json, or under the tool's own name.
  int (*report)(Invocation&, const Error&) = nullptr;
  NativeUse native;
};

// As several tools report: "Error while executing WHAT command : ..." on standard output.
int report_while_executing(std::string_view what, Invocation& run, const Error& error);

// The file that an option names: an object whose "version", if it has one, is 1.
Result<JsonNode> read_json_file(const std::string& path);
// {"topic": ..., "partition": ...}
Result<Partition> partition_in(const JsonNode& node);
Json json_of(const Partition& partition);

}  // namespace castellan::cli::admin
