// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/service/peers.h"

#include "protocol/wire/api.h"
#include "protocol/wire/codec.h"
#include "protocol/wire/messages/api_versions_response.h"
#include "replica/manager/context.h"

namespace castellan::coordinator {

namespace {

int16_t highest_stable(const wire::ApiInfo& api) {
  return static_cast<int16_t>(api.valid.last - (api.latest_unstable ? 1 : 0));
}

Result<Bytes> encode_body(const wire::ApiInfo& api, const void* request, int16_t version) {
  wire::Writer writer;
  TRY_VOID(wire::encode_message(*api.request, request, version, writer));
  return writer.take_bytes();
}

}  // namespace

Peers::Peers(store::Context& context, io::Channel& channel, Loopback loopback)
    : context_(context), channel_(channel), loopback_(std::move(loopback)) {}

NodeId Peers::leader_of(std::string_view topic, int32_t partition) const {
  const auto* found = context_.image().topics.partition(topic, partition);
  return found ? found->leader() : no_node;
}

void Peers::ask(NodeId broker, Call call) {
  if (broker == context_.node_id) return ask_self(std::move(call));
  peers_[broker].waiting.push_back(std::move(call));
  send_waiting(broker);
}

// Each way takes a turn of the loop: no coordinator is entered from inside another's step.
void Peers::ask_self(Call call) {
  const auto& api = *wire::find_api(call.api_key);
  const int16_t version = highest_stable(api);
  auto body = encode_body(api, call.request.get(), version);
  if (!body) return refuse(std::move(call), body.error());
  context_.loop.post(
      [this, version, kept = std::make_shared<Call>(std::move(call)), body = std::move(*body)]() mutable {
        loopback_(kept->api_key, version, std::move(body), [this, version, kept](Result<Bytes> answer) {
          context_.loop.post([this, version, kept, answer = std::move(answer)] { finish(*kept, version, answer); });
        });
      });
}

void Peers::send_waiting(NodeId broker) {
  Peer& peer = peers_[broker];
  if (stopped_ || peer.waiting.empty() || peer.asks_versions) return;
  const auto* known = context_.image().cluster.broker(broker);
  const auto* listener = known ? known->endpoint(context_.static_server().inter_broker_listener_name) : nullptr;
  if (!listener) {
    for (Call& call : std::exchange(peer.waiting, {}))
      refuse(std::move(call),
             {ErrorCode::BROKER_NOT_AVAILABLE, fmt::format("no address of broker {} is known", broker)});
    return;
  }
  const io::Endpoint endpoint{listener->host, listener->port};
  if (std::exchange(peer.incarnation, known->incarnation_id) != known->incarnation_id) peer.versions.clear();
  if (peer.versions.empty()) return ask_versions(broker, endpoint);
  for (; !peer.waiting.empty() && peer.under_way < max_in_flight; peer.waiting.pop_front()) {
    Call& call = peer.waiting.front();
    const auto& api = *wire::find_api(call.api_key);
    const auto offered = peer.versions.find(call.api_key);
    const int16_t version =
        offered == peer.versions.end() ? int16_t{-1} : std::min(offered->second, highest_stable(api));
    auto body = version >= 0 ? encode_body(api, call.request.get(), version)
                             : fail(ErrorCode::UNSUPPORTED_VERSION, "broker {} does not serve {}", broker, api.name);
    if (!body) {
      refuse(std::move(call), body.error());
      continue;
    }
    ++peer.under_way;
    channel_.send(endpoint, api.request->key, version, std::move(*body),
                  context_.server().milliseconds("request.timeout.ms"),
                  [this, broker, version, call = std::move(call)](const Result<Bytes>& answer) {
                    --peers_[broker].under_way;
                    finish(call, version, answer);
                    send_waiting(broker);
                  });
  }
}

void Peers::ask_versions(NodeId broker, const io::Endpoint& endpoint) {
  using Versions = wire::ApiVersionsResponse;
  peers_[broker].asks_versions = true;
  const auto timeout = context_.server().milliseconds("request.timeout.ms");
  channel_.send(endpoint, Versions::info().key, 0, {}, timeout, [this, broker](const Result<Bytes>& answer) {
    Peer& peer = peers_[broker];
    peer.asks_versions = false;
    auto offered =
        answer ? wire::decode_exactly<Versions>(0, *answer, wire::DecodeMode::LENIENT) : unexpected(answer.error());
    if (offered && offered->api_keys.empty())
      offered = fail(ErrorCode::NETWORK_EXCEPTION, "broker {} offers nothing", broker);
    if (!offered) {
      for (Call& call : std::exchange(peer.waiting, {})) refuse(std::move(call), offered.error());
      return;
    }
    for (const auto& api : offered->api_keys) peer.versions[api.api_key] = api.max_version;
    send_waiting(broker);
  });
}

void Peers::refuse(Call call, Error error) {
  context_.loop.post([this, call = std::move(call), error = std::move(error)] { finish(call, 0, unexpected(error)); });
}

void Peers::finish(const Call& call, int16_t version, const Result<Bytes>& answer) const {
  if (stopped_) return;
  if (!answer) return call.done(unexpected(answer.error()));
  const auto& info = *wire::find_api(call.api_key)->response;
  const auto response = info.create();
  wire::Reader reader(*answer, wire::DecodeMode::LENIENT);
  if (auto read = wire::decode_message(info, response.get(), version, reader); !read)
    return call.done(fail(ErrorCode::NETWORK_EXCEPTION, "the answer cannot be read: {}", read.error().message));
  call.done(response.get());
}

}  // namespace castellan::coordinator
