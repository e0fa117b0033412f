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
#include "common/base/time.h"
#include "tools/arguments/parsed.h"

namespace castellan::cli {

struct ShellArguments {
  // One of these two is set.
  std::string snapshot;
  std::string controllers;  // "host:port,...", without the ids of a voter list

  std::string config;
  std::optional<Offset> at_offset;
  std::optional<WallTime> at_time;
  std::vector<std::string> command;
  bool json = false;
};

Result<ShellArguments> read_shell_arguments(const Parsed& parsed, WallTime now);

}  // namespace castellan::cli
