// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What lies between a connection and its socket: the client's bytes as they are (PlainTransport), or sealed, as TLS
// does it.
//
// A transport never waits for its socket: it says what it waits for, and the connection comes back when the socket is
// ready for it. So a client that is slow in its handshake holds up nobody else.
//
//   handshake()  until it says `moved`; after that
//   read(), write(), send_file()  in any order; what did not move is tried again with the same bytes
//   say_goodbye()  before the connection ends the stream or closes the socket
//
// A sealed transport may take more from the socket than it gives out; the socket is silent then, and holds_bytes() says
// that there is more. It reads the file in send_file(), unless the system seals for it.
//
// Owner: the connection, which owns the socket too and closes it. One thread at a time.

#pragma once

#include <sys/uio.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>

#include "common/base/principal.h"
#include "common/base/result.h"

namespace castellan::io {

class Transport {
 public:
  enum class Outcome : uint8_t {
    moved,
    wants_read,   // again when the socket can be read
    wants_write,  // again when it can be written
    ended,        // by the client or the network
    failed,       // error() says what is wrong
  };
  struct Step {
    Outcome outcome;
    size_t bytes = 0;  // moved, at least one; of a handshake none
  };

  virtual ~Transport() = default;

  virtual Step handshake() { return {Outcome::moved}; }
  // A step of the handshake may compute for milliseconds, or ask another server: it is not for a reactor's thread.
  virtual bool handshake_takes_time() const { return false; }
  // The login is about to run out (KIP-368): handshake() again before the next request, once none is in flight.
  virtual bool session_is_old() const { return false; }
  // Who the handshake has shown the client to be.
  virtual std::string principal() const { return std::string(anonymous_principal); }

  virtual Step read(std::span<uint8_t> room) = 0;
  virtual bool holds_bytes() const { return false; }
  // `more`: other bytes follow at once, so these need not leave by themselves.
  virtual Step write(std::span<const iovec> pieces, bool more) = 0;
  virtual Step send_file(int file, uint64_t position, size_t length) = 0;
  // May be called again.
  virtual void say_goodbye() {}

  const std::string& error() const { return error_; }
  Cause cause() const { return cause_; }

 protected:
  std::string error_;
  Cause cause_ = Cause::unspecified;
};

// Makes the transport of an accepted socket, which does not block.
using TransportFactory = std::function<std::unique_ptr<Transport>(int socket)>;
// Makes the transport of a connected socket. A sealed one shows itself to `host`, and sees to it that it is that host.
using ClientTransportFactory = std::function<std::unique_ptr<Transport>(int socket, const std::string& host)>;

class PlainTransport final : public Transport {
 public:
  explicit PlainTransport(int socket) : socket_(socket) {}

  Step read(std::span<uint8_t> room) override;
  Step write(std::span<const iovec> pieces, bool more) override;
  Step send_file(int file, uint64_t position, size_t length) override;

 private:
  int socket_;
};

}  // namespace castellan::io
