// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "client/connection.h"

#include <poll.h>
#include <unistd.h>

#include <cstring>

#include "protocol/wire/header.h"
#include "protocol/wire/messages/api_versions_request.h"
#include "protocol/wire/messages/api_versions_response.h"
#include "system/io/posix/dialer.h"

namespace castellan::client {

namespace {

constexpr int16_t api_versions_version = 3;
constexpr uint32_t response_bytes_max = 100 << 20;
constexpr uint32_t tls_alert = 0x1503;  // the first two bytes of one

Result<int> wait_for_socket(io::Dialer& dialer, const std::string& name, Deadline deadline) {
  for (;;) {
    const auto now = std::chrono::steady_clock::now();
    const auto socket = dialer.advance(now);
    if (!socket) return fail(ErrorCode::NETWORK_EXCEPTION, "cannot connect to {}: {}", name, socket.error().message);
    if (*socket) return **socket;
    const auto wait = std::min(deadline.left(), std::chrono::ceil<std::chrono::milliseconds>(dialer.deadline() - now));
    pollfd entry{.fd = dialer.socket(), .events = POLLOUT, .revents = 0};
    if (::poll(&entry, 1, static_cast<int>(wait.count())) <= 0 && deadline.over()) return fail(ErrorCode::REQUEST_TIMED_OUT, "no answer from {} in time", name);
  }
}

}  // namespace

Result<std::unique_ptr<Connection>> Connection::open(const io::Endpoint& to, std::string client_id, Deadline deadline,
                                                     const io::ClientTransportFactory& make_transport) {
  auto addresses = io::resolve_host(to.host);
  if (!addresses) return fail(ErrorCode::INVALID_CONFIG, "cannot resolve {}: {}", to.host, addresses.error().message);
  io::Dialer dialer(std::move(*addresses), to.port);
  std::optional<Error> set_up_error;  // It says more than the refusal of a later address.
  for (;;) {
    std::unique_ptr<Connection> connection(new Connection(to, client_id));
    const auto socket = wait_for_socket(dialer, connection->name(), deadline);
    if (!socket) return unexpected(set_up_error.value_or(socket.error()));
    connection->socket_ = *socket;
    // An address may accept connections without serving them, so the other addresses keep half of the time.
    const auto ready = connection->set_up(dialer.other_addresses() > 0 ? Deadline::in(deadline.left() / 2) : deadline, make_transport);
    if (ready) return connection;
    if (ready.error().code != ErrorCode::NETWORK_EXCEPTION && ready.error().code != ErrorCode::REQUEST_TIMED_OUT) return unexpected(ready.error());
    set_up_error = ready.error();
  }
}

Connection::~Connection() {
  if (transport_) transport_->say_goodbye();
  if (socket_ >= 0) ::close(socket_);
}

Result<void> Connection::set_up(Deadline deadline, const io::ClientTransportFactory& make_transport) {
  transport_ = make_transport ? make_transport(socket_, to_.host) : std::make_unique<io::PlainTransport>(socket_);
  TRY_VOID(shake_hands(deadline));
  return learn_versions(deadline);
}

Result<void> Connection::wait_for(short events, Deadline deadline) {
  pollfd entry{.fd = socket_, .events = events, .revents = 0};
  for (;;) {
    const int ready = ::poll(&entry, 1, static_cast<int>(deadline.left().count()));
    if (ready > 0) return {};
    if (ready == 0) return fail(ErrorCode::REQUEST_TIMED_OUT, "no answer from {} in time", name());
    if (errno != EINTR) return fail(ErrorCode::NETWORK_EXCEPTION, "{}: {}", name(), std::strerror(errno));
  }
}

Result<void> Connection::follow(io::Transport::Step step, Deadline deadline) {
  using enum io::Transport::Outcome;
  if (step.outcome == moved) return {};
  // A listener that wants a login answers the first request, for its versions, and closes at the second.
  const std::string_view hint = last_correlation_id_ <= 2 ? "; is security.protocol right?" : "";
  if (step.outcome == ended) return fail(ErrorCode::NETWORK_EXCEPTION, Cause::connection_closed, "{} closed the connection{}", name(), hint);
  // With TLS 1.3 a client hears only after its handshake that its certificate is refused.
  if (step.outcome == failed) return fail(ErrorCode::SASL_AUTHENTICATION_FAILED, transport_->cause(), "{} ({})", transport_->error(), name());
  return wait_for(step.outcome == wants_read ? POLLIN : POLLOUT, deadline);
}

Result<void> Connection::shake_hands(Deadline deadline) {
  for (;;) {
    const auto step = transport_->handshake();
    if (step.outcome == io::Transport::Outcome::moved) return {};
    TRY_VOID(follow(step, deadline));
  }
}

Result<void> Connection::send_all(BytesView bytes, Deadline deadline) {
  while (!bytes.empty()) {
    const iovec piece{const_cast<uint8_t*>(bytes.data()), bytes.size()};
    const auto step = transport_->write({&piece, 1}, false);
    TRY_VOID(follow(step, deadline));
    bytes = bytes.subspan(step.bytes);
  }
  return {};
}

Result<Bytes> Connection::receive(size_t size, Deadline deadline) {
  Bytes bytes(size);
  for (size_t have = 0; have < size;) {
    const auto step = transport_->read(std::span(bytes).subspan(have));
    TRY_VOID(follow(step, deadline));
    have += step.bytes;
  }
  return bytes;
}

Result<Bytes> Connection::exchange(int16_t api_key, int16_t version, BytesView body, Deadline deadline) {
  const wire::ApiInfo& api = *wire::find_api(api_key);
  if (transport_->session_is_old()) TRY_VOID(shake_hands(deadline));
  const int32_t correlation_id = ++last_correlation_id_;
  TRY(const auto frame, wire::frame_request(api, version, correlation_id, client_id_, body));
  TRY_VOID(send_all(frame, deadline));
  TRY(const auto length, receive(4, deadline));
  const auto size = load_big_endian<uint32_t>(length.data());
  if (size >> 16 == tls_alert) return fail(ErrorCode::MISMATCHED_ENDPOINT_TYPE, "{} speaks TLS: set security.protocol to SSL or SASL_SSL", name());
  if (size > response_bytes_max) return fail(ErrorCode::MISMATCHED_ENDPOINT_TYPE, "{} sent {} bytes: this is not a Kafka listener", name(), size);
  TRY(const auto response, receive(size, deadline));
  wire::Reader reader(response);
  TRY(const auto answered, wire::read_response_header(api, version, reader));
  if (answered != correlation_id) return fail(ErrorCode::NETWORK_EXCEPTION, "{} answered another request", name());
  return Bytes(reader.rest().begin(), reader.rest().end());
}

Result<void> Connection::learn_versions(Deadline deadline) {
  wire::ApiVersionsRequest request;
  request.client_software_name = "castellan";
  request.client_software_version = "1";
  TRY(const auto body, wire::encode_to_bytes(request, api_versions_version));
  TRY(const auto answer, exchange(wire::ApiVersionsRequest::info().key, api_versions_version, body, deadline));
  wire::Reader reader(answer);
  TRY(const auto response, wire::decode_as<wire::ApiVersionsResponse>(api_versions_version, reader));
  versions_ = wire::NodeApiVersions(response);
  return {};
}

Result<void> Connection::ask_message(const wire::MessageInfo& request_info, const void* request, const wire::MessageInfo& response_info, void* response,
                                     int16_t version_min, Deadline deadline, int16_t version_max) {
  TRY_VOID(ask_keeping_body(request_info, request, response_info, response, version_min, deadline, version_max));
  return {};
}

Result<Bytes> Connection::ask_keeping_body(const wire::MessageInfo& request_info, const void* request, const wire::MessageInfo& response_info, void* response,
                                           int16_t version_min, Deadline deadline, int16_t version_max) {
  const wire::ApiInfo& api = *wire::find_api(request_info.key);
  const auto version = versions_.latest_usable_version(request_info.key, {std::max(api.valid.first, version_min), std::min(api.valid.last, version_max)});
  if (!version) return fail(ErrorCode::UNSUPPORTED_VERSION, "{} does not support {} version {} or later", name(), api.name, version_min);
  wire::Writer writer;
  TRY_VOID(wire::encode_message(request_info, request, *version, writer));
  TRY(auto answer, exchange(request_info.key, *version, writer.take_bytes(), deadline));
  wire::Reader reader(answer);
  TRY_VOID(wire::decode_message(response_info, response, *version, reader));
  return answer;
}

}  // namespace castellan::client
