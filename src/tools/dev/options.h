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
#include "tools/arguments/parsed.h"

namespace castellan::cli::dev {

struct TopicRequest {
  std::string name;
  int32_t partitions = -1;  // -1 is the broker's num.partitions
  config::ConfigMap settings = {};
};

struct User {
  std::string name;
  std::string password;
};

struct ContainerAddress {
  std::string host;              // the advertised name or IPv4 address
  std::optional<uint16_t> port;  // of the first node. 0 asks for free ports
};

struct Options {
  std::optional<int> node_count;
  std::optional<uint16_t> port;       // 0 asks for free ports
  std::optional<uint16_t> http_port;  // 0 asks for free ports
  bool has_web_page = true;
  std::string data_folder;  // empty for a temporary folder
  std::vector<TopicRequest> topics;
  config::ConfigMap overrides;
  std::vector<User> users;
  bool has_tls = false;
  bool has_acls = false;
  std::optional<ContainerAddress> container;
  std::string logs_folder;  // empty for each node's own folder
  bool logs_to_console = false;
  bool has_tiered_storage = false;
  bool prints_json = false;
  bool stops_on_eof = false;
  bool reads_commands = false;
  std::chrono::seconds timeout{60};

  const User* first_user() const { return users.empty() ? nullptr : &users.front(); }
  bool is_secured() const { return has_tls || !users.empty(); }
};

// An error names the option and its value.
Result<Options> read_options(const Parsed& parsed);

}  // namespace castellan::cli::dev
