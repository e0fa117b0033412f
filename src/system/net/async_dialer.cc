// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/async_dialer.h"

namespace castellan::net {

void AsyncDialer::advance() {
  ++step_;
  watched_.release();
  timer_.cancel();
  const auto socket = dialer_.advance(std::chrono::steady_clock::now());
  if (!socket) return fail_later(socket.error());
  if (*socket) return done_(**socket);
  boost::system::error_code error;
  if (watched_.assign(dialer_.socket(), error)) return fail_later({ErrorCode::NETWORK_EXCEPTION, error.message()});
  const auto resume = [weak = weak_from_this(), step = step_](const boost::system::error_code& /*cancelled*/) {
    if (const auto self = weak.lock(); self && self->step_ == step) self->advance();
  };
  watched_.async_wait(boost::asio::posix::descriptor_base::wait_write, resume);
  if (dialer_.deadline() == io::Dialer::Time::max()) return;
  timer_.expires_at(dialer_.deadline());
  timer_.async_wait(resume);
}

void AsyncDialer::fail_later(Error error) {
  boost::asio::post(timer_.get_executor(), [weak = weak_from_this(), error = std::move(error)] {
    if (const auto self = weak.lock()) self->done_(unexpected(error));
  });
}

}  // namespace castellan::net
