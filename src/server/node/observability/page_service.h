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
#include "server/node/observability/history_service.h"
#include "server/node/observability/viewer.h"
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
    io::Clock& clock;
    net::Reactor& http_reactor;
    quorum::MetadataNode& metadata;
    io::ClientTransportFactory towards_controllers, towards_brokers;
  };

  static bool serves(std::string_view path);
  // Returns the markup, script or style at the path. These contain no data, so they need no login.
  static std::optional<net::HttpAnswer> file(std::string_view path);
  // Adds the headers that confine the page in a browser.
  static net::HttpAnswer for_browsers(net::HttpAnswer response);

  explicit PageService(Parts parts);
  ~PageService();

  // Serves a path that is no file, within the viewer's rights.
  void handle(const net::HttpRequest& request, Viewer viewer, net::HttpListener::Answer respond);
  void close() {
    reactor_.stop();
    history_.close();
  }
  bool requires_login() const { return requires_login_; }
  bool shows_records() const;
  bool is_logging_in() { return logins_.is_busy(); }

 private:
  struct Visit;

  std::optional<net::HttpAnswer> refusal_of(const net::HttpRequest& request) const;

  // On its own thread.
  void visit(const quorum::QuorumReport& report);
  void look(const net::HttpRequest& request, const Viewer& viewer, net::HttpListener::Answer respond);
  void tick();
  web_ui::Facts facts() const;

  Parts parts_;
  const bool requires_login_;
  std::shared_ptr<bool> pending_ = std::make_shared<bool>();  // each request for the page's thread holds a copy
  HistoryService history_{*parts_.config, parts_.http_reactor, parts_.metadata};
  net::Reactor reactor_;
  net::HandshakePool logins_{2};
  std::unique_ptr<Visit> visit_;  // while somebody looks
  std::jthread thread_;
};

}  // namespace castellan::node
