// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/node_client.h"

#include "protocol/wire/api.h"
#include "protocol/wire/codec.h"
#include "protocol/wire/messages/api_versions_response.h"

namespace castellan::io {

void request_api_versions(Channel& channel, const Endpoint& to, Duration timeout,
                          std::function<void(const Result<wire::ApiVersionsResponse>&)> done) {
  using Response = wire::ApiVersionsResponse;
  channel.send(to, Response::info().key, 0, {}, timeout, [done = std::move(done)](const Result<Bytes>& body) {
    done(body ? wire::decode_exactly<Response>(0, *body, wire::DecodeMode::LENIENT) : unexpected(body.error()));
  });
}

Result<Bytes> NodeRequest::encode(int16_t version) const {
  wire::Writer writer;
  TRY_VOID(wire::encode_message(*wire::find_api(api_key)->request, message.get(), version, writer));
  return writer.take_bytes();
}

void NodeRequest::complete(int16_t version, const Result<Bytes>& body) const {
  if (!body) return done(unexpected(body.error()));
  const wire::MessageInfo& info = *wire::find_api(api_key)->response;
  const auto response = info.create();
  wire::Reader reader(*body, wire::DecodeMode::LENIENT);
  if (const auto read = wire::decode_message(info, response.get(), version, reader); !read)
    return done(fail(ErrorCode::NETWORK_EXCEPTION, "the response cannot be read: {}", read.error().message));
  done(response.get());
}

void NodeClient::send_queued(const Endpoint& to) {
  while (!queued_.empty() && in_flight_.size() < options_.max_in_flight) {
    NodeRequest request = std::move(queued_.front());
    queued_.pop_front();
    const auto version = versions.latest_usable_version(request.api_key, {0, request.max_version});
    auto body = version ? request.encode(*version)
                        : fail(ErrorCode::UNSUPPORTED_VERSION, "{} does not serve {}", options_.name,
                               wire::find_api(request.api_key)->name);
    if (body) send(to, std::move(request), *version, std::move(*body));
    else options_.reject(std::move(request), std::move(body).error());
  }
}

void NodeClient::send(const Endpoint& to, NodeRequest request, int16_t version, Bytes body) {
  const auto sent = in_flight_.emplace_back(std::make_shared<NodeRequest>(std::move(request)));
  auto on_response = [this, version, weak = std::weak_ptr(sent)](const Result<Bytes>& response) {
    const auto completed = weak.lock();
    if (!completed) return;
    in_flight_.remove(completed);
    completed->complete(version, response);
    options_.on_capacity();
  };
  channel_.send(to, sent->api_key, version, std::move(body), sent->timeout, std::move(on_response));
}

void NodeClient::reject_queued(const Error& error) {
  for (NodeRequest& request : std::exchange(queued_, {})) options_.reject(std::move(request), error);
}

void NodeClient::reject_all(const Error& error) {
  for (const auto& request : std::exchange(in_flight_, {})) options_.reject(std::move(*request), error);
  reject_queued(error);
}

}  // namespace castellan::io
