// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/broker_watch.h"

#include <algorithm>

#include "common/base/backoff.h"

namespace castellan::controller {

namespace {

using std::chrono::milliseconds;

// Apache Kafka's brokers open their listeners only after they were unfenced, so the first tries may come too early.
constexpr int learning_tries = 12;
constexpr Duration learning_pause = milliseconds(50);  // doubled after each
// Twice, so that a process that replaces another one on its port for a moment is not taken for a dead one.
constexpr int refusals_of_the_gone = 2;
constexpr Duration refusal_pause = milliseconds(50);
// A process that ends closes its sockets one after the other: what still accepted a moment ago may refuse now.
constexpr Duration round_pause = milliseconds(5);  // doubled after each
constexpr Duration round_pause_after_claim = milliseconds(100);
constexpr Duration round_pause_max = milliseconds(500);
// Attempts in flight at a time: each takes a descriptor.
constexpr size_t attempts_max = 100;

}  // namespace

void BrokerWatch::follow(const image::Cluster& cluster, MonotonicTime now) {
  if (followed_.same_version(cluster.brokers)) return;
  diff(followed_, cluster.brokers,
       [&](NodeId id, const image::BrokerRegistration*, const image::BrokerRegistration* broker) {
         if (id == self_) return;
         if (broker == nullptr || broker->fenced) {
           brokers_.erase(id);
           return;
         }
         const auto known = brokers_.find(id);
         if (known != brokers_.end() && known->second.epoch == broker->epoch &&
             known->second.endpoints == broker->endpoints)
           return;
         Broker& watched = brokers_[id] = {.epoch = broker->epoch, .endpoints = broker->endpoints};
         for (const image::Endpoint& endpoint : broker->endpoints) {
           watched.addresses.push_back({.host = endpoint.host,
                                        .port = endpoint.port,
                                        .tries_left = learning_tries,
                                        .next = now,
                                        .pause = learning_pause});
         }
       });
  followed_ = cluster.brokers;
}

void BrokerWatch::claim(MonotonicTime now) {
  active_ = true;
  for (auto& [id, broker] : brokers_) out_of_touch(broker, now, round_pause_after_claim);
}

void BrokerWatch::renounce() {
  active_ = false;
  gone_.clear();
  for (auto& [id, broker] : brokers_) broker.in_touch = true;
}

void BrokerWatch::heard_from(NodeId id, BrokerEpoch epoch) {
  const auto found = brokers_.find(id);
  if (found == brokers_.end() || found->second.epoch != epoch) return;
  found->second.in_touch = true;
  std::erase(gone_, Whose{id, epoch});
}

void BrokerWatch::lost_touch(NodeId id, BrokerEpoch epoch, MonotonicTime now) {
  const auto found = brokers_.find(id);
  if (active_ && found != brokers_.end() && found->second.epoch == epoch) out_of_touch(found->second, now, round_pause);
}

void BrokerWatch::on_duplicate_registration(NodeId id, MonotonicTime now) {
  const auto found = brokers_.find(id);
  if (found == brokers_.end() || found->second.in_touch) return;
  Broker& broker = found->second;
  for (Address& address : broker.addresses) {
    address.tries_left = learning_tries;
    address.next = now;
    address.pause = learning_pause;
  }
  broker.pause = round_pause;
  if (broker.refusals == 0) broker.next_round = now + round_pause;
}

void BrokerWatch::out_of_touch(Broker& broker, MonotonicTime now, Duration pause) {
  if (!broker.in_touch) return;
  broker.in_touch = false;
  broker.refusals = 0;
  broker.pause = pause;
  broker.next_round = now;
}

const BrokerWatch::Address* BrokerWatch::watched_address(const Broker& broker) {
  const auto found = std::ranges::find_if(broker.addresses, &Address::accepts);
  return found == broker.addresses.end() ? nullptr : &*found;
}

// A round begins when the attempt of the one before is over.
bool BrokerWatch::round_due(const Broker& broker) {
  const Address* watched = watched_address(broker);
  return !broker.in_touch && watched != nullptr && watched->attempt == 0;
}

std::vector<BrokerWatch::Attempt> BrokerWatch::take_attempts(MonotonicTime now) {
  std::vector<Attempt> attempts;
  for (auto& [id, broker] : brokers_) {
    if (attempts_.size() >= attempts_max) break;
    const bool round = round_due(broker) && broker.next_round <= now;
    for (Address& address : broker.addresses) {
      const bool learning = !address.accepts && address.attempt == 0 && address.tries_left > 0 && address.next <= now;
      if (!learning && !(round && &address == watched_address(broker))) continue;
      address.attempt = ++last_attempt_;
      attempts_[address.attempt] = id;
      attempts.push_back({address.attempt, address.host, address.port});
    }
  }
  return attempts;
}

void BrokerWatch::tried(uint64_t number, Outcome outcome, MonotonicTime now, const std::string& where) {
  const auto attempt = attempts_.extract(number);
  const auto found = attempt ? brokers_.find(attempt.mapped()) : brokers_.end();
  if (found == brokers_.end()) return;
  Broker& broker = found->second;
  const auto address = std::ranges::find(broker.addresses, number, &Address::attempt);
  if (address == broker.addresses.end()) return;  // an earlier registration had it
  address->attempt = 0;
  if (!address->accepts) {
    address->accepts = outcome == Outcome::ACCEPTED;
    if (address->accepts && !where.empty()) address->host = where;
    --address->tries_left;
    address->next = now + address->pause;
    address->pause *= 2;
    return;
  }
  if (!broker.in_touch && &*address == watched_address(broker)) end_round(found->first, broker, outcome, now);
}

void BrokerWatch::end_round(NodeId id, Broker& broker, Outcome outcome, MonotonicTime now) {
  if (outcome != Outcome::REFUSED) {
    broker.refusals = 0;
    broker.next_round = now + broker.pause;
    broker.pause = next_backoff(broker.pause, round_pause, round_pause_max);
    return;
  }
  broker.next_round = now + refusal_pause;
  if (++broker.refusals < refusals_of_the_gone) return;
  broker.refusals = 0;
  broker.next_round = now + round_pause_max;
  gone_.emplace_back(id, broker.epoch);
}

MonotonicTime BrokerWatch::next_deadline() const {
  MonotonicTime first = MonotonicTime::never();
  if (attempts_.size() >= attempts_max) return first;  // tried() makes room
  for (const auto& [id, broker] : brokers_) {
    if (round_due(broker)) first = std::min(first, broker.next_round);
    for (const Address& address : broker.addresses) {
      if (!address.accepts && address.attempt == 0 && address.tries_left > 0) first = std::min(first, address.next);
    }
  }
  return first;
}

}  // namespace castellan::controller
