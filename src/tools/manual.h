// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a tool says of itself. Both parsers (tools/flag_line.h, tools/command_line.h) make it of the table that they
// parse by and print as --help; the help of `castellan NAME` (tools/usage), man pages and shell completion
// (tools/manual) are made of it.

#pragma once

#include <string>
#include <vector>

namespace castellan::cli {

struct Manual {
  struct Entry {
    std::string name;        // "--config"
    std::string short_name;  // "-c", or empty
    std::string value;       // what stands for its value; empty: it has none. "a|b" lists all that it may be.
    std::string help;
    bool is_value_optional = false;
    bool is_required = false;
    bool is_action = false;  // see Flag::is_action
    bool is_own = false;     // see Flag::is_own
  };
  struct Section {
    std::string command;  // empty for a tool without subcommands
    std::string help;
    std::vector<Entry> entries;
    std::string positional = {};
    std::string positional_help = {};
    bool is_own = false;  // Apache Kafka's script lacks the command
  };

  std::string purpose;
  std::vector<Section> sections;
  bool accepts_abbreviations = false;  // --boot for --bootstrap-server, -cFILE and @FILE
};

// As --help, for a tool of one section that reads its arguments itself.
std::string entries_text(const Manual& manual);

}  // namespace castellan::cli
