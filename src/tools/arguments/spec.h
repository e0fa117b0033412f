// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The declaration of a tool's command line. The parser, the help, the man pages and the completion all come from it.
//
//   ToolSpec{.program = "kafka-storage",
//            .purpose = "Formats and inspects the log directories of a node.",
//            .commands = {{.name = "info", .help = "...", .options = {{.name = "--config", .value = "FILE"}}}}}
//
// Values. Their texts are literals.

#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace castellan::cli {

// How arguments are read, and mistakes are worded. Under a script's name a tool has the dialect of that script.
enum class Dialect : uint8_t {
  argparse,    // abbreviations, -cFILE, bundled short flags and @FILE. The last value of an option counts
  joptsimple,  // whole names after one or two dashes. Other words are ignored
  shell,       // whole names only
  native,      // `castellan TOOL`: the script's dialect, and what NativeUse describes
};

struct Option {
  // The last three accept a unit (tools/usage/quantities.h). Parsed holds their values as plain numbers.
  enum class Type : uint8_t { text, int32, int64, fraction, bytes, seconds, milliseconds };

  std::string_view name;        // "--config". The build collects each `.name = "--` for arguments/flag_name.h.
  std::string_view short_name;  // "-c"
  std::string_view value;       // what stands for the value in the help, such as "file" or "a|b". A flag has none.
  Type type = Type::text;
  std::string_view choices;  // The parser accepts only these: "0|1|-1".
  bool value_optional = false;
  std::string_view no_value_with;  // Beside this action, the native dialect takes no value for it.
  bool required = false;
  bool repeated = false;
  bool several = false;     // --option A B C
  int exclusive_group = 0;  // Only one option of a group above 0 may be given. If they are required, one must be.
  std::string_view help;
  bool is_action = false;        // It selects what the tool does: `castellan topics list` means --list.
  bool selects_command = false;  // Its command need not be named.
  bool is_own = false;           // Only the native dialect has it.
  bool is_alias = false;         // It must be written in full, so that it makes no abbreviation ambiguous.

  bool takes_value() const { return !value.empty(); }
  std::string_view shown_value() const { return choices.empty() ? value : choices; }
  bool is_for_connection() const { return name.starts_with("--bootstrap-") || name == "--command-config"; }
};

inline constexpr Option json_option{.name = "--json", .help = "Prints the result as JSON."};

struct Command {
  // What else counts as a positional argument.
  enum class Words : uint8_t {
    plain,               // nothing. One at least is required.
    optional,            // nothing
    later_unknown,       // unknown options after the first word
    rest,                // everything from the first word or unknown option on
    instead_of_options,  // nothing. Words count only in a line without options, and no option is then required.
  };

  std::string_view name;  // empty in a tool without commands
  std::string_view help;
  std::vector<Option> options;
  std::string_view positional;  // "DIR". Empty if it takes none.
  std::string_view positional_help;
  std::string_view instead_of_positional;  // an option that takes their place: "--all"
  Words words = Words::plain;
  bool is_own = false;  // Only the native dialect has it.
};

// A condition on a command line. `words` are options and commands, separated by spaces. The word POSITIONAL stands for
// any positional argument.
struct Condition {
  std::string_view words;
  bool holds_if_present = false;
};

constexpr Condition with(std::string_view words) { return {words, true}; }
constexpr Condition without(std::string_view words) { return {words, false}; }
inline constexpr Condition always = without("");
inline constexpr Condition never = with("");

struct Example {
  std::string_view purpose;
  std::string_view command;  // a line for the shell. test/e2e/tools/help_examples_test.py runs it.
};

// A word without an option before it, which stands for the value of `option`.
struct PlainArgument {
  // `quoted` is a single word for an option that takes a regular expression.
  enum Form : uint8_t { single, repeated, quoted };

  std::string_view name;  // "TOPIC". Empty if the tool has no plain argument.
  std::string_view option;
  Form form = single;
  Condition applies = always;
};

// What `castellan TOOL` adds to the script.
struct NativeUse {
  // The default is the safe one: the command prints the cluster that a variable has selected.
  Condition changes_cluster = always;
  Condition takes_address = always;      // from the environment or the default, if it has `address_option`
  Condition takes_client_file = always;  // from the environment, if it has --command-config
  std::string_view address_option = "--bootstrap-server";
  PlainArgument plain_argument;
  std::string_view note;            // a paragraph of the help
  std::string_view other_commands;  // follows the error for an unknown command or option
  std::vector<Example> examples;
  int usage_exit_code = 1;
  bool reports_absent_cluster = false;  // The tool runs also if nothing listens on the default address.
};

// Where Apache Kafka's script differs from the others of its dialect.
struct ScriptHabits {
  bool connection_may_precede_command = false;
  bool shows_help_without_arguments = false;
  int help_exit_code = 0;
  // Returns the version if the arguments ask for it. This applies to the native dialect too.
  std::string (*version_for)(std::span<const std::string> arguments) = nullptr;
  // These two are for the shell dialect.
  std::string_view usage;
  bool names_mistakes = false;
};

struct ToolSpec {
  std::string_view program;  // as the script's messages name it
  std::string_view purpose;
  Dialect dialect = Dialect::argparse;  // of the script
  std::vector<Command> commands;
  ScriptHabits script;
  NativeUse native;

  // Returns null if the tool has named commands.
  const Command* only_command() const { return commands.front().name.empty() ? &commands.front() : nullptr; }
};

// Returns the options of the command in that dialect. Without a command, returns those of all, each name once.
std::vector<const Option*> options_of(const ToolSpec& spec, const Command* command, Dialect dialect);
std::vector<const Command*> named_commands(const ToolSpec& spec, Dialect dialect);
// Returns the words that can follow `castellan TOOL`: its commands, or its actions without their dashes.
std::vector<std::string> command_names(const ToolSpec& spec);
// Returns the option's own short name, or -b for the address in the native dialect.
std::string_view short_name_of(const ToolSpec& spec, const Option& option, Dialect dialect);

}  // namespace castellan::cli
