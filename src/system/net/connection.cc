// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/connection.h"

#include <poll.h>
#include <spdlog/spdlog.h>

#include "common/base/bytes.h"
#include "common/base/check.h"
#include "system/net/handshake_pool.h"
#include "system/net/greeting.h"
#include "system/net/reactor_core.h"

namespace castellan::net {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {
constexpr size_t taken_in_a_row = 1 << 20;
}  // namespace

Connection::Connection(std::shared_ptr<Listener::Core> listener, asio::ip::tcp::socket socket, std::unique_ptr<io::Transport> transport, ConnectionInfo info)
    : listener_(std::move(listener)), reactor_(&listener_->reactor), placement_{.since = now()}, socket_(std::move(socket)), transport_(std::move(transport)), info_(std::move(info)) {}

void Connection::wait(io::Transport::Outcome wanted, void (Connection::*then)()) {
  const auto what = wanted == io::Transport::Outcome::wants_write ? asio::ip::tcp::socket::wait_write : asio::ip::tcp::socket::wait_read;
  socket_.async_wait(what, [self = shared_from_this(), then](const error_code& error) {
    if (self->state_ == State::closed) return;
    self->as_turn([&] { error ? self->close({}) : (self.get()->*then)(); });
  });
}

// Waits with no buffer in hand: most connections are silent most of the time.
void Connection::read() {
  read_pending_ = true;
  watch_for_stall();
  if (!transport_->holds_bytes()) return wait(read_wants_, &Connection::on_readable);
  reactor().post([self = shared_from_this()] {
    if (self->state_ != State::closed) self->as_turn([&self] { self->on_readable(); });
  });
}

void Connection::on_readable() {
  read_pending_ = false;
  if (state_ == State::lingering) in_.clear();
  // The wait began before the last hand-over. Whatever lets the connection continue calls serve().
  else if (!takes_input() || frame_complete() || !takes_input()) return serve();
  switch (receive()) {
    case io::Transport::Outcome::ended:
      if (state_ != State::lingering && wait_for_empty_queue()) return watch_for_hangup();
      return close({});
    case io::Transport::Outcome::failed:
      return close(transport_->error());
    case io::Transport::Outcome::wants_read:
    case io::Transport::Outcome::wants_write:
      return read();
    case io::Transport::Outcome::moved:
      break;
  }
  if (state_ == State::lingering) return read();
  touch(reactor().turns().last_reading());
  serve();
}

io::Transport::Outcome Connection::receive() {
  const auto step = timed(listener_->sink.wants_network_time, [this] { return transport_->read(in_.room()); });
  in_.received(step.bytes);
  if (listener_->options.receive_buffer_bytes <= 0) receive_buffer_.on_read(socket_.native_handle(), step.bytes);
  read_wants_ = step.outcome == io::Transport::Outcome::wants_write ? step.outcome : io::Transport::Outcome::wants_read;
  return step.outcome;
}

void Connection::linger() {
  if (state_ == State::closed || state_ == State::lingering) return;
  if (queue_.ready() > 0) {
    linger_when_written_ = awaits_empty_queue_ = true;
    return write_ready();
  }
  if (state_ == State::greeting || state_ == State::logging_in) return close({});
  end_stream();
}

void Connection::end_stream() {
  claim_.stop_waiting();
  release_memory();
  state_ = State::lingering;
  mute_timer_.reset();
  transport_->say_goodbye();
  error_code ignored;
  socket_.shutdown(asio::ip::tcp::socket::shutdown_send, ignored);
  if (!read_pending_) read();
}

bool Connection::frame_complete() {
  if (in_.size() < frame_length_bytes) return false;
  const auto length = load_big_endian<int32_t>(in_.bytes().data());
  if (length < 0 || static_cast<uint32_t>(length) > listener_->options.max_request_bytes) {
    if (!wait_for_empty_queue()) close(describe_bad_length(in_.bytes(), length, listener_->options.max_request_bytes));
    return false;
  }
  if (stranger_) {
    if (const uint32_t most = listener_->options.max_login_bytes; static_cast<uint32_t>(length) > most) {
      close(fmt::format("a frame of {} bytes before its login; sasl.server.max.receive.size is {}", length, most));
      return false;
    }
    weigh(first_read_bytes + in_.size());  // not the length, which costs its sender nothing
    if (state_ == State::closed) return false;
  }
  return in_.size() >= frame_length_bytes + static_cast<size_t>(length);
}

bool Connection::rest_is_there() {
  size_t taken = 0;
  // A pending wait must still find the bytes for which it fires.
  while (takes_input() && !read_pending_ && taken < taken_in_a_row) {
    // A frame's first bytes are waited for, unless they have left the socket already.
    if (in_.size() < frame_length_bytes && !transport_->holds_bytes()) return false;
    if (in_.size() >= frame_length_bytes && !(reserve_memory() && claim_frame())) return false;
    const size_t before = in_.size();
    if (receive() != io::Transport::Outcome::moved) return false;  // nothing yet; or the end of the stream, which read() meets again
    taken += in_.size() - before;
    if (frame_complete()) return true;
  }
  return false;
}

bool Connection::reserve_memory() {
  if (reserved_ > 0 || stranger_ || !listener_->options.group->limits_memory()) return true;  // strangers have a memory of their own
  const size_t bytes = load_big_endian<uint32_t>(in_.bytes().data());
  if (listener_->options.group->reserve(*this, bytes)) reserved_ = bytes;
  else state_ = State::queued;
  return state_ != State::queued;
}

void Connection::on_memory(size_t bytes) {
  post([bytes](Connection& self) {
    if (self.state_ != State::queued) return self.listener_->options.group->release(bytes);
    self.reserved_ = bytes;
    self.state_ = State::reading;
    self.touch();
    if (self.queue_.empty() && self.muted_until_ > self.now()) return self.wait_muted();
    self.serve();
  });
}

void Connection::release_memory() {
  if (state_ == State::queued) listener_->options.group->stop_waiting(*this);
  if (reserved_ > 0) listener_->options.group->release(std::exchange(reserved_, 0));
}

bool Connection::may_follow() {
  if (queue_.empty()) return true;
  release_memory();  // This frame may wait for records that wait for their followers' fetches.
  const BytesView frame = in_.bytes().subspan(frame_length_bytes, load_big_endian<uint32_t>(in_.bytes().data()));
  const wire::ApiInfo* api = frame.size() >= sizeof(int16_t) ? api_of_frame() : nullptr;
  if (!api || (authenticator_ && !authenticator_->passes(frame, now()))) return !wait_for_empty_queue();
  return queue_.admits(static_cast<int16_t>(api->key), frame.size()) && claim_place_in_queue(frame.size());
}

void Connection::hand_over() {
  // Not only with the answer: records that wait for their followers would keep the followers' fetches out.
  release_memory();
  const size_t size = frame_length_bytes + load_big_endian<uint32_t>(in_.bytes().data());
  choose_memory_owner();
  if (stall_) stall_ = {last_active_, 0, stall_->shortages};
  Buffer frame = in_.take(size);
  wire::Reader reader(BytesView(frame.span()).subspan(frame_length_bytes));
  if (queue_.empty() && authenticator_ && !authenticator_->passes(reader.rest(), listener_->now())) return log_in(std::move(frame));
  auto start = wire::read_request_header(reader);
  const wire::ApiInfo* const api = start ? start->api : nullptr;
  const io::Ticket ticket = queue_.push(api ? static_cast<int16_t>(api->key) : int16_t{-1}, size,
                                        {.api = api, .times = {.received = last_active_, .started = last_active_}, .is_pipelined = !queue_.empty()});
  if (!start) return end_request(ticket, {.close_reason = start.error().message});
  if (auto reason = revocation_reason()) return end_request(ticket, {.close_reason = std::move(reason)});
  if (listener_->metrics) listener_->metrics->bytes_in.add(size);
  Request request(shared_from_this(), ticket, std::move(frame), std::move(*start), frame_length_bytes + reader.position(), std::move(claim_));
  reset_claim();
  if (const auto failure = request.memory().failure()) return refuse_over_limit(std::move(request), *failure);
  if (listener_->options.reactors) {
    constexpr int remembered_requests = 16;
    const bool movable = listener_->sink.serves_on_any_reactor(api->key);
    movable_requests_ = std::clamp(movable_requests_ + (movable ? 1 : -1), -remembered_requests, remembered_requests);
    if (!movable && !is_on_listener_reactor()) {
      queue_[ticket].times.started = now();
      return send_to_listener_reactor(std::move(request));
    }
  }
  Turns& turns = reactor().turns();
  const auto handle = [&] {
    queue_[ticket].times.started = turns.last_reading();
    listener_->sink.on_request(std::move(request));
  };
  turns.run(handle, [this, api] { return fmt::format("a {} request of {}", api->name, info_.text); });
  if (queue_.is_in_work(ticket)) queue_[ticket].times.handled = turns.last_reading();
}

void Connection::wait_for_input() {
  watch_for_hangup();
  // Others need the memory meanwhile, among them the followers for which the queue may wait. A begun frame reserves it again.
  if (state_ != State::queued && (!takes_input() || leaving_)) release_memory();
  if (!takes_input() || read_pending_ || is_scheduled_) return;
  if (!leaving_) {
    if (!frame_complete() && takes_input()) read();
    return;
  }
  if (!queue_.empty()) return;
  state_ = State::moving;
  // In a task of its own: nothing on this stack may touch the connection once it has left.
  reactor().post([self = shared_from_this()] { self->move(); });
}

bool Connection::should_yield() { return reactor().turns().should_yield(); }

void Connection::serve_deferred() {
  if (!std::exchange(is_scheduled_, true)) reactor().defer([self = shared_from_this()] { self->serve_scheduled(); });
}

void Connection::serve_posted() {
  if (!std::exchange(is_scheduled_, true)) reactor().post([self = shared_from_this()] { self->serve_scheduled(); });
}

void Connection::serve_scheduled() {
  as_turn([this] {
    write_ready();
    is_scheduled_ = false;
    serve();
  });
}

void Connection::touch(MonotonicTime time) {
  last_active_ = time;
  if (is_on_listener_reactor()) listener_->relist(*this, last_active_);
}

bool Connection::may_be_idle() {
  pollfd gone{.fd = socket_.native_handle(), .events = POLLRDHUP};
  if (!queue_.empty()) return writing_ > 0;
  return state_ == State::reading || state_ == State::greeting || (state_ == State::muted && ::poll(&gone, 1, 0) > 0);
}

void Connection::report_close(const std::string& reason) {
  if (reason.empty()) return;
  if (listener_->metrics) listener_->metrics->refused.add();
  listener_->complain(fmt::format("closed {} of listener {}: {}", info_.text, info_.listener, reason));
}

void Connection::close(const std::string& reason) {
  if (state_ == State::closed) return;
  if (writing_ > 0) report_network_time(queue_[queue_.first()]);
  claim_.stop_waiting();
  release_memory();
  state_ = State::closed;
  is_closed = true;
  mute_timer_.reset();
  report_close(reason);
  auto self = shared_from_this();  // the list may hold the last pointer
  idle_timer_.reset();
  if (peer_ != Peer::unwatched) listener_->hangups->remove(info_.number);
  const bool is_remote = !is_on_listener_reactor();
  if (!is_remote) listener_->remove(*this);
  if (aside_ && listener_->options.handshake_pool->withdraw(this)) aside_ = false;
  // A greeter still has the descriptor: its number must not become another connection's.
  if (error_code ignored; aside_) socket_.shutdown(asio::ip::tcp::socket::shutdown_both, ignored);
  else close_socket();
  out_.clear();
  if (!is_remote) return listener_->sink.on_closed(info_);
  listener_->reactor.post([self = std::move(self)] {
    self->listener_->remove(*self);
    self->listener_->sink.on_closed(self->info_);
  });
}

void Connection::close_socket() {
  transport_->say_goodbye();
  error_code ignored;
  socket_.close(ignored);
}

}  // namespace castellan::net
