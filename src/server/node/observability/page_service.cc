// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/observability/page_service.h"

#include "common/base/crash.h"
#include "common/base/upper_case.h"
#include "common/config/log_word.h"
#include "common/logging/audit.h"
#include "metadata/quorum/report.h"
#include "server/node/observability/readiness.h"
#include "server/node/security/http_security.h"
#include "server/web_ui/files.h"
#include "server/web_ui/records/records_json.h"
#include "server/web_ui/state.h"
#include "system/net/tcp_channel.h"

namespace castellan::node {
namespace {

constexpr std::string_view state_path = "/state.json", topic_path = "/topic.json", records_path = "/records.json";
constexpr std::string_view history_path = "/history.json";
constexpr std::chrono::seconds visit_ends_after{3};
constexpr int64_t max_pending_requests = 24;

net::HttpAnswer json_response(Result<std::string> json) {
  if (json) return {.content_type = "application/json", .body = std::move(*json)};
  int status = 400;
  if (json.error().code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) status = 404;
  if (json.error().code == ErrorCode::THROTTLING_QUOTA_EXCEEDED) status = 429;
  return {.status = status, .body = json.error().message + "\n"};
}

// Records the read in the audit log if it is allowed.
Result<void> authorize_read(const Viewer& viewer, const std::string& topic) {
  TRY_VOID(viewer.require_read(topic));
  logging::record_audit_event({.type = logging::AuditType::page_read,
                               .principal = viewer.principal,
                               .address = viewer.address,
                               .message = fmt::format("reads topic {} through the web page", config::log_word(topic)),
                               .listener = http_listener_name,
                               .resource_type = "Topic",
                               .resource = topic});
  return {};
}

}  // namespace

struct PageService::Visit {
  explicit Visit(PageService& service)
      : to_controllers(service.reactor_, options(service, service.parts_.towards_controllers)),
        to_brokers(service.reactor_, options(service, service.parts_.towards_brokers)) {}

