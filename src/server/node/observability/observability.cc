// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/observability/observability.h"

#include "common/base/address_text.h"
#include "broker/broker.h"
#include "common/config/http_address.h"
#include "server/node/observability/health_file.h"
#include "server/node/listeners/host_names.h"
#include "server/node/observability/readiness.h"
#include "server/web_ui/facts.h"

namespace castellan::node {

// The operator of such a port expects that only this machine can read it.
static bool is_loopback_host(const std::string& host) {
  return std::ranges::any_of(addresses_to_bind(host), [](const std::string& numeric) {
    return numeric == "::1" || numeric.starts_with("::ffff:127.") || (numeric.starts_with("127.") && config::is_ipv4(numeric));
  });
}

Result<std::unique_ptr<Observability>> Observability::open(config::ServerConfigPtr config, net::Reactor& reactor, io::TransportFactory tls, metrics::Registry& registry) {
  auto made = std::make_unique<Observability>();
  TRY(auto address, config::http_address(config->values));
  const std::string health_file = health_file_path();
  made->health_only_ = !address && !health_file.empty();
  if (made->health_only_) address = config::HostPort{.host = "127.0.0.1", .port = 0};
  if (!address) return made;
  made->host_ = address->host;
  made->has_tls_ = tls != nullptr;
  made->is_on_loopback_ = is_loopback_host(address->host);
  if (made->is_on_loopback_ || page_access(*config) == PageAccess::open) {
    std::vector<std::string> hosts = config->values.list("castellan.http.page.hosts");
    hosts.push_back(made->host_name());
    made->allowed_hosts_.emplace(hosts);
  }
  auto* self = made.get();
  const net::HttpOptions options{.host = address->host, .port = address->port, .make_tls_transport = std::move(tls), .handshake_pool = &made->handshakes_, .metrics = &registry};
  auto opened = net::HttpListener::open(reactor, options, [self](const net::HttpRequest& request, net::HttpListener::Answer answer) {
    self->handle(request, std::move(answer));
  });
  if (!opened) return unexpected(opened.error().with_context("castellan.http.address"));
  made->http_ = std::move(*opened);
  if (!health_file.empty()) write_health_file(health_file, address->host, made->http_->port());
  return made;
}

void Observability::start(Parts parts) {
  if (!http_) return;
  parts_.emplace(std::move(parts));
  const Now now = parts_->clock.now();
  started_ = now.monotonic;
  started_wall_ = now.wall;
  raft_usage_ = usage_of_this_thread();
  parts_->registry.on_read([this](metrics::Readings& to) {
    read_metadata(to);
    read_quorum(to);
  });
  login_.emplace(HttpLogin::Parts{.config = parts_->config, .clock = parts_->clock, .reactor = parts_->reactor, .metrics = parts_->registry, .security = *parts_->security,
                                  .authorizer = [this] { return parts_->metadata->authorizer(); }, .port = http_->port()});
  http_->start();
}

void Observability::close() {
  if (http_) http_->close();
  if (parts_ && parts_->page) parts_->page->close();
}

std::string Observability::address() const { return http_ && !health_only_ ? address_text(host_.empty() ? "*" : host_, http_->port()) : ""; }

std::string Observability::host_name() const { return host_.empty() ? own_host_name() : host_; }

std::string Observability::url() const {
  return http_ ? fmt::format("{}://{}/", has_tls_ ? "https" : "http", address_text(host_name(), http_->port())) : "";
}

void Observability::handle(const net::HttpRequest& request, net::HttpListener::Answer answer) {
  const std::string& path = request.path;
  if (request.is_post && !HttpLogin::serves(path)) return answer({.status = 405, .body = "GET and HEAD are served here\n"});
  if (path == "/live") return answer(liveness());
  if (path == "/ready" && request.query == "scope=node") return respond_without_other_nodes(std::move(answer));
  if (path == "/ready") return answer_ready(std::move(answer));
  if (path == "/in-sync") return answer_in_sync(request, std::move(answer));
  if (health_only_) return answer({.status = 404, .body = "set castellan.http.address for more than /ready and /live\n"});
  if (has_tls_ && !request.has_tls) return answer({.status = 400, .body = "this port needs https. Only /ready, /in-sync and /live are served without TLS\n"});
  if (path == "/metrics") return handle_metrics(request, std::move(answer));
  if (PageService::serves(path) || HttpLogin::serves(path)) return handle_page(request, std::move(answer));
  answer({.status = 404, .body = "/metrics, /ready, /in-sync and /live are served here\n"});
}

void Observability::handle_metrics(const net::HttpRequest& request, net::HttpListener::Answer answer) {
  // A browser always sends a Host.
  if (is_on_loopback_ && !request.host.empty()) {
    if (const auto allowed = allowed_hosts_->check(request.host); !allowed) return answer({.status = 403, .body = allowed.error().message + "\n"});
  }
  const MetricsAccess access = metrics_access(*parts_->config);
  if (access == MetricsAccess::open || (access == MetricsAccess::totals && request.is_from_loopback)) return answer_metrics({std::move(answer), true});
  if (access == MetricsAccess::totals && request.authorization.empty()) return answer_metrics({std::move(answer), false});
  login_->authorize_overview(request, answer, [this, answer] { answer_metrics({answer, true}); });
}

void Observability::handle_page(const net::HttpRequest& request, net::HttpListener::Answer answer) {
  PageService* page = parts_->page;
  if (!page) {
    return answer({.status = 404,
                   .body = "the page is off. castellan.http.page.login.enable=true shows it to SCRAM and PLAIN users, within their ACLs. "
                           "Without that setting, castellan.http.page.enable=true shows it to whoever can connect\n"});
  }
  const auto respond = [answer = std::move(answer)](net::HttpAnswer response) { answer(PageService::for_browsers(std::move(response))); };
  if (const auto allowed = allowed_hosts_ ? allowed_hosts_->check(request.host) : Result<void>(); !allowed) {
    return respond({.status = 403, .body = allowed.error().message + "\n"});
  }
  if (HttpLogin::serves(request.path)) {
    if (page->requires_login()) return login_->handle(request, respond);
    return respond({.content_type = "application/json", .body = R"({"login":false})"});
  }
  if (auto file = PageService::file(request.path)) return respond(std::move(*file));
  const auto serve = [page, request, respond](Viewer viewer) { page->handle(request, std::move(viewer), respond); };
  if (page->requires_login()) return login_->authenticate(request, respond, serve);
  serve({.principal = std::string(anonymous_principal), .address = request.remote_address});
}

net::HttpAnswer Observability::liveness() const {
  return {.body = broker_hang().empty() ? "live\n" : fmt::format("live, but {}\n", broker_hang())};
}

// The settings cannot tell whether a node is alone, because the voter set changes while the cluster runs.
// A replica that has not started reports no need of other nodes, so the response is then "not ready".
void Observability::respond_without_other_nodes(net::HttpListener::Answer respond) {
  parts_->metadata->report([this, respond = std::move(respond)](const quorum::QuorumReport& report) {
    parts_->reactor.post([this, respond, needs_other_nodes = report.needs_other_nodes] {
      if (needs_other_nodes) return respond(liveness());
      answer_ready(respond);
    });
  });
}

void Observability::answer_ready(net::HttpListener::Answer answer) {
  if (stopping_) return answer({.status = 503, .body = "not ready: the node is stopping\n"});
  const auto broker_lacks = std::make_shared<std::string>();
  const auto respond = [this, broker_lacks, answer = std::move(answer)](bool broker_responded) {
    ReadinessFacts facts;
    facts.silence_allowed = silence_allowed(*parts_->config);
    facts.broker_lacks = broker_responded ? *broker_lacks : broker_hang();
    facts.view = parts_->metadata->view();
    facts.now = parts_->clock.now();
    std::string text;
    for (const auto& line : what_is_missing(facts)) text += fmt::format("not ready: {}\n", line);
    answer(text.empty() ? net::HttpAnswer{.body = "ready\n"} : net::HttpAnswer{.status = 503, .body = std::move(text)});
  };
  if (!parts_->broker) return respond(true);
  ask_broker(
      [this, broker_lacks](const auto& finished) {
        *broker_lacks = parts_->broker->not_ready_because();
        finished();
      },
      respond);
}

}  // namespace castellan::node
