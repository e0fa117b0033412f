// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Arguments of the tools that have subcommands (kafka-storage, kafka-features, kafka-metadata-quorum...), read as Kafka's parser reads them:
// unique beginnings of long options, -fVALUE and --option=VALUE, bundled short flags, `@FILE` for arguments from a file (one a line), and its
// words for mistakes.
//
//   const CommandLine line{"kafka-storage", "The Kafka storage tool.", {{"info", "...", {{.name = "--config", .short_name = "-c", ...}}}}};
//   Parsed parsed = line.parse(arguments, environment.files);
//   if (parsed.exit_code) return end_with(*parsed.exit_code, parsed.message, environment);
//   parsed.value("--config")
//
// A tool without subcommands has one command, whose name is empty.
// Pure, but for the files that `@` names.

#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "tools/environment.h"
#include "tools/flag_name.h"
#include "tools/manual.h"

namespace castellan::cli {

struct Option {
  enum class Kind { flag, value, repeated, several };  // several: --option A B C
  // The last three accept a unit (tools/usage/quantities.h). Parsed holds their values as plain numbers.
  enum class Type { text, int32, int64, fraction, bytes, seconds, milliseconds };

  std::string_view name;        // "--config"
  std::string_view short_name;  // "-c"
  Kind kind = Kind::flag;
  bool required = false;
  int exclusive_group = 0;      // of the options with one number above 0 only one may be given; if they are required, one must
  std::string_view help;
  Type type = Type::text;
  std::string_view choices = {};  // all that its value may be: "0|1|-1"
  // A spelling that Apache Kafka lacks. It must be written in full, so that it makes no abbreviation of another option ambiguous.
  bool is_alias = false;
};

inline constexpr Option alias_option(std::string_view name, Option::Kind kind, std::string_view help) {
  return {.name = name, .short_name = "", .kind = kind, .help = help, .is_alias = true};
}

inline constexpr Option json_option{"--json", "", Option::Kind::flag, false, 0, "Prints the result as JSON."};

struct Command {
  std::string_view name;
  std::string_view help;
  std::vector<Option> options;
  // What may be given beside options, one or more times: "DIR". Empty: nothing.
  std::string_view positional = {};
  std::string_view positional_help = {};
  std::string_view instead_of_positional = {};  // a flag that takes their place: "--all"
};

struct Parsed {
  std::string command;
  std::map<std::string_view, std::vector<std::string>> given;  // by the option's name; a flag has no values
  std::vector<std::string> positionals;

  // Set when the tool should say `message` and end: 0 for help (to standard output), 1 for a mistake (to standard error).
  std::optional<int> exit_code;
  std::string message;

  bool has(OptionName option) const { return given.contains(option); }
  std::optional<std::string> value(OptionName option) const;
  int64_t number(OptionName option, int64_t otherwise) const;  // of an option of a whole-number type
  const std::vector<std::string>& values(OptionName option) const;  // in the order given
};

class CommandLine {
 public:
  CommandLine(std::string_view program, std::string_view description, std::vector<Command> commands)
      : program_(program), description_(description), commands_(std::move(commands)) {}

  Parsed parse(std::span<const std::string> arguments, const io::FileSystem& files) const;
  Manual manual() const;
  // Of a command; with none, of the tool.
  std::string help(const Command* command = nullptr) const;
  // The usage line and "PROGRAM: error: TEXT", for a mistake that the tool finds itself.
  std::string error_text(std::string_view text, const Command* command = nullptr) const;

 private:
  std::string usage(const Command* command) const;
  const Command* only_command() const;

  std::string_view program_;
  std::string_view description_;
  std::vector<Command> commands_;
};

}  // namespace castellan::cli
