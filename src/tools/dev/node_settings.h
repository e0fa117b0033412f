// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The text of a node's server.properties. New files come from the examples in config/, which are compiled in.
// An existing file may have been edited, so it is changed in place and never written again. Pure.

#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "system/io/channel.h"

namespace castellan::cli::dev {

struct NodeAddresses {
  std::string host;
  uint16_t client_port = 0;
  uint16_t controller_port = 0;  // 0 if the file has no such listener on `host`
};

// `folder` is the node's folder.
std::string single_node_settings(const NodeAddresses& addresses, std::string_view folder);
std::string cluster_node_settings(int id, const NodeAddresses& addresses, std::span<const io::Endpoint> controllers,
                                  std::string_view folder);
// Unchanged if the text already enables or disables tiered storage.
std::string with_tiered_storage(std::string text, std::string_view bucket);

// Replaces each line that gives the key its present value. A value that continues on another line is not replaced.
std::string with_setting(std::string_view text, const std::string& key, std::string_view value);

// Nothing unless the first listener is PLAINTEXT on localhost or 127.0.0.1, as in a new file.
std::optional<NodeAddresses> addresses_in(std::string_view text);
// Replaces both ports wherever they follow the host.
std::string with_ports(std::string_view text, const NodeAddresses& from, uint16_t client_port,
                       uint16_t controller_port);

}  // namespace castellan::cli::dev
