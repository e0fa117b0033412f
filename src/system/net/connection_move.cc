// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// How a connection moves between reactors. Its listener keeps the list of connections and all limits on reactor 0.
#include <unistd.h>

#include "system/net/connection.h"
#include "system/net/reactor_core.h"
#include "system/net/reactor_pool.h"

namespace castellan::net {

void Connection::post(std::function<void(Connection&)> task) {
  Reactor& present = reactor();
  present.post([self = shared_from_this(), &present, task = std::move(task)]() mutable {
    if (&self->reactor() == &present) task(*self);
    else self->post(std::move(task));
  });
}

void Connection::dispatch(std::function<void(Connection&)> task) {
  if (is_on_listener_reactor()) return task(*this);
  post(std::move(task));
}

void Connection::send_to_listener_reactor(Request request) {
  listener_->reactor.post([listener = listener_, request = std::move(request)] mutable {
    listener->reactor.turns().run(
        [&] { listener->sink.on_request(std::move(request)); },
        [api = request.start().api] { return fmt::format("a {} request from another reactor", api->name); });
  });
}

void Connection::consider_moving(const wire::ApiInfo& last_api, MonotonicTime now) {
  if (stranger_ || listener_->draining) return;
  io::ReactorBalancer& balancer = listener_->options.reactors->balancer();
  // Each other request costs two wake-ups on another reactor. The gap keeps a mixed connection from moving to and fro.
  const int needed = placement_.reactor == 0 ? 1 : -8;
  if (movable_requests_ >= needed || (balancer.is_random() && listener_->sink.serves_on_any_reactor(last_api.key))) {
    leaving_ = balancer.place(placement_, now);
  } else if (placement_.reactor != 0 && !balancer.is_random()) {
    placement_.reactor = 0;
    leaving_ = true;
  }
}

void Connection::move() {
  if (state_ != State::moving) return;  // it was closed, or it lingers
  state_ = State::reading;
  leaving_ = false;
  idle_timer_.reset();
  Reactor& target = *listener_->options.reactors->find(placement_.reactor);
  boost::system::error_code error;
  const int descriptor = socket_.release(error);
  boost::asio::ip::tcp::socket moved(target.core().io);
  // Asio needs the address family only to open a socket.
  if (!error) moved.assign(boost::asio::ip::tcp::v4(), descriptor, error);  // NOLINT(bugprone-unused-return-value)
  if (error) {
    close("it cannot move to another reactor: " + error.message());
    ::close(descriptor);
    return;
  }
  socket_ = std::move(moved);
  reactor_.store(&target, std::memory_order_release);
  // From here on it belongs to the other thread.
  target.post([self = shared_from_this()] {
    if (self->state_ != State::reading) return;
    self->touch();
    if (!self->is_on_listener_reactor()) self->wait_until_idle();
    self->as_turn([&self] { self->serve(); });
  });
}

// The listener's one timer serves only the connections of its own reactor.
void Connection::wait_until_idle() {
  const Duration limit = listener_->options.idle_limit;
  if (limit <= Duration::zero()) return;
  idle_timer_ = std::make_unique<boost::asio::steady_timer>(reactor().core().io, last_active_ + limit - now());
  idle_timer_->async_wait([self = shared_from_this(), &armed_on = reactor(), limit](const auto& cancelled) {
    if (cancelled || &self->reactor() != &armed_on || self->state_ == State::closed) return;
    if (self->last_active_ + limit <= self->now()) {
      if (self->may_be_idle()) return self->close({});
      self->touch();
    }
    self->wait_until_idle();
  });
}

}  // namespace castellan::net
