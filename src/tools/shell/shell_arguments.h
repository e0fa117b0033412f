// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The command line of kafka-metadata-shell.sh: Apache Kafka's, KIP-631's --controllers and --config, and the other
// tools' --bootstrap-controller and --command-config.

#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "common/base/ids.h"
#include "common/base/result.h"

namespace castellan::cli {

struct ShellArguments {
  // One of these two is set, unless help is.
  std::string snapshot;
  std::string controllers;  // "host:port,...", without the ids of a voter list

  std::string config;
  std::optional<Offset> at_offset;
  std::vector<std::string> command;
  bool json = false;
  bool help = false;
};

Result<ShellArguments> parse_shell_arguments(std::span<const std::string> given);

}  // namespace castellan::cli
