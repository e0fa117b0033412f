// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Resolves host names for a reactor. Each name gets a thread for the time of its lookup, so a name whose server does
// not respond delays no other name. Requests for a name that is being resolved share that lookup.
// A failure is remembered for a moment. Without a quorum the nodes retry quickly, and would flood the name server.
//
// Each channel and the connector own a Resolver. Optional lookups therefore cannot use up the quorum's threads.
//
// Thread: the reactor's, or any while the reactor does not run. Close or destroy it before the reactor.

#pragma once

#include <chrono>
#include <deque>
#include <map>
#include <mutex>

#include "system/io/posix/dialer.h"
#include "system/net/reactor.h"

namespace castellan::net {

class Resolver {
 public:
  using Addresses = Result<std::vector<std::string>>;
  using Lookup = std::function<Addresses(const std::string& host)>;
  using Done = std::function<void(Addresses)>;

  explicit Resolver(Reactor& reactor, Lookup lookup = io::resolve_host, size_t max_threads = 64,
                    std::chrono::milliseconds failure_lifetime = std::chrono::seconds(1));
  ~Resolver() { close(); }
  Resolver(const Resolver&) = delete;
  Resolver& operator=(const Resolver&) = delete;

  // Calls `done` later, on the reactor. The error is NETWORK_EXCEPTION.
  void resolve(const std::string& host, Done done);
  // Drops the callbacks. A lookup cannot be interrupted, so its thread ends by itself.
  void close();

 private:
  // The threads share it, and can outlive the Resolver.
  struct Owner {
    std::mutex mutex;
    Resolver* resolver = nullptr;  // Null after close().
  };

  struct Failure {
    Error error;
    std::chrono::steady_clock::time_point expires_at;
  };

  static void post_result(const std::shared_ptr<Owner>& owner, const std::string& host, Addresses addresses);
  void start_queued();
  void finish(const std::string& host, const Addresses& addresses);

  Reactor& reactor_;
  Lookup lookup_;
  size_t max_threads_;
  std::chrono::milliseconds failure_lifetime_;
  std::shared_ptr<Owner> owner_ = std::make_shared<Owner>();
  std::map<std::string, std::vector<Done>> callbacks_;
  std::deque<std::string> queued_;  // The names of callbacks_ that have no thread yet.
  std::map<std::string, Failure> failures_;
};

}  // namespace castellan::net
