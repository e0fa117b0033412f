// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a node tells those who watch it over HTTP (castellan.http.address):
//
//   /metrics   everything that is counted, in Prometheus' text form (doc/reference/metrics.md)
//   /ready     200 "ready", or 503 with a line for each thing that is missing
//   /ready?scope=node   as /live on a node that needs other nodes for a quorum leader, otherwise as /ready
//   /in-sync   the same, with the further conditions of server/node/observability/in_sync.h
//   /live      200 while the process serves its network loop
//   /          the page (server/node/observability/page_service.h)
//
// The three health checks need neither TLS nor a login, so probes work however the rest is secured.
//
// An answer asks the loops for what they alone know, one after the other, so nothing is kept up to date for nobody. When the
// broker's loop hangs, the responses say so, and /metrics lacks what only that loop knows.
//
// Threads: open and close on the main thread; requests on the quorum's reactor. Outlived by the node's loops.

#pragma once

#include <atomic>
#include <memory>

#include "common/config/server_config.h"
#include "server/node/threads/worker_thread.h"
#include "system/io/clock.h"
#include "common/metrics/registry.h"
#include "system/net/http_listener.h"
#include "server/node/observability/http_login.h"
#include "server/node/observability/page_service.h"
#include "server/web_ui/allowed_hosts.h"
#include "metadata/quorum/metadata_node.h"
#include "metadata/quorum/report.h"

namespace castellan::broker {
class Broker;
}

namespace castellan::node {

class Observability {
 public:
  struct Parts {
    config::ServerConfigPtr config;
    io::Clock& clock;
    net::Reactor& reactor;                   // where HTTP is served
    metrics::Registry& registry;
    quorum::MetadataNode* metadata = nullptr;
    broker::Broker* broker = nullptr;        // none on a controller
    net::Reactor* broker_reactor = nullptr;
    PageService* page = nullptr;             // none where it is off
    const ListenerSecurity* security = nullptr;
  };

  // Takes the port when the address is configured. Nothing is served before start.
  static Result<std::unique_ptr<Observability>> open(config::ServerConfigPtr config, net::Reactor& reactor, io::TransportFactory tls, metrics::Registry& registry);

  // On the reactor's thread.
  void start(Parts parts);
  void close();
  // From any thread: not ready any more.
  void stopping() { stopping_ = true; }

  // Where it serves, for the log; empty when it is off.
  std::string address() const;
  // The same for a browser.
  std::string host_name() const;
  std::string url() const;

 private:
  void answer_in_sync(const net::HttpRequest& request, net::HttpListener::Answer answer);  // in_sync_route.cc
  void handle(const net::HttpRequest& request, net::HttpListener::Answer answer);
  void handle_metrics(const net::HttpRequest& request, net::HttpListener::Answer answer);
  void handle_page(const net::HttpRequest& request, net::HttpListener::Answer answer);
  void answer_ready(net::HttpListener::Answer answer);
  void respond_without_other_nodes(net::HttpListener::Answer respond);
  net::HttpAnswer liveness() const;
  // scrape.cc
  struct Scrape;
  struct Scraper {
    net::HttpListener::Answer respond;
    bool sees_names = false;
  };
  void answer_metrics(Scraper scraper);
  void start_scrape();
  void scrape_quorum(const std::shared_ptr<Scrape>& scrape);  // any thread
  void finish_scrape(Scrape scrape);                          // on the metrics thread
  // broker_watch.cc
  // Runs `ask` on the broker's loop. It calls its argument when it has finished, and `done` is then called here.
  // If the loop hangs before that, `done` gets false.
  void ask_broker(std::function<void(std::function<void()> finished)> ask, std::function<void(bool responded)> done);
  void watch_broker(const std::shared_ptr<std::function<void(bool)>>& done);
  // Empty unless the broker's loop is known to hang.
  std::string broker_hang() const;
  Duration broker_silence() const;
  void read_process(metrics::Readings& to) const;
  void read_metadata(metrics::Readings& to) const;
  void read_heartbeats(const image::Image& image, metrics::Readings& to) const;  // of the active controller
  void read_quorum(metrics::Readings& to);
  // A voter that has not fetched in this epoch counts from the election.
  std::map<NodeId, Duration> voter_silences(const quorum::QuorumReport& report) const;
  double raft_idle_ratio();

  struct Usage {
    MonotonicTime at;
    Duration processor{};
  };
  Usage usage_of_this_thread() const;

  std::optional<Parts> parts_;
  net::HandshakePool handshakes_{1};
  std::unique_ptr<net::HttpListener> http_;
  std::optional<HttpLogin> login_;
  std::optional<web_ui::AllowedHosts> allowed_hosts_;  // checked on loopback, and for a record view without a login
  bool is_on_loopback_ = false;
  bool has_tls_ = false;
  bool health_only_ = false;  // no address is set: it listens for server/node/observability/health_file.h alone
  std::string host_;
  MonotonicTime started_;
  WallTime started_wall_;
  std::optional<quorum::QuorumReport> report_;  // of the page in the making
  Usage raft_usage_;                            // at the last page
  std::optional<MonotonicTime> broker_probed_at_;  // of the probe that the broker's loop has not run yet
  bool has_logged_hang_ = false;
  std::atomic<bool> stopping_{false};
  std::vector<Scraper> this_scrape_, next_scrape_;
  bool has_scraped_ = false;
  WorkerThread metrics_thread_{"metrics"};  // from the first scrape on
};

}  // namespace castellan::node
