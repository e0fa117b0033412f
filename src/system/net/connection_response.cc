// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// How a connection ends its requests, and writes their responses in order.

#include "system/net/connection.h"
#include "system/net/reactor_core.h"

namespace castellan::net {
namespace {

// The time that a client gets to read the earlier responses of a connection that the node closes.
constexpr std::chrono::seconds closing_linger{1};

}  // namespace

void Connection::release(io::Ticket ticket) {
  if (!is_serving_client()) return;
  queue_.release(ticket);
  if (queue_.is_open()) on_completed();
}

void Connection::end_request(io::Ticket ticket, Request::Ending ending) {
  Exchange& exchange = queue_[ticket];
  if (const auto& failure = ending.memory.failure()) report_limit(exchange.api, *failure);
  if (!is_serving_client()) return;
  CHECK(queue_.is_in_work(ticket), "{}: a response without a request", info_.text);
  if (ending.is_dropped && listener_->draining) return linger();
  // A fetch that has waited has records from after the deletion. Users may still hear that they have deleted
  // themselves.
  const bool has_records =
      exchange.api && (exchange.api->key == wire::ApiKey::FETCH || exchange.api->key == wire::ApiKey::SHARE_FETCH);
  if (auto reason = has_records ? revocation_reason() : std::nullopt) ending.close_reason = std::move(reason);
  placement_.work += ending.work;
  if (ending.muted_until > muted_until_) {
    muted_until_ = ending.muted_until;
    awaits_empty_queue_ = true;
  }
  exchange.times.responded = now();
  exchange.ending = std::move(ending);
  exchange.response_bytes = exchange.ending.response.size();
  if (!claim_response(exchange)) exchange.ending.close_reason.emplace();
  if (exchange.ending.close_reason) awaits_empty_queue_ = true;
  queue_.complete(ticket);
  // The other requests of the queue often complete in the same turn, and then share one write.
  if (queue_.size() > 1) return serve_deferred();
  const MonotonicTime begun = exchange.times.responded;
  write_ready();
  if (!serving() && listener_->options.reactors) placement_.work += now() - begun;
}

void Connection::respond_to_login(Bytes response) {
  state_ = State::reading;
  end_request(queue_.push(-1, 0, {}), {.response = wire::OutputChain(std::move(response))});
}

void Connection::write_ready() {
  const size_t ready = queue_.ready();
  if (writing_ > 0 || ready == 0 || !is_serving_client()) return;
  const io::Ticket first = queue_.first();
  while (writing_ < ready && !queue_[first + writing_].ending.close_reason) ++writing_;
  if (writing_ == 0) return close_in_order(queue_[first]);
  if (writing_ == 1) {
    out_.load(std::move(queue_[first].ending.response));
    return write();
  }
  Bytes together;  // The responses of pipelined requests are small, and have no ranges of files.
  for (size_t i = 0; i < writing_; ++i) {
    const Bytes response = std::exchange(queue_[first + i].ending.response, {}).to_bytes();
    together.insert(together.end(), response.begin(), response.end());
  }
  out_.load(wire::OutputChain(std::move(together)));
  write();
}

// A close with unread bytes is a reset, which would discard the earlier responses. Their client would then send
// stored records again.
void Connection::close_in_order(const Exchange& exchange) {
  const std::string reason = exchange.ending.close_reason.value_or("");
  if (!exchange.is_pipelined) return close(reason);
  report_close(reason);
  end_stream();
  reactor().after(closing_linger, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->close({});
  });
}

void Connection::write() {
  const bool counts = listener_->sink.wants_network_time && !serving();  // within on_request the sink's own clock runs
  switch (const auto outcome = timed(counts, [this] { return out_.flush(*transport_); })) {
    case io::Transport::Outcome::moved: return written();
    case io::Transport::Outcome::wants_read:
    case io::Transport::Outcome::wants_write:
      touch();
      wait(outcome, &Connection::write);
      return watch_for_stall();
    case io::Transport::Outcome::ended: return close({});
    case io::Transport::Outcome::failed:
      return close(fmt::format("the response cannot be sent: {}", transport_->error()));
  }
}

void Connection::report_network_time(Exchange& exchange) {
  if (!exchange.api) return;  // that of a login goes to the request behind it
  const Duration time = std::exchange(network_time_, Duration::zero());
  if (const auto count = std::exchange(exchange.ending.count_network_time, nullptr)) count(time);
}

void Connection::written() {
  const MonotonicTime ended = now();
  const wire::ApiInfo* api = nullptr;
  for (size_t i = 0; i < writing_; ++i) {
    Exchange& exchange = queue_[queue_.first() + i];
    api = exchange.api;
    report_network_time(exchange);
    if (!listener_->metrics) continue;
    listener_->metrics->bytes_out.add(exchange.response_bytes);
    if (api) listener_->metrics->answered(*api, exchange.times, ended, exchange.ending.muted_until);
  }
  queue_.pop(std::exchange(writing_, 0));
  release_places_in_queue();
  if (queue_.empty()) awaits_empty_queue_ = false;
  touch(ended);
  if (queue_.ready() > 0) return write_ready();
  if (linger_when_written_) return linger();
  if (muted_until_ > ended) {
    if (queue_.empty() && state_ == State::reading) wait_muted();
    return;
  }
  if (api && listener_->options.reactors && !leaving_) consider_moving(*api, ended);
  on_completed();
}

void Connection::wait_muted() {
  release_memory();
  state_ = State::muted;
  const std::chrono::steady_clock::time_point end(std::chrono::nanoseconds(muted_until_.nanoseconds));
  mute_timer_ = std::make_unique<boost::asio::steady_timer>(reactor().core().io, end);
  mute_timer_->async_wait([self = shared_from_this()](const boost::system::error_code&) {
    if (self->state_ != State::muted) return;
    self->mute_timer_.reset();
    self->state_ = State::reading;
    self->touch();
    self->as_turn([&self] { self->serve(); });
  });
}

}  // namespace castellan::net
