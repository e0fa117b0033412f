// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Sees at once that a broker's process is gone, where its session would take seconds to run out (KIP-631 knows the
// session only).
//
// While a broker lives, every controller tries the addresses that it registered, and remembers which of them accept a
// connection. From then on "refused" means something there: nobody listens any more. An address that never accepted
// says nothing (a firewall refuses, an advertised `localhost` is another machine), nor does silence, which a lost
// packet looks like.
//
// The first address that has accepted is the watched one. Castellan's brokers register their inter-broker listener
// first. An address for clients may be a load balancer, which accepts whether or not the broker runs.
//
//   in touch --its connection ended, or this controller has just become the active one--> out of touch
//   out of touch --heartbeat--> in touch
//   out of touch --the watched address refuses, twice, 50 ms apart--> gone: to be fenced
//
// While a broker is out of touch that address is tried again and again, more and more rarely: it may die before its
// next heartbeat. Who is taken for gone and lives is unfenced by its next heartbeat. The session stays for everything
// else.
//
//   BrokerWatch watch(own_id);
//   watch.follow(image.cluster, now);                      // on every controller, with each new image
//   for (const auto& attempt : watch.take_attempts(now)) ...   // try to connect, then:
//   watch.tried(attempt.number, Outcome::REFUSED, now);
//   for (const auto& [id, epoch] : watch.take_gone()) ...     // on the active controller: fence it
//
// Pure: time is an argument, and connections are somebody else's.

#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "common/base/ids.h"
#include "common/base/time.h"
#include "metadata/image/cluster.h"

namespace castellan::controller {

class BrokerWatch {
 public:
  enum class Outcome { ACCEPTED, REFUSED, SILENT };
  struct Attempt {
    uint64_t number = 0;
    std::string host;
    uint16_t port = 0;
  };
  using Whose = std::pair<NodeId, BrokerEpoch>;

  // `self`: the broker of this process needs no watching.
  explicit BrokerWatch(NodeId self) : self_(self) {}

  void follow(const image::Cluster& cluster, MonotonicTime now);
  // This node is the active controller now: nobody has sent it a heartbeat yet.
  void claim(MonotonicTime now);
  void renounce();

  void heard_from(NodeId id, BrokerEpoch epoch);
  // The connection over which its heartbeats came has ended.
  void lost_touch(NodeId id, BrokerEpoch epoch, MonotonicTime now);
  // Another process was refused because this broker has a session. That process listens for a moment longer, and then
  // refuses connections. So the addresses are tried now, and soon again.
  void on_duplicate_registration(NodeId id, MonotonicTime now);

  // What is to be tried now; the caller reports each outcome once with tried().
  std::vector<Attempt> take_attempts(MonotonicTime now);
  // `where`: the numeric address that accepted. It is asked from then on: a name may soon stand for another process, or
  // for none.
  void tried(uint64_t number, Outcome outcome, MonotonicTime now, const std::string& where = {});
  std::vector<Whose> take_gone() { return std::exchange(gone_, {}); }
  // When take_attempts has something, at the earliest.
  MonotonicTime next_deadline() const;

 private:
  struct Address {
    std::string host;
    uint16_t port = 0;
    bool accepts = false;  // did once
    int tries_left = 0;    // to find that out
    MonotonicTime next;    // not tried before
    Duration pause{0};
    uint64_t attempt = 0;  // in flight; 0: none
  };
  struct Broker {
    BrokerEpoch epoch{-1};
    std::vector<image::Endpoint> endpoints;  // as registered
    std::vector<Address> addresses;
    bool in_touch = true;
    // While the broker is out of contact, each round probes the watched address.
    MonotonicTime next_round;
    Duration pause{0};
    int refusals = 0;  // rounds in a row in which it refused
  };

  // `pause`: between its first rounds.
  void out_of_touch(Broker& broker, MonotonicTime now, Duration pause);
  void end_round(NodeId id, Broker& broker, Outcome outcome, MonotonicTime now);
  // Returns null while no address has accepted.
  static const Address* watched_address(const Broker& broker);
  static bool round_due(const Broker& broker);

  NodeId self_;
  bool active_ = false;
  PersistentMap<NodeId, image::BrokerRegistration> followed_;
  std::map<NodeId, Broker> brokers_;  // the unfenced
  std::map<uint64_t, NodeId> attempts_;
  uint64_t last_attempt_ = 0;
  std::vector<Whose> gone_;
};

}  // namespace castellan::controller
