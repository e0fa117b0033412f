// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/page_service.h"

#include "common/base/upper_case.h"
#include "metadata/authorizer/authorizer.h"
#include "metadata/quorum/report.h"
#include "server/node/readiness.h"
#include "server/web_ui/files.h"
#include "server/web_ui/state.h"
#include "system/net/tcp_channel.h"

namespace castellan::node {
namespace {

constexpr std::string_view state_path = "/state.json";
constexpr std::chrono::seconds visit_ends_after{3};

net::HttpAnswer for_browsers(net::HttpAnswer response) {
  response.headers = {{"Content-Security-Policy", std::string(page::content_security_policy)},
                      {"X-Content-Type-Options", "nosniff"},
                      {"Referrer-Policy", "no-referrer"}};
  response.gives_way = true;
  return response;
}

}  // namespace

struct PageService::Visit {
  explicit Visit(PageService& service)
      : to_controllers(service.reactor_, options(service, service.parts_.towards_controllers)),
        to_brokers(service.reactor_, options(service, service.parts_.towards_brokers)) {}

  net::TcpChannelOptions options(PageService& service, io::ClientTransportFactory transport) const {
    const auto post = [&reactor = service.reactor_, visit = std::weak_ptr(lasts)](std::function<void()> work) {
      reactor.post([visit, work = std::move(work)] {
        if (!visit.expired()) work();
      });
    };
    return {.client_id = fmt::format("page-{}", service.parts_.config->node_id),
            .post = post,
            .make_transport = std::move(transport),
            .handshake_pool = &service.logins_,
            .lost_after = std::chrono::milliseconds(500)};
  }

  std::shared_ptr<bool> lasts = std::make_shared<bool>();  // responses that come after the visit are dropped
  net::TcpChannel to_controllers, to_brokers;
  page::Watch watch{to_controllers, to_brokers};
  MonotonicTime last_look;
  std::map<NodeId, raft::Endpoints> voters;  // at that time
};

bool PageService::is_enabled(const config::ServerConfig& config) {
  constexpr config::BooleanKey key = "castellan.http.page.enable";
  return config.values.is_null(key) ? !security::has_authorizer(config) : config.values.boolean(key);
}

bool PageService::serves(std::string_view path) { return path == state_path || page::file_at(path) != nullptr; }

PageService::PageService(Parts parts) : parts_(std::move(parts)) {}
PageService::~PageService() { close(); }

void PageService::handle(const net::HttpRequest& request, net::HttpListener::Answer respond) {
  if (const page::File* file = page::file_at(request.path))
    return respond(for_browsers({.content_type = std::string(file->content_type), .body = std::string(file->text)}));
  if (!thread_.joinable()) {
    thread_ = std::jthread([this] {
      pthread_setname_np(pthread_self(), "page");
      reactor_.run();
    });
  }
  // `respond` is moved along: it owns a connection, which has to end on its own thread.
  parts_.metadata.report([this, query = request.query, respond = std::move(respond)](auto report) mutable {
    reactor_.post([this, query, report = std::move(report), respond = std::move(respond)]() mutable {
      parts_.http_reactor.post([made = for_browsers(look(query, report)), respond = std::move(respond)]() mutable {
        respond(std::move(made));
      });
    });
  });
}

net::HttpAnswer PageService::look(std::string_view query, const quorum::QuorumReport& report) {
  const auto parsed = page::Query::parse(query);
  if (!parsed) return {.status = 400, .body = parsed.error().message + "\n"};
  const bool is_first = !visit_;
  if (is_first) visit_ = std::make_unique<Visit>(*this);
  visit_->voters = report.voter_listeners;
  if (is_first) tick();
  visit_->last_look = parts_.clock.monotonic();
  return {.content_type = "application/json", .body = page::state_json(visit_->watch, *parsed, visit_->last_look)};
}

void PageService::tick() {
  visit_->watch.tick(facts(), parts_.clock.monotonic());
  reactor_.after(page::Watch::period, [this] {
    if (parts_.clock.monotonic() - visit_->last_look > visit_ends_after) visit_.reset();
    else tick();
  });
}

page::Facts PageService::facts() const {
  const quorum::QuorumView view = parts_.metadata.view();
  const ReadinessFacts readiness{view, parts_.clock.now(), silence_allowed(*parts_.config)};
  page::Facts facts{.config = parts_.config,
                    .cluster_id = parts_.cluster_id,
                    .image = parts_.metadata.image(),
                    .leader = view.leader.value_or(no_node),
                    .epoch = view.epoch,
                    .high_watermark = view.high_watermark,
                    .doubts = what_is_missing(readiness)};
  // Of several addresses the last counts: the one by which the quorum itself goes.
  const std::string listener = upper_case(parts_.config->controller_listener_names.front());
  for (const auto& [id, controller] : facts.image->cluster.controllers) {
    const auto at = std::ranges::find(controller.endpoints, listener, &image::Endpoint::name);
    if (at != controller.endpoints.end()) facts.controllers[id] = {at->host, at->port};
  }
  for (const auto& [id, listeners] : visit_->voters) {
    facts.voters.insert(id);
    const auto at = listeners.find(listener);
    if (at != listeners.end()) facts.controllers[id] = {at->second.host, at->second.port};
  }
  if (const auto& at = view.leader_endpoint; at && view.leader) facts.controllers[*view.leader] = {at->host, at->port};
  return facts;
}

}  // namespace castellan::node
