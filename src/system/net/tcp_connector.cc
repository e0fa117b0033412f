// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/tcp_connector.h"

#include <boost/asio/connect.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <memory>
#include <vector>

#include "common/base/address_text.h"
#include "system/net/reactor_core.h"

namespace castellan::net {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

// One attempt. Held by its pending operations.
class ConnectionAttempt : public std::enable_shared_from_this<ConnectionAttempt> {
 public:
  using Done = std::function<void(Result<io::Endpoint>)>;

  ConnectionAttempt(asio::io_context& io, io::Endpoint to, Done done)
      : socket_(io), timer_(io), resolver_(io), to_(std::move(to)), done_(std::move(done)) {}

  void start(Duration timeout) {
    timer_.expires_after(timeout);
    timer_.async_wait([self = shared_from_this()](const error_code& error) {
      if (!error) self->end(fail(ErrorCode::REQUEST_TIMED_OUT, "{} does not answer", self->name()));
    });
    error_code no_address;
    if (const auto address = asio::ip::make_address(to_.host, no_address); !no_address)
      return connect({tcp::endpoint(address, to_.port)});
    resolver_.async_resolve(
        to_.host, std::to_string(to_.port),
        [self = shared_from_this()](const error_code& error, const tcp::resolver::results_type& found) {
          if (error) return self->end(fail(ErrorCode::NETWORK_EXCEPTION, "{}: {}", self->name(), error.message()));
          std::vector<tcp::endpoint> addresses;
          for (const auto& entry : found) addresses.push_back(entry.endpoint());
          self->connect(addresses);
        });
  }

 private:
  void connect(const std::vector<tcp::endpoint>& addresses) {
    if (!done_) return;
    asio::async_connect(
        socket_, addresses, [self = shared_from_this()](const error_code& error, const tcp::endpoint& where) {
          if (!error) return self->end(io::Endpoint{where.address().to_string(), where.port()});
          const auto code =
              error == asio::error::connection_refused ? ErrorCode::BROKER_NOT_AVAILABLE : ErrorCode::NETWORK_EXCEPTION;
          self->end(fail(code, "{}: {}", self->name(), error.message()));
        });
  }

  void end(Result<io::Endpoint> result) {
    if (!done_) return;  // the time was over before
    const auto done = std::exchange(done_, nullptr);
    timer_.cancel();
    resolver_.cancel();
    error_code ignored;
    socket_.close(ignored);  // NOLINT(bugprone-unused-return-value): it returns `ignored` once more
    done(std::move(result));
  }

  std::string name() const { return address_text(to_.host, to_.port); }

  tcp::socket socket_;
  asio::steady_timer timer_;
  tcp::resolver resolver_;
  io::Endpoint to_;
  Done done_;
};

void TcpConnector::try_to_connect(const io::Endpoint& to, Duration timeout,
                                  std::function<void(Result<io::Endpoint>)> done) {
  reactor_.post([this, to, timeout, done = std::move(done)]() mutable {
    std::make_shared<ConnectionAttempt>(reactor_.core().io, to, std::move(done))->start(timeout);
  });
}

}  // namespace castellan::net
