// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include <unistd.h>

#include "client/records/link.h"
#include "client/records/network.h"
#include "common/base/address_text.h"
#include "protocol/wire/header.h"
#include "protocol/wire/messages/api_versions_request.h"
#include "protocol/wire/messages/api_versions_response.h"

namespace castellan::client::records {

namespace {

constexpr int16_t greeting_version = 3;
constexpr size_t greeting_size_max = 1 << 16;
constexpr size_t pieces_max = 256;
constexpr std::string_view not_kafka =
    "its response is not Kafka's protocol; is this a broker's port, and is security.protocol right?";

}  // namespace

bool Link::ready() {
  if (!network_.due(paused_until_) || !network_.health()) return false;
  if (state_ == State::closed) connect();
  if (state_ != State::open) return false;
  if (!transport_->session_is_old()) return true;
  if (calls_.empty()) {
    state_ = State::shaking_hands;
    wants_write_ = true;
    setup_deadline_ = network_.now() + network_.settings().request_timeout;
  }
  return false;
}

void Link::throttle(int32_t milliseconds) {
  if (milliseconds <= 0) return;
  network_.traffic().throttle_ms_max = std::max<int64_t>(network_.traffic().throttle_ms_max, milliseconds);
  paused_until_ = network_.now() + Milliseconds(milliseconds);
  for (Call& call : calls_) call.deadline = call.deadline + Milliseconds(milliseconds);
}

void Link::connect() {
  auto addresses = io::resolve_host(to_.host);
  if (!addresses) return break_off(ErrorCode::NETWORK_EXCEPTION, addresses.error().message);
  // The JVM prefers IPv4.
  std::ranges::stable_partition(*addresses, [](const std::string& address) { return !address.contains(':'); });
  // An address may accept connections without serving them, so each failure moves the start.
  std::ranges::rotate(*addresses, addresses->begin() + failures_in_a_row_ % std::ssize(*addresses));
  const ClientSettings& settings = network_.settings();
  dialer_.emplace(std::move(*addresses), to_.port,
                  io::SocketBufferSizes{.send = settings.send_buffer, .receive = settings.receive_buffer});
  state_ = State::connecting;
  setup_deadline_ = monotonic_now() + settings.connect_timeout;
  dial();
}

void Link::dial() {
  const auto socket = dialer_->advance(std::chrono::steady_clock::now());
  if (!socket) return break_off(ErrorCode::NETWORK_EXCEPTION, socket.error().message);
  if (!*socket) return;
  socket_ = **socket;
  const auto& make = network_.settings().make_transport;
  transport_ = make ? make(socket_, to_.host) : std::make_unique<io::PlainTransport>(socket_);
  state_ = State::shaking_hands;
  ++network_.traffic().connections;
  shake_hands();
}

void Link::shake_hands() {
  if (moved(transport_->handshake())) learn_versions();
}

void Link::learn_versions() {
  state_ = State::learning_versions;
  versions_ = {};
  const wire::ApiVersionsRequest request{.client_software_name = "castellan", .client_software_version = "1"};
  send(wire::ApiVersionsRequest::info(), &request, greeting_version, {}, [this](const Reply& reply) {
    const auto* response = reply.as<wire::ApiVersionsResponse>();
    if (response == nullptr) return;
    versions_ = wire::NodeApiVersions(*response);
    state_ = State::open;
  });
}

void Link::ask_message(const wire::MessageInfo& info, const void* request, const RequestOptions& how,
                       OnReply on_reply) {
  if (const auto version = versions_.latest_usable_version(info.key, how.versions))
    return send(info, request, *version, how, std::move(on_reply));
  network_.end(
      {ErrorCode::UNSUPPORTED_VERSION,
       fmt::format("The node at {} does not support {} version {}: is it a controller's listener, or an old broker?",
                   address_text(to_.host, to_.port), wire::find_api(info.key)->name, how.versions.first)});
}

void Link::send(const wire::MessageInfo& info, const void* request, int16_t version, const RequestOptions& how,
                OnReply on_reply) {
  const wire::ApiInfo& api = *wire::find_api(info.key);
  const auto id = static_cast<int32_t>(++requests_ & 0x3fffffff);
  auto bytes = wire::encode_request_frame(api, version, id, network_.settings().client_id, info, request);
  if (!bytes) return network_.end(bytes.error());
  ++network_.traffic().requests;
  const MonotonicTime deadline = monotonic_now() + (network_.settings().request_timeout + how.max_wait);
  calls_.push_back({&api, version, id, how.expects_response, deadline, std::move(*bytes), std::move(on_reply)});
}

pollfd Link::before_waiting() {
  if (!wants_write_) write();
  if (state_ == State::connecting || state_ == State::shaking_hands) network_.wake_at(setup_deadline_);
  if (state_ == State::connecting) {
    network_.wake_at(MonotonicTime{} + dialer_->deadline().time_since_epoch());
    return {.fd = dialer_->socket(), .events = POLLOUT};
  }
  if (!calls_.empty()) network_.wake_at(calls_.front().deadline);
  return {.fd = socket_, .events = static_cast<short>(wants_write_ ? POLLIN | POLLOUT : POLLIN)};
}

void Link::after_waiting(short events) {
  if (events != 0) wants_write_ = false;
  if (state_ == State::connecting || state_ == State::shaking_hands) {
    if (events == 0 && network_.now() >= setup_deadline_)
      break_off(ErrorCode::NETWORK_EXCEPTION, "no response within socket.connection.setup.timeout.ms");
    else if (state_ == State::connecting) dial();
    else if (events != 0) shake_hands();
  } else if ((events & ~POLLOUT) != 0) {
    read();
  } else if (events == 0 && !calls_.empty() && network_.now() >= calls_.front().deadline) {
    break_off(ErrorCode::REQUEST_TIMED_OUT, "no response within request.timeout.ms");
  }
}

void Link::write() {
  while (calls_written_ < calls_.size()) {
    std::array<iovec, pieces_max> pieces;
    size_t count = 0;
    size_t skip = bytes_written_;
    for (size_t i = calls_written_; i < calls_.size() && count < pieces_max; ++i) {
      for (const auto& part : calls_[i].bytes.parts()) {
        const BytesView rest = part.memory.subspan(std::min(skip, part.memory.size()));
        skip -= part.memory.size() - rest.size();
        if (!rest.empty() && count < pieces_max) pieces[count++] = {const_cast<uint8_t*>(rest.data()), rest.size()};
      }
    }
    const auto step = transport_->write({pieces.data(), count}, false);
    if (!moved(step)) return;
    network_.traffic().bytes_out += static_cast<int64_t>(step.bytes);
    bytes_written_ += step.bytes;
    while (calls_written_ < calls_.size() && bytes_written_ >= calls_[calls_written_].bytes.size()) {
      bytes_written_ -= std::exchange(calls_[calls_written_++].bytes, {}).size();
    }
    while (calls_written_ > 0 && !calls_.front().expects_response) finish_first({});
  }
}

void Link::read() {
  for (bool more = true; more;) {
    const std::span<uint8_t> room = frames_.room();
    const auto step = transport_->read(room);
    if (!moved(step)) return;
    network_.traffic().bytes_in += static_cast<int64_t>(step.bytes);
    frames_.filled(step.bytes);
    while (const auto frame = frames_.next()) take(*frame);
    if (frames_.announced() > (state_ == State::open ? size_t{INT32_MAX} : greeting_size_max))
      break_off(ErrorCode::NETWORK_EXCEPTION, not_kafka);
    more = transport_ && (step.bytes == room.size() || transport_->holds_bytes());
  }
}

void Link::take(const Frame& frame) {
  if (calls_written_ == 0) return break_off(ErrorCode::NETWORK_EXCEPTION, not_kafka);
  const Call& call = calls_.front();
  wire::Reader reader(frame.bytes);
  const auto message = call.api->response->create();
  if (wire::read_response_header(*call.api, call.version, reader).value_or(-1) != call.correlation_id ||
      !wire::decode_message(*call.api->response, message.get(), call.version, reader)) {
    return break_off(ErrorCode::NETWORK_EXCEPTION, not_kafka);
  }
  ++network_.traffic().responses;
  // A listener that requires a login also responds to ApiVersions, and closes at the next request.
  if (state_ == State::open) {
    failures_in_a_row_ = 0;
    has_served_ = true;
  }
  finish_first({.message = message.get(), .frame = frame.owner});
}

void Link::finish_first(const Reply& reply) {
  const OnReply on_reply = std::move(calls_.front().on_reply);
  calls_.pop_front();
  if (calls_written_ > 0) --calls_written_;
  on_reply(reply);
  network_.wake_at({});
}

bool Link::moved(io::Transport::Step step) {
  using Outcome = io::Transport::Outcome;
  if (step.outcome == Outcome::wants_write) wants_write_ = true;
  if (step.outcome == Outcome::ended) {
    break_off(ErrorCode::NETWORK_EXCEPTION,
              has_served_ ? "the node closed it" : "the node closed it; is security.protocol right?");
  } else if (step.outcome == Outcome::failed) {
    const std::string why = transport_->error();
    // With TLS 1.3 a client hears only after its handshake that its certificate is refused.
    if (state_ != State::open) network_.end({ErrorCode::SASL_AUTHENTICATION_FAILED, why, transport_->cause()});
    break_off(ErrorCode::NETWORK_EXCEPTION, why);
  }
  return step.outcome == Outcome::moved;
}

void Link::break_off(ErrorCode code, std::string_view why) {
  const bool was_idle = state_ == State::open && calls_.empty();
  if (!was_idle && network_.health()) {
    network_.warn(fmt::format("Connection to {} {}: {}", address_text(to_.host, to_.port),
                              state_ == State::open ? "was lost" : "could not be established", why));
  }
  close_socket();
  ++failures_;
  ++network_.traffic().disconnects;
  paused_until_ = monotonic_now() + network_.settings().reconnect.after(++failures_in_a_row_);
  frames_ = {};
  bytes_written_ = 0;
  while (!calls_.empty()) finish_first({.error = code});
  network_.wake_at({});
}

void Link::close_socket() {
  if (transport_) transport_->say_goodbye();
  transport_.reset();
  dialer_.reset();
  if (socket_ >= 0) ::close(std::exchange(socket_, -1));
  state_ = State::closed;
  wants_write_ = false;
}

}  // namespace castellan::client::records
