// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Gives `castellan TOOL` the address and the client file that its command line lacks. The address comes from a
// property, the environment, the client file or the default, in that order. It reads the client file.

#pragma once

#include "tools/arguments/parsed.h"

namespace castellan::cli {

inline constexpr const char* address_variable = "CASTELLAN_BOOTSTRAP_SERVER";
inline constexpr const char* client_file_variable = "CASTELLAN_COMMAND_CONFIG";

// An empty variable counts as unset.
struct Variables {
  std::string address;
  std::string client_file;

  static Variables of_this_process();
};

struct ChosenCluster {
  std::string origin;          // "Using the cluster at ...". Empty if the command line says it all.
  bool must_be_shown = false;  // Otherwise `origin` is shown only after a failure.
  bool is_default_address = false;
};

ChosenCluster add_connection_defaults(const Command& command, const Variables& variables, Parsed& parsed);

}  // namespace castellan::cli
