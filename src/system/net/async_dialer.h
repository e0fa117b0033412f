// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Runs an io::Dialer on a reactor. Its destruction ends the attempt, and `done` is then not called.
//
// Thread: the reactor's. Only files of net include this header.

#pragma once

#include "system/io/posix/dialer.h"
#include "system/net/reactor_core.h"

namespace castellan::net {

class AsyncDialer : public std::enable_shared_from_this<AsyncDialer> {
 public:
  // Takes ownership of the connected socket. The errors are those of io::Dialer. It may release the AsyncDialer.
  using Done = std::function<void(const Result<int>& socket)>;

  AsyncDialer(boost::asio::io_context& io, std::vector<std::string> addresses, uint16_t port, Done done)
      : dialer_(std::move(addresses), port), watched_(io), timer_(io), done_(std::move(done)) {}
  ~AsyncDialer() { watched_.release(); }

  // `done` is called once, never from inside this call.
  void start() { advance(); }
  // These describe the latest attempt.
  const std::string& address() const { return dialer_.address(); }
  io::Dialer::Time attempt_start() const { return dialer_.attempt_start(); }

 private:
  void advance();
  void fail_later(Error error);

  io::Dialer dialer_;
  boost::asio::posix::stream_descriptor watched_;  // Borrows the dialer's socket.
  boost::asio::steady_timer timer_;
  uint64_t step_ = 0;  // The socket and the timer can both complete before either handler runs.
  Done done_;
};

}  // namespace castellan::net
