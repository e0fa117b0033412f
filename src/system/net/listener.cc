// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/listener.h"

#include <fcntl.h>
#include <netinet/tcp.h>

#include <boost/asio/post.hpp>

#include "common/base/check.h"
#include "common/logging/logger.h"
#include "system/net/address_rates.h"
#include "system/net/bind.h"
#include "system/net/connection.h"
#include "system/net/reactor_core.h"

namespace castellan::net {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace {

// Unique in the process: it is part of what logs and fetch sessions call a connection.
uint64_t next_number() {
  static std::atomic<uint64_t> number{0};
  return ++number;
}

// False if the connection is lost.
bool take_lowest_descriptor(tcp::socket& socket, const tcp& protocol) {
  const int lowest = ::fcntl(socket.native_handle(), F_DUPFD_CLOEXEC, 0);
  if (lowest < 0) return true;
  error_code error;
  socket.close(error);                     // NOLINT(bugprone-unused-return-value)
  socket.assign(protocol, lowest, error);  // NOLINT(bugprone-unused-return-value)
  if (error) ::close(lowest);
  return !error;
}

// Who connects too fast is closed after a second at most, and no more sockets than these are kept open for that.
constexpr Duration hold_off_most = std::chrono::seconds(1);
constexpr size_t held_off_most = 100;

}  // namespace

Listener::Core::Core(Reactor& reactor, ListenerOptions options, RequestSink& sink)
    : reactor(reactor),
      options(std::move(options)),
      sink(sink),
      acceptor(reactor.core().io),
      idle_timer(reactor.core().io),
      retry_timer(reactor.core().io) {
  if (!this->options.group) this->options.group = std::make_shared<ListenerGroup>();
  if (this->options.metrics) metrics = std::make_unique<ListenerMetrics>(*this->options.metrics, this->options.name);
}

MonotonicTime Listener::Core::now() const {
  return {std::chrono::duration_cast<std::chrono::nanoseconds>(std::chrono::steady_clock::now().time_since_epoch()).count()};
}

void Listener::Core::complain(const std::string& line) {
  const std::lock_guard lock(complaints_mutex);
  if (auto admitted = complaints.admit(now(), line); !admitted.empty()) logging::network.warn("{}", admitted);
}

void Listener::Core::accept() {
  if (!accepting || !has_limits || accept_pending || !acceptor.is_open()) return;
  if (next && (!options.group->has_room_at(*this) || !rate_allows())) return;
  accept_pending = true;  // first: to admit one may close another, which leads here
  if (auto socket = std::exchange(next, std::nullopt)) admit(std::move(*socket));
  acceptor.async_accept([self = shared_from_this()](const error_code& error, tcp::socket socket) {
    self->accept_pending = false;
    if (error == asio::error::operation_aborted || !self->accepting) return;
    if (!error) {
      self->next = std::move(socket);
      self->accept();
      return;
    }
    // Out of descriptors or memory: others go on, and a moment later there may be room again.
    self->complain(fmt::format("listener {}: cannot accept a connection: {}", self->options.name, error.message()));
    self->retry_timer.expires_after(std::chrono::milliseconds(100));
    self->retry_timer.async_wait([self](const error_code& stopped) {
      if (!stopped) self->accept();
    });
  });
}

bool Listener::Core::rate_allows() {
  ConnectionCredit& shared = options.group->credit;
  Duration wait = credit.wait(options.limits.per_second, now());
  if (!options.privileged) wait = std::max(wait, shared.wait(options.limits.per_second_of_group, now()));
  if (wait == Duration::zero()) {
    credit.spend();
    if (!options.privileged) shared.spend();
    return true;
  }
  retry_timer.expires_after(wait);
  retry_timer.async_wait([self = shared_from_this()](const error_code& stopped) {
    if (!stopped) self->accept();
  });
  return false;
}

void Listener::Core::admit(tcp::socket socket) {
  error_code error;
  const auto remote = socket.remote_endpoint(error);
  if (error) return;  // gone already
  const auto local = socket.local_endpoint(error);
  if (error) return;
  ConnectionInfo info{.number = next_number(),
                      .listener = options.name,
                      .protocol = options.protocol,
                      .principal = std::string(anonymous_principal),
                      .remote_host = canonical_text(remote.address()),
                      .remote_port = remote.port(),
                      .local_host = canonical_text(local.address()),
                      .local_port = local.port(),
                      .text = {}};
  info.text = fmt::format("{}:{}-{}:{}-{}", info.local_host, info.local_port, info.remote_host, info.remote_port, info.number);
  while (socket.native_handle() >= options.limits.descriptors && options.free_descriptor && options.free_descriptor()) {
    if (!take_lowest_descriptor(socket, local.protocol())) return;
  }
  if (socket.native_handle() >= options.limits.descriptors) {
    complain(fmt::format("listener {}: the process has too many files and connections open; closed {}. Raise the limit (ulimit -n, LimitNOFILE)", options.name, info.text));
    if (metrics) metrics->refused.add();
    unauthenticated.close_oldest("it has not authenticated, and its descriptor is needed");
    return;
  }
  if (options.address_rates != nullptr) {
    const Duration wait = options.address_rates->take(info.remote_host, now());
    if (wait > Duration::zero()) return hold_off(std::move(socket), wait, info);
  }
  const auto own_limit = options.limits.of_address.find(info.remote_host);
  const size_t limit = own_limit == options.limits.of_address.end() ? options.limits.of_one_address
                                                                    : static_cast<size_t>(std::max<int64_t>(own_limit->second, 0));
  auto& per_address = options.group->per_address;
  if (size_t& count = per_address[info.remote_host]; count >= limit) {
    complain(fmt::format("listener {}: {} has {} connections, the most that max.connections.per.ip allows; closed {}", options.name,
                         info.remote_host, count, info.text));
    if (count == 0) per_address.erase(info.remote_host);
    if (metrics) metrics->refused.add();
    return;
  } else {
    ++count;
  }
  socket.non_blocking(true, error);
  socket.set_option(tcp::no_delay(true), error);
  socket.set_option(asio::socket_base::keep_alive(true), error);
  if (options.send_buffer_bytes > 0) socket.set_option(tcp::socket::send_buffer_size(options.send_buffer_bytes), error);
  // Linux would let a client that stops reading fill megabytes. This bounds only the bytes that are not in flight.
  constexpr int max_unsent_bytes = 256 << 10;
  if (options.send_buffer_bytes <= 0) ::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, &max_unsent_bytes, sizeof max_unsent_bytes);
  auto transport = options.make_transport ? options.make_transport(socket.native_handle()) : std::make_unique<io::PlainTransport>(socket.native_handle());
  auto connection = std::make_shared<Connection>(shared_from_this(), std::move(socket), std::move(transport), std::move(info));
  connection->last_active_ = connection->listed_at_ = now();
  connections.push_back(connection);
  connection->place_ = std::prev(connections.end());
  if (metrics) {
    metrics->accepted.add();
    metrics->connections.set(static_cast<double>(connections.size()));
  }
  arm_idle_timer();
  if (options.privileged) options.group->make_way_for(*this);
  connection->start();
}

