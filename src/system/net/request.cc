// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/request.h"

#include "common/base/check.h"
#include "system/net/connection.h"

namespace castellan::net {

Request::Request(std::shared_ptr<Connection> connection, io::Ticket ticket, Buffer frame, wire::RequestStart start,
                 size_t body_start, MemoryClaim memory)
    : connection_(std::move(connection)),
      ticket_(ticket),
      reactor_(connection_->reactor_index()),
      ending_{.memory = std::move(memory)},
      frame_(std::move(frame)),
      start_(std::move(start)),
      body_start_(body_start),
      received_(connection_->last_active()) {}

bool Request::is_with_connection() const { return reactor_ == 0 || connection_->reactor().in_loop(); }

void Request::end() {
  CHECK(connection_, "a request got two responses");
  if (is_with_connection()) return std::exchange(connection_, nullptr)->end_request(ticket_, std::move(ending_));
  struct Ended {
    std::shared_ptr<Connection> connection;  // outlives the claim
    Ending ending;
  };
  Reactor& reactor = connection_->reactor();
  reactor.post([ticket = ticket_, ended = Ended{std::exchange(connection_, nullptr), std::move(ending_)}] mutable {
    ended.connection->end_request(ticket, std::move(ended.ending));
  });
}

Request::~Request() {
  if (!connection_) return;
  ending_.is_dropped = true;
  close("its request was dropped without an answer");
}

void Request::release(bool keeps_frame) {
  if (!connection_) return;
  if (!keeps_frame) {
    ending_.memory.set(ending_.memory.size() - std::min(ending_.memory.size(), frame_.size()));
    frame_ = Buffer();
    body_start_ = 0;
  }
  if (is_with_connection()) return connection_->release(ticket_);
  connection_->reactor().post([connection = connection_, ticket = ticket_] { connection->release(ticket); });
}

std::shared_ptr<void>& Request::handler_state() { return connection_->handler_state; }

bool Request::is_connection_closed() const { return connection_->is_closed; }

const ConnectionInfo& Request::info() const { return connection_->info(); }

std::function<void()> Request::closer() const {
  return [weak = std::weak_ptr(connection_)] {
    const auto connection = weak.lock();
    if (!connection) return;
    connection->dispatch([](Connection& same) {
      if (same.may_be_idle()) same.close({});
    });
  };
}

void Request::mute(Duration time) {
  CHECK(connection_, "a request got two responses");
  ending_.muted_until = connection_->now() + time;
}

void Request::count_network_time(std::function<void(Duration)> count) { ending_.count_network_time = std::move(count); }

void Request::report_limit(std::string_view limit, std::string_view message) const {
  connection_->report_limit(start_.api, limit, message);
}

void Request::count_errors(const void* response) {
  if (auto* metrics = connection_->metrics())
    metrics->count_errors(*start_.api, start_.version_supported ? start_.version : int16_t{0}, response);
}

void Request::count_errors(BytesView body) {
  if (auto* metrics = connection_->metrics())
    metrics->count_errors(*start_.api, start_.version_supported ? start_.version : int16_t{0}, body);
}

void Request::respond(wire::OutputChain response) {
  ending_.response = std::move(response);
  end();
}

void Request::respond_nothing() { end(); }

void Request::close(const std::string& reason) {
  ending_.close_reason = reason;
  end();
}

}  // namespace castellan::net
