// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Serves history.json. Each request reads the node's whole metadata log, so one at a time does that, on a thread that
// the first one starts.
//
// Owner: PageService. The thread of HTTP, but for construction and destruction.

#pragma once

#include <atomic>
#include <thread>

#include "metadata/quorum/metadata_node.h"
#include "server/node/observability/viewer.h"
#include "system/net/reactor.h"

namespace castellan::node {

class HistoryService {
 public:
  // The references outlive it.
  HistoryService(const config::ServerConfig& config, net::Reactor& http_reactor, quorum::MetadataNode& metadata);
  ~HistoryService() { close(); }

  void handle(const std::string& query, Viewer viewer, net::HttpListener::Answer respond);
  void close();

 private:
  const std::string folder_;
  net::Reactor& http_reactor_;
  quorum::MetadataNode& metadata_;
  const std::unique_ptr<io::FileSystem> files_;
  size_t waiting_ = 0;
  std::atomic<bool> is_closed_ = false;
  net::Reactor reactor_;
  std::jthread thread_;
};

}  // namespace castellan::node
