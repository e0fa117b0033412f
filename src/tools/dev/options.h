// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The command line of `castellan dev`. Pure.

#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/config/properties.h"
#include "tools/command_line.h"

namespace castellan::cli::dev {

struct TopicRequest {
  std::string name;
  int32_t partitions = -1;  // -1 is the broker's num.partitions
};

struct Options {
  std::optional<int> node_count;
  std::optional<uint16_t> port;       // 0 asks for free ports
  std::optional<uint16_t> http_port;  // 0 asks for free ports
  bool has_web_page = true;
  std::string data_folder;  // empty for a temporary folder
  std::vector<TopicRequest> topics;
  config::ConfigMap overrides;
  bool has_tiered_storage = false;
  bool prints_json = false;
  bool stops_on_eof = false;
  std::chrono::seconds timeout{60};
};

CommandLine dev_command_line();

// An error names the option and its value.
Result<Options> read_options(const Parsed& parsed);

}  // namespace castellan::cli::dev
