// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the node that serves the page knows without asking another, at one moment. A value.

#pragma once

#include <set>

#include "common/config/server_config.h"
#include "metadata/image/image.h"
#include "system/io/channel.h"

namespace castellan::web_ui {

// A node that is only a controller has no login at the brokers, so it cannot read records.
inline bool shows_records(const config::ServerConfig& config) {
  return config.is_broker && config.values.boolean("castellan.http.page.records.enable");
}

struct Facts {
  config::ServerConfigPtr config;
  std::string cluster_id;
  image::ImagePtr image;
  NodeId leader = no_node;  // the leader of the quorum
  Epoch epoch;
  Offset high_watermark{-1};
  std::set<NodeId> voters;
  std::map<NodeId, io::Endpoint> controllers;  // voters and others, on the quorum's listener
  std::vector<std::string> doubts;             // why the image may be outdated

  // On the listener between brokers. None on a node that is no broker: it has no login for that.
  std::optional<io::Endpoint> way_to_broker(NodeId id) const {
    const auto* broker = config->is_broker ? image->cluster.broker(id) : nullptr;
    const auto* listener = broker ? broker->endpoint(config->inter_broker_listener_name) : nullptr;
    if (!listener) return std::nullopt;
    return io::Endpoint{listener->host, listener->port};
  }
};

}  // namespace castellan::web_ui
