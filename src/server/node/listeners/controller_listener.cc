// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/listeners/controller_listener.h"

#include "common/base/upper_case.h"
#include "broker/observability/loggers.h"
#include "broker/request.h"
#include "common/config/log_word.h"
#include "server/forwarding/envelope.h"
#include "metadata/raft/rpc.h"
#include "metadata/authorizer/authorizer.h"
#include "protocol/wire/messages/incremental_alter_configs_request.h"
#include "protocol/wire/messages/incremental_alter_configs_response.h"

namespace castellan::node {

namespace {

void send(net::Request& request, const wire::EnvelopeResponse& response) {
  auto frame = wire::encode_response(request.start(), response);
  if (!frame) return request.close(frame.error().message);
  request.count_errors(&response);
  if (logs_requests()) log_request(request, &*frame);
  request.respond(std::move(*frame));
}

// The request inside the Envelope, with its client's principal.
void log_forwarded(net::Request& request, const wire::EnvelopeResponse& response) {
  wire::Reader reader(request.body());
  const auto envelope = wire::decode_as<wire::EnvelopeRequest>(request.start().version, reader);
  const auto wrapped = envelope ? unwrap(*envelope) : unexpected(envelope.error());
  if (!wrapped || !response.response_data) return;
  wire::Reader inner(*response.response_data);
  if (!wire::read_response_header(*wrapped->start.api, wrapped->start.version, inner)) return;
  log_request({wrapped->start, wrapped->request.body, inner.rest(), request.info(), wrapped->request.principal, true, request.received()});
}

void send_body(NetRequest& request, const Result<Bytes>& body) {
  if (!body) return request.close(fmt::format("{}: {}", request.start().api->name, body.error().message));
  broker::reply_encoded(request, *body);
}

// Nothing that a node sends may mute its connection: a vote, a heartbeat or an envelope may be next on it.
bool is_free_of_quotas(const wire::RequestStart& start, const security::Rights& rights) {
  switch (start.api->key) {
    case wire::ApiKey::API_VERSIONS:
      return true;
    case wire::ApiKey::BROKER_REGISTRATION:
    case wire::ApiKey::BROKER_HEARTBEAT:
    case wire::ApiKey::CONTROLLER_REGISTRATION:
    case wire::ApiKey::ALTER_PARTITION:
    case wire::ApiKey::ASSIGN_REPLICAS_TO_DIRS:
    case wire::ApiKey::ALLOCATE_PRODUCER_IDS:
    case wire::ApiKey::CREATE_TOPICS:  // brokers ask for internal topics in their own name
      return rights.has(security::AclOperation::CLUSTER_ACTION) || !rights.require_loaded();
    default:
      return raft::is_quorum_api(static_cast<int16_t>(start.api->key));
  }
}

}  // namespace

void ControllerListener::answer_when_led(std::shared_ptr<NetRequest> request, Duration patience) {
  constexpr std::chrono::milliseconds pause{10};
  if (patience < pause || !own_.awaits_leader(request->info().listener)) return answer_here(std::move(request));
  reactor_.after(pause, [this, request = std::move(request), left = patience - pause]() mutable { answer_when_led(std::move(request), left); });
}

void ControllerListener::answer_here(std::shared_ptr<NetRequest> request) {
  if (!OwnAnswers::takes_time(request->start().api->key)) return send_body(*request, own_.answer(request->start(), request->info(), request->body(), request->memory()));
  workers_.post([this, request = std::move(request)]() mutable {
    const MonotonicTime begun = clock_.monotonic();
    auto answer = own_.answer(request->start(), request->info(), request->body(), request->memory());
    reactor_.post([request = std::move(request), answer = std::move(answer), took = clock_.monotonic() - begun] {
      if (request->charge) request->charge->add_time(took);
      send_body(*request, answer);
    });
  });
}

void ControllerListener::ask(quorum::MetadataRequest call, Answered done) {
  auto asked = std::make_shared<quorum::MetadataRequest>(call);
  node_.handle(std::move(call), [this, asked = std::move(asked), done = std::move(done)](Result<Bytes> answer) mutable {
    if (!answer && answer.error().code == ErrorCode::NOT_CONTROLLER) {
      if (auto body = quorum::MetadataNode::error_body(*asked, answer.error())) answer = std::move(*body);
    }
    reactor_.dispatch([done = std::move(done), answer = std::move(answer)]() mutable { done(std::move(answer)); });
  });
}

std::optional<Result<Bytes>> ControllerListener::refusal_of(const wire::RequestStart& start,
                                                            const quorum::MetadataRequest& call) const {
  if (!state_limit_.is_reached() || node_.view().leader != config_->node_id) return std::nullopt;
  const auto authorizer = node_.authorizer();
  const security::Rights rights(authorizer.get(), call.principal, call.client_host);
  if (!broker::adds_partitions(start, call.body, *node_.image(), rights)) return std::nullopt;
  return quorum::MetadataNode::error_body(call, state_limit_.refusal("topics and partitions"));
}

void ControllerListener::open_envelope(net::Request request, const security::Rights& rights) {
  // Who may send one is believed about the principal in it.
  if (const auto allowed = rights.require(security::AclOperation::CLUSTER_ACTION); !allowed) {
    const bool denied = allowed.error().code == ErrorCode::CLUSTER_AUTHORIZATION_FAILED;  // else this node is just starting
    return send(request, {.error_code = static_cast<int16_t>(denied ? allowed.error().code : ErrorCode::NOT_CONTROLLER)});
  }
  wire::Reader reader(request.body());
  const auto envelope = wire::decode_as<wire::EnvelopeRequest>(request.start().version, reader);
  if (!envelope) return request.close(envelope.error().message);
  auto wrapped = unwrap(*envelope);
  if (!wrapped) {
    wire::EnvelopeResponse refusal;
    refusal.error_code = static_cast<int16_t>(wrapped.error().code);
    return send(request, refusal);
  }
  auto call = std::move(wrapped->request);
  call.listener = request.info().listener;
  call.forwarded = true;
  if (const auto refusal = refusal_of(wrapped->start, call)) {
    request.report_limit(broker::StateLimit::label, fmt::format("for {}: {}", config::requester_text(call.principal, call.client_host),
                                                                state_limit_.refusal("topics and partitions").message));
    return send(request, answer_envelope(*wrapped, *refusal));
  }
  auto waiting = std::make_shared<net::Request>(std::move(request));
  node_.handle(std::move(call), [this, waiting = std::move(waiting), wrapped = std::move(*wrapped)](Result<Bytes> answer) mutable {
    reactor_.dispatch([waiting = std::move(waiting), response = answer_envelope(wrapped, answer)] {
      if (logs_requests()) log_forwarded(*waiting, response);
      send(*waiting, response);
    });
  });
}

void ControllerListener::alter_configs(quorum::MetadataRequest call, const security::Rights& rights, Answered done) {
  using Response = wire::IncrementalAlterConfigsResponse;
  const int16_t version = call.api_version;
  wire::Reader reader(call.body);
  auto request = wire::decode_as<wire::IncrementalAlterConfigsRequest>(version, reader);
  if (!request) return done(unexpected(request.error()));
  Response own;
  std::erase_if(request->resources, [&](const auto& resource) {
    if (resource.resource_type != static_cast<int8_t>(config::ResourceType::BROKER_LOGGER)) return false;
    std::vector<config::Change> changes;
    for (const auto& each : resource.configs) changes.push_back({each.name, static_cast<config::Operation>(each.config_operation), each.value});
    auto altered = rights.require(security::AclOperation::CLUSTER_ACTION);
    if (altered) altered = broker::alter_loggers(config_->node_id, resource.resource_name, changes, request->validate_only, call.principal, call.client_host);
    auto& answer = own.responses.emplace_back();
    answer.resource_type = resource.resource_type;
    answer.resource_name = resource.resource_name;
    answer.error_message.reset();
    if (!altered) {
      answer.error_code = static_cast<int16_t>(altered.error().code);
      answer.error_message = altered.error().message;
    }
    return true;
  });
  if (own.responses.empty()) return ask(std::move(call), std::move(done));
  auto rest = wire::encode_to_bytes(*request, version);
  if (!rest) return done(unexpected(rest.error()));
  call.body = std::move(*rest);
  ask(std::move(call), [own = std::move(own), version, done = std::move(done)](const Result<Bytes>& answer) {
    auto decided = answer ? wire::decode_exactly<Response>(version, *answer, wire::DecodeMode::LENIENT) : unexpected(answer.error());
    if (!decided) return done(unexpected(decided.error()));
    std::ranges::copy(own.responses, std::back_inserter(decided->responses));
    done(wire::encode_to_bytes(*decided, version));
  });
}

void ControllerListener::on_closed(const net::ConnectionInfo& connection) {
  quotas_.on_closed(connection.number);
  if (const auto broker = heartbeats_.on_closed(connection)) node_.heartbeats_ended(broker->first, broker->second);
}

bool ControllerListener::starts_early(const std::string& listener) const {
  constexpr config::ListKey key = "early.start.listeners";
  if (config_->values.is_null(key)) return true;
  return std::ranges::any_of(config_->values.list(key), [&](const std::string& name) { return upper_case(name) == listener; });
}

void ControllerListener::on_request(net::Request request) {
  if (!security::is_client_principal(request.info().principal)) return request.close("its principal is empty or too long");
  const auto authorizer = node_.authorizer();
  if (authorizer && !authorizer->is_loaded() && !starts_early(request.info().listener)) {
    return request.close("the ACLs are not loaded yet, and the listener is not in early.start.listeners");
  }
  const auto rights = security::Rights(authorizer.get(), request.info().principal, request.info().remote_host).for_api(request.start().api->name);
  const auto& start = request.start();
  const wire::ApiKey api = start.api->key;
  if (!served_by_controllers(*start.api)) return request.close(fmt::format("{} is not served on a controller's listener", start.api->name));
  if (api == wire::ApiKey::ENVELOPE) return open_envelope(std::move(request), rights);
  if (api == wire::ApiKey::BROKER_HEARTBEAT && rights.has(security::AclOperation::CLUSTER_ACTION)) heartbeats_.on_request(request.info(), start, request.body());
  auto waiting = std::make_shared<NetRequest>(std::move(request));
  if (quotas_.any() && !is_free_of_quotas(waiting->start(), rights)) waiting->charge = quotas_.open(*waiting);
  const auto charge = waiting->charge;
  dispatch(std::move(waiting), rights);
  if (charge) charge->on_handled();
}

void ControllerListener::dispatch(std::shared_ptr<NetRequest> waiting, const security::Rights& rights) {
  const wire::ApiKey api = waiting->start().api->key;
  if (api == wire::ApiKey::DESCRIBE_CLUSTER) return answer_when_led(std::move(waiting), config_->milliseconds("controller.quorum.fetch.timeout.ms"));
  if (OwnAnswers::has(api, waiting->info())) return answer_here(std::move(waiting));
  const auto body = waiting->body();
  quorum::MetadataRequest call{.api_key = static_cast<int16_t>(api),
                               .api_version = waiting->start().version,
                               .body = Bytes(body.begin(), body.end()),
                               .listener = waiting->info().listener,
                               .principal = waiting->info().principal,
                               .client_host = waiting->info().remote_host,
                               .client_id = waiting->start().client_id};
  if (const auto refusal = refusal_of(waiting->start(), call)) {
    state_limit_.refuse(*waiting, "topics and partitions");
    return send_body(*waiting, *refusal);
  }
  Answered done = [waiting = std::move(waiting)](const Result<Bytes>& answer) { send_body(*waiting, answer); };
  if (api == wire::ApiKey::INCREMENTAL_ALTER_CONFIGS) return alter_configs(std::move(call), rights, std::move(done));
  ask(std::move(call), std::move(done));
}

}  // namespace castellan::node
