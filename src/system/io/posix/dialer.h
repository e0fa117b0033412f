// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Opens a TCP connection to one of a host's addresses. Nodes and tools open all Kafka connections with it.
//
//   TRY(auto addresses, resolve_host("kafka.example"));
//   Dialer dialer(std::move(addresses), 9092);
//   for (;;) {
//     TRY(const std::optional<int> socket, dialer.advance(now));
//     if (socket) return *socket;
//     ...  // Wait until dialer.socket() is writable, or until dialer.deadline().
//   }
//
// The addresses are tried in order (KIP-302). One that fails is dropped. One that is silent goes to the end of the
// list, and gets twice the time in its next turn (KIP-601). The caller limits the total time.
//
// One thread. A Dialer never blocks, and owns at most one socket.

#pragma once

#include <cerrno>
#include <chrono>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "common/base/result.h"
#include "common/base/time.h"

namespace castellan::io {

// Returns at least one numeric address, or NETWORK_EXCEPTION with the resolver's reason. Blocks. Any thread.
Result<std::vector<std::string>> resolve_host(const std::string& host);

// A size that is not positive keeps the system's default.
struct SocketBufferSizes {
  int send = 0;
  int receive = 0;
};

class Dialer {
 public:
  using Time = std::chrono::steady_clock::time_point;
  // Several addresses fit into the two seconds of a quorum request.
  static constexpr std::chrono::milliseconds first_timeout{300};

  Dialer(std::vector<std::string> addresses, uint16_t port, SocketBufferSizes buffers = {});
  ~Dialer() { close_socket(); }
  Dialer(const Dialer&) = delete;
  Dialer& operator=(const Dialer&) = delete;

  // Returns a connected, non-blocking socket, which the caller then owns, or nothing while an attempt runs. The call
  // that starts an attempt never returns its socket. A call after a success continues with the other addresses.
  // Errors: BROKER_NOT_AVAILABLE if every address that has a route refused, otherwise NETWORK_EXCEPTION.
  Result<std::optional<int>> advance(Time now);

  int socket() const { return socket_; }
  // Time::max() for the only address that is left.
  Time deadline() const { return waiting_.empty() ? Time::max() : attempt_start_ + current_.timeout; }
  // These describe the latest attempt.
  const std::string& address() const { return current_.address; }
  Time attempt_start() const { return attempt_start_; }

  size_t other_addresses() const { return waiting_.size(); }

 private:
  struct Candidate {
    std::string address;
    Duration timeout = first_timeout;
  };

  // Both return an errno value: 0 for success, and EINPROGRESS while the attempt runs.
  int start_attempt();
  int attempt_status() const;
  void close_socket();

  uint16_t port_;
  SocketBufferSizes buffers_;
  std::deque<Candidate> waiting_;
  Candidate current_;
  int socket_ = -1;
  Time attempt_start_;
  int local_error_ = EDESTADDRREQ;  // Why an attempt could not start.
  int remote_error_ = 0;            // Any other error takes precedence over a refusal.
};

}  // namespace castellan::io