  net::TcpChannelOptions options(PageService& service, io::ClientTransportFactory transport) const {
    const auto post = [&reactor = service.reactor_, visit = std::weak_ptr(lasts)](Task work) {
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
  web_ui::Watch watch{to_controllers, to_brokers};
  MonotonicTime last_look;
  std::map<NodeId, raft::Endpoints> voters;  // at that time
};

bool PageService::serves(std::string_view path) {
  return path == state_path || path == topic_path || path == records_path || path == history_path ||
         web_ui::file_at(path) != nullptr;
}

std::optional<net::HttpAnswer> PageService::file(std::string_view path) {
  const web_ui::File* file = web_ui::file_at(path);
  if (!file) return std::nullopt;
  return net::HttpAnswer{.content_type = std::string(file->content_type), .body = std::string(file->text)};
}

net::HttpAnswer PageService::for_browsers(net::HttpAnswer response) {
  response.headers.insert(response.headers.end(),
                          {{"Content-Security-Policy", std::string(web_ui::content_security_policy)},
                           {"X-Content-Type-Options", "nosniff"},
                           {"Cross-Origin-Resource-Policy", "same-origin"},
                           {"Referrer-Policy", "no-referrer"}});
  return response;
}

PageService::PageService(Parts parts)
    : parts_(std::move(parts)), requires_login_(page_access(*parts_.config) == PageAccess::login) {}

PageService::~PageService() { close(); }

bool PageService::shows_records() const { return web_ui::shows_records(*parts_.config); }

std::optional<net::HttpAnswer> PageService::refusal_of(const net::HttpRequest& request) const {
  if (request.path == state_path) return std::nullopt;
  const bool reads_records = request.path != history_path;
  if (reads_records && !parts_.config->is_broker)
    return net::HttpAnswer{.status = 404, .body = "This node is only a controller. A broker's page shows records.\n"};
  if (reads_records && !shows_records()) {
    return net::HttpAnswer{
        .status = 404,
        .body = fmt::format("The record view is off. castellan.http.page.records.enable=true shows {}.\n",
                            requires_login_ ? "a topic's records to the users who have Read on it"
                                            : "all records to anyone who can open this page")};
  }
  // A browser does not let another site add a header. That site could otherwise start a search and measure its time.
  if (request.requested_with.empty())
    return net::HttpAnswer{.status = 403, .body = "The request needs the header X-Requested-With.\n"};
  return std::nullopt;
}

void PageService::handle(const net::HttpRequest& request, Viewer viewer, net::HttpListener::Answer respond) {
  if (auto refusal = refusal_of(request)) return respond(std::move(*refusal));
  if (request.path == history_path) return history_.handle(request.query, std::move(viewer), std::move(respond));
  if (pending_.use_count() > max_pending_requests)
    return respond({.status = 429, .body = "Too many viewers are waiting for this node. Try again.\n"});
  respond = [pending = pending_, respond = std::move(respond)](net::HttpAnswer response) mutable {
    respond(std::move(response));
  };
  if (!thread_.joinable()) {
    thread_ = std::jthread([this] {
      begin_thread("page");
      reactor_.run();
    });
  }
  const auto respond_from_page = [this, respond = std::move(respond)](net::HttpAnswer response) {
    parts_.http_reactor.post([respond, response = std::move(response)]() mutable { respond(std::move(response)); });
  };
  parts_.metadata.report([this, request, viewer = std::move(viewer), respond_from_page](auto report) {
    reactor_.post([this, request, viewer, report = std::move(report), respond_from_page] {
      visit(report);
      look(request, viewer, respond_from_page);
    });
  });
}

void PageService::visit(const quorum::QuorumReport& report) {
  const bool is_first = !visit_;
  if (is_first) visit_ = std::make_unique<Visit>(*this);
  visit_->voters = report.voter_listeners;
  if (is_first) tick();
  visit_->last_look = parts_.clock.monotonic();
}

void PageService::look(const net::HttpRequest& request, const Viewer& viewer, net::HttpListener::Answer respond) {
  web_ui::Watch& watch = visit_->watch;
  if (request.path == records_path) {
    auto query = web_ui::RecordQuery::parse(request.query);
    if (!query) return respond(json_response(unexpected(query.error())));
    if (const auto allowed = authorize_read(viewer, query->topic); !allowed)
      return respond(denial_response(allowed.error()));
    return watch.records().read(std::move(*query), *parts_.metadata.image(),
                                [respond = std::move(respond)](const Result<const web_ui::RecordPage*>& found) {
                                  if (!found) return respond(json_response(unexpected(found.error())));
                                  respond(json_response(web_ui::records_json(**found)));
                                });
  }
  auto query = web_ui::Query::parse(request.query);
  if (!query) return respond(json_response(unexpected(query.error())));
  const auto allowed = request.path == topic_path ? viewer.require_read(query->topic) : viewer.require_overview();
  if (!allowed) return respond(denial_response(allowed.error()));
  query->rights = viewer.rights();
  if (request.path == topic_path) return respond(json_response(web_ui::topic_json(watch, *query)));
  respond(json_response(web_ui::state_json(watch, *query, visit_->last_look)));
}

void PageService::tick() {
  visit_->watch.tick(facts(), parts_.clock.monotonic());
  reactor_.after(web_ui::Watch::period, [this] {
    const bool is_over = parts_.clock.monotonic() - visit_->last_look > visit_ends_after;
    if (is_over && visit_->watch.records().is_idle()) visit_.reset();
    else tick();
  });
}

web_ui::Facts PageService::facts() const {
  const quorum::QuorumView view = parts_.metadata.view();
  const ReadinessFacts readiness{view, parts_.clock.now(), silence_allowed(*parts_.config)};
  web_ui::Facts facts{.config = parts_.config,
                      .cluster_id = parts_.cluster_id,
                      .image = parts_.metadata.image(),
                      .leader = view.leader.value_or(no_node),
                      .epoch = view.epoch,
                      .high_watermark = view.high_watermark,
                      .doubts = what_is_missing(readiness)};
  // If a node has several addresses, the last one applies. The quorum itself uses that one.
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
