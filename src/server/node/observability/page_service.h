// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Serves the page (doc/operations/web-page.md). HTTP shares its thread with the quorum, so all counting and asking is
// done on a thread that the first viewer starts. A few seconds after the last look its connections are closed, what it
// knew is dropped, and it sleeps.
//
// Threads: that of HTTP, but for construction, is_logging_in and destruction, which comes after that thread's end.

#pragma once

#include <thread>

#include "metadata/quorum/metadata_node.h"
#include "server/web_ui/allowed_hosts.h"
#include "system/io/transport.h"
#include "system/net/handshake_pool.h"
#include "system/net/http_listener.h"

namespace castellan::web_ui {
struct Facts;
}

namespace castellan::node {

class PageService {
 public:
  struct Parts {
    config::ServerConfigPtr config;
    std::string cluster_id;
    std::string host;  // in the address that the node prints
    io::Clock& clock;
    net::Reactor& http_reactor;
    quorum::MetadataNode& metadata;
    io::ClientTransportFactory towards_controllers, towards_brokers;
  };

  // castellan.http.page.enable; where that is not set, whether there is no authorizer.
  static bool is_enabled(const config::ServerConfig& config);
  static bool serves(std::string_view path);

  explicit PageService(Parts parts);
  ~PageService();

  // For a path that it serves.
  void handle(const net::HttpRequest& request, net::HttpListener::Answer respond);
  void close() { reactor_.stop(); }
  bool shows_records() const;
  bool is_logging_in() { return logins_.is_busy(); }

 private:
  struct Visit;

  std::optional<net::HttpAnswer> refusal_of(const net::HttpRequest& request) const;

  // On its own thread.
  void visit(const quorum::QuorumReport& report);
  void look(const net::HttpRequest& request, net::HttpListener::Answer respond);
  void tick();
  web_ui::Facts facts() const;

  Parts parts_;
  std::optional<web_ui::AllowedHosts> allowed_hosts_;         // on loopback, or with the record view
  std::shared_ptr<bool> pending_ = std::make_shared<bool>();  // each request for the page's thread holds a copy
  net::Reactor reactor_;
  net::HandshakePool logins_{2};
  std::unique_ptr<Visit> visit_;  // while somebody looks
  std::jthread thread_;
};

}  // namespace castellan::node
