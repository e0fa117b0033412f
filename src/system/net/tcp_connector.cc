// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/tcp_connector.h"

#include <unistd.h>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <memory>
#include <vector>

#include "common/base/address_text.h"
#include "system/net/async_dialer.h"

namespace castellan::net {

namespace asio = boost::asio;
using boost::system::error_code;

// One attempt. Its timer holds it.
class ConnectionAttempt : public std::enable_shared_from_this<ConnectionAttempt> {
 public:
  using Done = std::function<void(Result<io::Endpoint>)>;

  ConnectionAttempt(asio::io_context& io, io::Endpoint to, Done done)
      : io_(io), timer_(io), to_(std::move(to)), done_(std::move(done)) {}

  void start(Resolver& resolver, Duration timeout) {
    timer_.expires_after(timeout);
    timer_.async_wait([self = shared_from_this()](const error_code& error) {
      if (!error) self->end(fail(ErrorCode::REQUEST_TIMED_OUT, "{} does not answer", self->name()));
    });
    error_code no_address;
    asio::ip::make_address(to_.host, no_address);
    if (!no_address) return connect(std::vector{to_.host});
    resolver.resolve(to_.host, [weak = weak_from_this()](Resolver::Addresses addresses) {
      if (const auto self = weak.lock()) self->connect(std::move(addresses));
    });
  }

 private:
  void connect(Resolver::Addresses addresses) {
    if (!done_) return;
    if (!addresses) return end(unexpected(addresses.error().with_context(name())));
    dialer_ = std::make_shared<AsyncDialer>(io_, std::move(*addresses), to_.port, [this](const Result<int>& socket) {
      if (!socket) return end(unexpected(socket.error().with_context(name())));
      ::close(*socket);
      end(io::Endpoint{dialer_->address(), to_.port});
    });
    dialer_->start();
  }

  void end(Result<io::Endpoint> result) {
    if (!done_) return;  // the time was over before
    const auto done = std::exchange(done_, nullptr);
    timer_.cancel();
    dialer_.reset();
    done(std::move(result));
  }

  std::string name() const { return address_text(to_.host, to_.port); }

  asio::io_context& io_;
  asio::steady_timer timer_;
  std::shared_ptr<AsyncDialer> dialer_;
  io::Endpoint to_;
  Done done_;
};

void TcpConnector::try_to_connect(const io::Endpoint& to, Duration timeout,
                                  std::function<void(Result<io::Endpoint>)> done) {
  reactor_.post([this, to, timeout, done = std::move(done)]() mutable {
    std::make_shared<ConnectionAttempt>(reactor_.core().io, to, std::move(done))->start(resolver_, timeout);
  });
}

}  // namespace castellan::net