void Listener::Core::hold_off(tcp::socket socket, Duration wait, const ConnectionInfo& info) {
  complain(fmt::format("listener {}: {} connects faster than its quota connection_creation_rate allows; closes {}", options.name, info.remote_host, info.text));
  if (metrics) metrics->refused.add();
  if (held_off >= held_off_most) return;
  ++held_off;
  auto timer = std::make_shared<asio::steady_timer>(reactor.core().io, std::min(wait, hold_off_most));
  timer->async_wait([self = shared_from_this(), timer, socket = std::move(socket)](const error_code&) { --self->held_off; });
}

void Listener::Core::relist(Connection& connection, MonotonicTime now) {
  if (!connection.place_) return;
  connection.listed_at_ = now;
  connections.splice(connections.end(), connections, *connection.place_);
}

void Listener::Core::close(Connection& connection, const std::string& reason) {
  const auto held = connection.shared_from_this();
  connection.dispatch([reason](Connection& same) { same.close(reason); });
  remove(connection);
}

void Listener::Core::close_all() {
  while (!connections.empty()) close(*connections.front(), {});
}

void Listener::Core::remove(Connection& connection) {
  const auto place = std::exchange(connection.place_, std::nullopt);
  if (!place) return;
  unauthenticated.remove(connection);
  auto& per_address = options.group->per_address;
  if (auto found = per_address.find(connection.info().remote_host); found != per_address.end() && --found->second == 0) {
    per_address.erase(found);
  }
  connections.erase(*place);
  if (metrics) metrics->connections.set(static_cast<double>(connections.size()));
  check_drained();
  options.group->accept_waiting();
}

void Listener::Core::add_stranger(Connection& connection) {
  unauthenticated.add(connection, now() + options.login_limit);
  arm_stranger_timer();
}

void Listener::Core::arm_stranger_timer() {
  if (unauthenticated.next_deadline() == MonotonicTime::never() || std::exchange(stranger_timer_armed, true)) return;
  reactor.after(unauthenticated.next_deadline() - now(), [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    self->stranger_timer_armed = false;
    self->unauthenticated.close_late(self->now());
    self->arm_stranger_timer();
  });
}

void Listener::Core::arm_idle_timer() {
  if (idle_timer_armed || connections.empty() || options.idle_limit <= Duration::zero()) return;
  idle_timer_armed = true;
  const auto due = connections.front()->listed_at_ + options.idle_limit;
  idle_timer.expires_at(std::chrono::steady_clock::time_point(std::chrono::nanoseconds(due.nanoseconds)));
  idle_timer.async_wait([self = shared_from_this()](const error_code& error) {
    self->idle_timer_armed = false;
    if (!error) self->close_idle();
  });
}

