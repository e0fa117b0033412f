// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A connection until it is known who its client is: the transport's handshake, then the authenticator's login.

#include <sys/ioctl.h>

#include "common/config/log_word.h"
#include "common/logging/audit.h"
#include "common/logging/logger.h"
#include "system/net/connection.h"
#include "system/net/handshake_pool.h"
#include "system/net/reactor_core.h"

namespace castellan::net {

namespace {
constexpr size_t handshake_bytes = 64 << 10;  // what OpenSSL holds in the middle of one
constexpr std::chrono::seconds final_request_timeout{1};

void log_login(const ConnectionInfo& client) {
  const std::string text =
      fmt::format("logs in at listener {}{}", client.listener, client.by_token ? " with a delegation token" : "");
  logging::network.log(logging::Level::debug, "{} {}", config::requester_text(client.principal, client.remote_host),
                       text);
  logging::record_audit_event({.type = logging::AuditType::login,
                               .principal = client.principal,
                               .address = client.remote_host,
                               .message = text,
                               .listener = client.listener});
}

}  // namespace

void Connection::start() {
  const ListenerOptions& options = listener_->options;
  if (options.make_authenticator) authenticator_ = options.make_authenticator();
  stranger_ = authenticator_ || options.make_transport;
  start_claims();
  if (stranger_) listener_->add_stranger(*this);
  if (transport_->handshake_takes_time()) return wait(io::Transport::Outcome::wants_read, &Connection::greet);
  greet();
}

void Connection::aside(bool takes_time, std::function<void()> step, std::function<void()> then) {
  HandshakePool* handshake_pool = listener_->options.handshake_pool;
  if (!takes_time || !handshake_pool) {
    step();
    return then();
  }
  aside_ = true;
  auto back = [self = shared_from_this(), then = std::move(then)] {
    self->aside_ = false;
    if (self->state_ == State::closed) return self->close_socket();
    then();
  };
  handshake_pool->run(reactor(), this, std::move(step), std::move(back), std::exchange(was_aside_, true));
}

void Connection::greet() {
  using enum io::Transport::Outcome;
  if (state_ != State::greeting) return;
  // A chain of certificates is kept until it is whole.
  if (int waiting = 0; stranger_ && ::ioctl(socket_.native_handle(), FIONREAD, &waiting) == 0)
    greeting_bytes_ += waiting;
  const auto outcome = std::make_shared<io::Transport::Outcome>();
  aside(
      transport_->handshake_takes_time(),
      [this, outcome, counts = listener_->sink.wants_network_time.load()] {
        *outcome = timed(counts, [this] { return transport_->handshake().outcome; });
      },
      [this, outcome] {
        if (*outcome == ended) return close({});
        if (*outcome == failed) return refuse({.refusal = transport_->error()});
        weigh(0);
        if (state_ == State::closed) return;
        if (*outcome != moved) return wait(*outcome, &Connection::greet);
        if (stranger_ && !authenticator_) know({transport_->principal()});
        state_ = State::reading;
        touch();
        read();
      });
}

void Connection::weigh(size_t frame_bytes) {
  if (stranger_)
    listener_->unauthenticated.weigh(
        *this, frame_bytes + (listener_->options.make_transport ? handshake_bytes + greeting_bytes_ : 0));
}

std::optional<std::string> Connection::revocation_reason() const {
  if (!revocation_ || !*revocation_) return std::nullopt;
  return "the credential of its login was deleted";
}

void Connection::know(const io::Identity& identity) {
  info_.principal = identity.principal;
  info_.by_token = identity.by_token;
  revocation_ = identity.revocation;
  if (listener_->metrics) (stranger_ ? listener_->metrics->authenticated : listener_->metrics->reauthenticated).add();
  if (stranger_) listener_->unauthenticated.remove(*this);
  if (info_.principal != anonymous_principal) log_login(info_);
  stranger_ = false;
  start_claims();
}

void Connection::log_in(Buffer frame) {
  state_ = State::logging_in;
  const auto work =
      std::make_shared<std::pair<Buffer, io::Authenticator::Step>>(std::move(frame), io::Authenticator::Step());
  aside(
      authenticator_->step_takes_time(),
      [this, work] { work->second = authenticator_->step(work->first.span().subspan(frame_length_bytes)); },
      [this, work] {
        io::Authenticator::Step& step = work->second;
        if (!step.refusal.empty()) return refuse(std::move(step));
        if (step.identity) know(*step.identity);
        reset_claim();
        respond_to_login(std::move(step.response));
      });
}

// The response is late, so that guessing is slow. Then the connection lingers: closed with bytes unread it would be
// reset, and the client would never see the alert or the response that gives the reason.
void Connection::refuse(io::Authenticator::Step step) {
  listener_->complain(fmt::format("refused {} of listener {}: {}", info_.text, info_.listener, step.refusal));
  if (!step.expired) {
    logging::record_audit_event({.type = logging::AuditType::failed_login,
                                 .address = info_.remote_host,
                                 .message = fmt::format("is refused at listener {}: {}", info_.listener, step.refusal),
                                 .listener = info_.listener,
                                 .is_in_node_log = true});
  }
  if (ListenerMetrics* counted = listener_->metrics.get()) {
    (step.expired ? counted->expired : stranger_ ? counted->not_authenticated : counted->not_reauthenticated).add();
  }
  if (state_ == State::greeting) transport_ = std::make_unique<io::PlainTransport>(socket_.native_handle());
  state_ = State::logging_in;
  const Duration delay = step.response.empty() ? Duration::zero() : listener_->options.failed_login_delay;
  reactor().after(delay, [weak = weak_from_this(), response = std::move(step.response)] {
    const auto self = weak.lock();
    if (!self || self->state_ == State::closed) return;
    self->linger_when_written_ = true;
    self->respond_to_login(response);
  });
  reactor().after(delay + final_request_timeout, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->close({});
  });
}

}  // namespace castellan::net
