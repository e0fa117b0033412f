// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// One connection of a channel, from the address to the end.

#include <unistd.h>

#include <boost/asio/post.hpp>

#include "system/net/frame_buffer.h"
#include "system/net/tcp_channel_core.h"
#include "protocol/wire/header.h"

namespace castellan::net {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace {

// Above anything that a node sends: a snapshot's piece or a fetch is a few MiB at most.
constexpr uint32_t response_bytes_max = 256 << 20;
constexpr uint32_t tls_alert = 0x1503;
constexpr size_t small_response_bytes = 64 << 10;
constexpr Duration look_up_patience = std::chrono::seconds(1);
constexpr Duration overdue_patience = std::chrono::milliseconds(100);

// Returns the size of a small response. Of a large one, it returns enough for the header.
size_t bytes_to_buffer(const Buffer& received) {
  const size_t whole = frame_length_bytes + load_big_endian<uint32_t>(received.data());
  return whole <= small_response_bytes ? whole : first_read_bytes;
}

std::vector<std::string> addresses_in_turn(const Peer& peer) {
  std::vector<std::string> addresses = peer.addresses;
  if (const auto last = std::ranges::find(addresses, peer.last_address); last != addresses.end())
    std::rotate(addresses.begin(), last + (peer.last_address_failed ? 1 : 0), addresses.end());
  return addresses;
}

}  // namespace

void Link::open(CallPtr call) {
  call_ = std::move(call);
  suspicious_ = std::exchange(peer_.lost_connection, false);
  arm(call_->deadline);
  connect();
}

void Link::check(CallPtr call) {
  call_ = std::move(call);
  state_ = State::checking;
  suspicious_ = true;
  connect();
}

void Link::connect() {
  channel_->look_up(peer_);
  awaits_address_ = peer_.addresses.empty();
  // How long a name server takes says nothing about the node.
  if (suspicious_) {
    const auto patience = awaits_address_ ? look_up_patience : peer_.distance.timeout(channel_->options.lost_after);
    arm(std::min(state_ == State::connecting ? call_->deadline : Clock::time_point::max(), Clock::now() + patience));
  }
  if (awaits_address_) return;
  dialer_ = std::make_shared<AsyncDialer>(channel_->io, addresses_in_turn(peer_), peer_.endpoint.port,
                                          [this](const Result<int>& socket) { shared_from_this()->on_dialed(socket); });
  dialer_->start();
}

void Link::on_dialed(const Result<int>& socket) {
  if (!socket) return connect_failed(socket.error().message, socket.error().code == ErrorCode::BROKER_NOT_AVAILABLE ? Failure::refused : Failure::other);
  address_ = dialer_->address();
  connecting_since_ = std::exchange(dialer_, nullptr)->attempt_start();
  error_code error;
  socket_.assign(address_.contains(':') ? tcp::v6() : tcp::v4(), *socket, error);
  if (!error) return connected();
  ::close(*socket);
  connect_failed(error.message(), Failure::other);
}

void Link::remember_address(bool failed) {
  if (awaits_address_) return;
  peer_.last_address = dialer_ ? dialer_->address() : address_;
  peer_.last_address_failed = failed;
}

bool Link::leads_to_known_address() const {
  return peer_.addresses.empty() || std::ranges::find(peer_.addresses, address_) != peer_.addresses.end();
}

void Link::on_addresses(const std::optional<Error>& error) {
  if (state_ == State::closed) return;
  if (awaits_address_) return error ? connect_failed(error->message, Failure::other) : connect();
  if (!error && state_ == State::idle && !leads_to_known_address()) end_moved();
}

void Link::end_moved() { end({ErrorCode::NETWORK_EXCEPTION, fmt::format("{} has another address now", name())}); }

void Link::connected() {
  // Looked up meanwhile: what was at that address may be there still, and be another node.
  if (!leads_to_known_address()) {
    error_code ignored;
    socket_.close(ignored);
    return connect();
  }
  peer_.distance.connected_in(Clock::now() - connecting_since_);
  remember_address(false);
  error_code ignored;
  socket_.non_blocking(true, ignored);
  const auto& make = channel_->options.make_transport;
  transport_ = make ? make(socket_.native_handle(), peer_.endpoint.host) : std::make_unique<io::PlainTransport>(socket_.native_handle());
  // The node is there. How long it takes to show who it is says nothing about that.
  suspicious_ = false;
  arm(state_ == State::connecting ? call_->deadline : Clock::now() + look_up_patience);
  greet();
}

void Link::ready() {
  due_ = Clock::time_point::max();
  if (channel_->on_connection) channel_->options.post([made = channel_->on_connection, to = peer_.endpoint] { made(to); });
  const bool was_checking = state_ == State::checking;
  state_ = State::idle;
  read();
  auto call = std::move(call_);
  if (!was_checking) return start(std::move(call));
  channel_->finish(std::move(call), fail(ErrorCode::NETWORK_EXCEPTION, "the connection to {} has ended", name()));
  channel_->pump(peer_);
}

void Link::connect_failed(const std::string& why, Failure failure) {
  remember_address(true);
  peer_.addresses.clear();
  peer_.outdated = true;
  if (failure == Failure::refused) peer_.rebuffs = 0;
  const bool gone = (suspicious_ && !awaits_address_) || failure == Failure::refused;
  const auto code = gone ? ErrorCode::BROKER_NOT_AVAILABLE : failure == Failure::timed_out ? ErrorCode::REQUEST_TIMED_OUT : ErrorCode::NETWORK_EXCEPTION;
  end({code, fmt::format("cannot connect to {}: {}", name(), why)});
}

// The timer is touched only for a deadline earlier than the one it waits for. One request after another moves the deadline on
// and on; the timer rings once in a while, finds that it is too early, and waits for the rest.
void Link::arm(Clock::time_point due) {
  due_ = due;
  if (waiting_ && timer_.expiry() <= due) return;
  wait_for_timer();
}

void Link::wait_for_timer() {
  waiting_ = true;
  timer_.expires_at(due_);
  timer_.async_wait([self = shared_from_this()](const error_code& error) {
    if (error || self->state_ == State::closed) return;  // armed for an earlier time, or not wanted any more
    self->waiting_ = false;
    if (self->due_ == Clock::time_point::max()) return;
    if (self->due_ > Clock::now()) return self->wait_for_timer();
    self->due_ = Clock::time_point::max();
    self->on_time();
  });
}

void Link::on_time() {
  switch (state_) {
    case State::connecting:
    case State::checking:
      if (awaits_address_) warn("its name was not resolved in time. Check the name server");
      else if (dialer_ && !suspicious_) warn(fmt::format("the connection to {} timed out. Check the address and the firewall", dialer_->address()));
      return connect_failed("no answer in time", Failure::timed_out);
    case State::busy:
      // A process that stood still finds the answer beside the alarm: it came in time, and says more than that the time is over.
      if (error_code ignored; !std::exchange(overdue_, true) && socket_.available(ignored) > 0) return arm(Clock::now() + overdue_patience);
      remember_address(true);
      return end({ErrorCode::REQUEST_TIMED_OUT, fmt::format("{} was not answered by {} in time", call_->api->name, name())});
    case State::idle:
    case State::closed:
      return;
  }
}

void Link::start(CallPtr call) {
  state_ = State::busy;
  overdue_ = false;
  watched_ |= static_cast<int16_t>(call->api->key) == channel_->options.watched.api_key;
  call_ = std::move(call);
  arm(call_->deadline);
  write();
}

void Link::wait(io::Transport::Outcome wanted, void (Link::*then)()) {
  const auto what = wanted == io::Transport::Outcome::wants_write ? tcp::socket::wait_write : tcp::socket::wait_read;
  socket_.async_wait(what, [self = shared_from_this(), then](const error_code& error) {
    if (self->state_ == State::closed) return;
    self->channel_->reactor.turns().run([&] { error ? self->on_end(error.message()) : (self.get()->*then)(); },
                                        [&] { return "reading or writing a connection to " + self->name(); });
  });
}

void Link::write() {
  out_ = std::move(call_->frame);
  written_ = 0;
  writing_ = true;
  write_on();
}

void Link::write_on() {
  while (written_ < out_.size()) {
    const iovec piece{out_.data() + written_, out_.size() - written_};
    const auto step = transport_->write({&piece, 1}, false);
    if (step.outcome == io::Transport::Outcome::wants_read || step.outcome == io::Transport::Outcome::wants_write) return wait(step.outcome, &Link::write_on);
    if (step.outcome != io::Transport::Outcome::moved) {
      // Not from within send: its caller does not expect to be called back before it returns.
      asio::post(channel_->io, [self = shared_from_this()] {
        if (self->state_ != State::closed) self->on_end("it cannot be written to");
      });
      return;
    }
    written_ += step.bytes;
  }
  writing_ = false;
}

void Link::read() {
  if (!transport_->holds_bytes()) return wait(io::Transport::Outcome::wants_read, &Link::take);
  asio::post(channel_->io, [self = shared_from_this()] {
    if (self->state_ != State::closed) self->take();
  });
}

void Link::take() {
  if (body_missing_ == 0) in_.reserve(in_.size() < frame_length_bytes ? first_read_bytes : bytes_to_buffer(in_));
  const auto step = transport_->read(body_missing_ > 0 ? std::span(body_).last(body_missing_) : in_.room());
  if (step.outcome == io::Transport::Outcome::moved) return on_read(step.bytes);
  if (step.outcome == io::Transport::Outcome::ended) return on_end("it was closed");
  if (step.outcome != io::Transport::Outcome::failed) return wait(step.outcome, &Link::take);
  warn(transport_->error());
  on_end(transport_->error());
}

void Link::on_read(size_t bytes) {
  if (body_missing_ > 0) {
    body_missing_ -= bytes;
    return body_missing_ > 0 ? read() : on_response();
  }
  in_.set_size(in_.size() + bytes);
  const auto strange = [&](std::string_view what) { end({ErrorCode::NETWORK_EXCEPTION, fmt::format("{} sent {}", name(), what)}); };
  if (state_ != State::busy || writing_) return strange("an answer to nothing");
  if (in_.size() < frame_length_bytes) return read();
  const auto length = load_big_endian<uint32_t>(in_.data());
  if (length >> 16 == tls_alert) warn("it speaks TLS, and listener.security.protocol.map here says that its listener does not");
  if (length > response_bytes_max) return strange(fmt::format("a response of {} bytes", length));
  if (in_.size() < bytes_to_buffer(in_)) return read();
  wire::Reader reader(BytesView(in_.data(), in_.size()).subspan(frame_length_bytes));
  const auto correlation_id = wire::read_response_header(*call_->api, call_->version, reader);
  if (!correlation_id || *correlation_id != call_->correlation_id || in_.size() > frame_length_bytes + length) return strange("what is not the answer");
  body_missing_ = frame_length_bytes + length - in_.size();
  body_.reserve(reader.rest().size() + body_missing_);
  body_.assign(reader.rest().begin(), reader.rest().end());
  body_.resize(body_.size() + body_missing_);
  in_.set_size(0);
  return body_missing_ > 0 ? read() : on_response();
}

void Link::on_response() {
  has_responded_ = true;
  served_ |= call_->api->key != wire::ApiKey::API_VERSIONS;
  if (served_) peer_.rebuffs = 0;
  due_ = Clock::time_point::max();
  state_ = State::idle;
  channel_->finish(std::move(call_), std::exchange(body_, {}));
  if (!leads_to_known_address()) return end_moved();
  read();
  channel_->pump(peer_);
}

// The other side ended the connection, or the network did.
void Link::on_end(const std::string& why) {
  const bool was_busy = state_ == State::busy;
  auto call = was_busy ? std::move(call_) : nullptr;
  peer_.lost_connection = !was_busy;
  if (was_busy) note_rebuff();
  if (was_busy && !has_responded_) remember_address(true);
  auto self = shared_from_this();
  end({ErrorCode::NETWORK_EXCEPTION, fmt::format("the connection to {} has ended: {}", name(), why)});
  if (!call || channel_->closed) return;
  auto check = std::make_shared<Link>(channel_, peer_);
  peer_.links.push_back(check);
  check->check(std::move(call));
}

void Link::end(const Error& error) {
  if (state_ == State::closed) return;
  auto self = shared_from_this();
  if (state_ == State::idle || state_ == State::busy) peer_.outdated = true;
  if (watched_ && !channel_->closed) channel_->options.post(channel_->options.watched.on_end);
  state_ = State::closed;
  timer_.cancel();
  dialer_.reset();
  close_socket();
  peer_.links.remove(self);
  if (call_) channel_->finish(std::move(call_), unexpected(error));
  channel_->pump(peer_);
}

}  // namespace castellan::net