void Listener::Core::close_idle() {
  const auto now_ = now();
  while (!connections.empty() && connections.front()->listed_at_ + options.idle_limit <= now_) {
    auto oldest = connections.front();
    if (!oldest->is_on_listener_reactor()) {
      relist(*oldest, now_);  // it has a timer of its own
    } else if (oldest->last_active() + options.idle_limit <= now_ && oldest->may_be_idle()) {
      logging::network.log(logging::Level::debug, "{}: closed after {} ms without a request", oldest->info().text,
                    std::chrono::duration_cast<std::chrono::milliseconds>(now_ - oldest->last_active()).count());
      oldest->close({});
    } else {
      oldest->touch();  // it waits for us, not we for it
    }
  }
  arm_idle_timer();
}

Result<std::unique_ptr<Listener>> Listener::open(Reactor& reactor, ListenerOptions options, RequestSink& sink) {
  auto core = std::make_shared<Core>(reactor, std::move(options), sink);
  const auto& asked = core->options;
  const bool sealed = asked.protocol == config::SecurityProtocol::SSL || asked.protocol == config::SecurityProtocol::SASL_SSL;
  const bool with_login = asked.protocol == config::SecurityProtocol::SASL_PLAINTEXT || asked.protocol == config::SecurityProtocol::SASL_SSL;
  if ((sealed && !asked.make_transport) || (with_login && !asked.make_authenticator)) {
    return fail(ErrorCode::INVALID_CONFIG, "listener {}: nothing is set up that would make it {}", asked.name, config::security_protocol_name(asked.protocol));
  }
  TRY_VOID(bind_acceptor(core->acceptor, reactor.core().io,
                         {.name = asked.name, .host = asked.host, .port = asked.port, .backlog = asked.backlog, .receive_buffer_bytes = asked.receive_buffer_bytes, .dual_stack = asked.dual_stack}));
  TRY(core->hangups, HangupWatch::open(reactor, asked.max_orphaned_requests));
  asked.group->join(*core);
  core->set_limits(asked.limits);
  return std::unique_ptr<Listener>(new Listener(std::move(core)));
}

Listener::~Listener() { close(); }

// Not by accepting and closing: franz-go takes a connection that ends before its first answer for a lack of TLS, and gives up.
void Listener::turn_away_after(Duration patience) {
  if (core_->options.port == 0) return;  // a port that the system has chosen would be lost
  core_->reactor.after(patience, [weak = std::weak_ptr(core_)] {
    const auto core = weak.lock();
    if (!core || core->accepting || core->draining) return;
    // Linux remembers the shutdown of a socket that does not listen, and every later connection would inherit it.
    int is_listening = 0;
    socklen_t size = sizeof is_listening;
    ::getsockopt(core->acceptor.native_handle(), SOL_SOCKET, SO_ACCEPTCONN, &is_listening, &size);
    if (is_listening == 0) return;
    error_code ignored;
    core->acceptor.set_option(tcp::acceptor::reuse_address(false), ignored);  // so that the port stays ours
    ::shutdown(core->acceptor.native_handle(), SHUT_RD);                      // on Linux that undoes listen()
  });
}

void Listener::start() {
  if (core_->draining) return;
  error_code error;
  core_->acceptor.set_option(tcp::acceptor::reuse_address(true), error);
  core_->acceptor.listen(core_->options.backlog, error);
  // The port has been ours since open(). A node that said it is ready must not run on without it.
  CHECK(!error, "listener {}: cannot listen on port {}: {}", core_->options.name, core_->options.port, error.message());
  core_->accepting = true;
  core_->accept();
}

void Listener::stop_accepting() {
  core_->accepting = false;
  core_->draining = true;
  error_code ignored;
  core_->acceptor.close(ignored);
  core_->next.reset();
  core_->retry_timer.cancel();
}

void Listener::set_limits(ConnectionLimits limits) { core_->set_limits(std::move(limits)); }

void Listener::Core::check_drained() {
  if (!draining || !connections.empty() || !on_drained) return;
  retry_timer.cancel();
  asio::post(reactor.core().io, std::exchange(on_drained, nullptr));
}

void Listener::drain(Duration patience, std::function<void()> done) {
  stop_accepting();
  core_->on_drained = std::move(done);
  for (const auto& connection : std::list(core_->connections)) connection->dispatch(&Connection::linger);
  core_->retry_timer.expires_after(patience);
  core_->retry_timer.async_wait([core = core_](const error_code& stopped) {
    if (!stopped) core->close_all();
  });
  core_->check_drained();
}

void Listener::close() {
  stop_accepting();
  core_->idle_timer.cancel();
  core_->hangups->stop();
  core_->options.group->leave(*core_);
  core_->close_all();
}

const std::string& Listener::name() const { return core_->options.name; }

uint16_t Listener::port() const {
  error_code ignored;
  return core_->acceptor.local_endpoint(ignored).port();
}

size_t Listener::connections() const { return core_->connections.size(); }

}  // namespace castellan::net
