// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/heartbeats.h"

#include <algorithm>

namespace castellan::controller {

void Heartbeats::claim(const image::Cluster& cluster, MonotonicTime now) {
  brokers_.clear();
  contacts_.clear();
  expected_until_.clear();
  unregistered_.clear();
  for (const auto& [id, broker] : cluster.brokers) {
    if (broker.fenced) expect(id, now);
    else touch_session(id, broker.epoch, now);
  }
}

void Heartbeats::rolled_back(const image::Cluster& cluster, MonotonicTime now) {
  for (const auto& [id, broker] : cluster.brokers) {
    if (!broker.fenced) contacts_.try_emplace({id, broker.epoch}, expired_contact(now));
  }
  for (auto& [id, broker] : brokers_) broker = {.epoch = broker.epoch, .metadata_offset = broker.metadata_offset, .presence = broker.presence};
}

void Heartbeats::stood_still(Duration time, MonotonicTime now) {
  for (auto& [whose, contact] : contacts_) contact = std::min(contact + time, now);
  for (auto& [id, until] : expected_until_) until = std::min(until + time, now + session_timeout_);
}

bool Heartbeats::has_session(NodeId id, BrokerEpoch epoch, MonotonicTime now) const {
  const auto contact = contacts_.find({id, epoch});
  return contact != contacts_.end() && contact->second + session_timeout_ >= now;
}

std::optional<Heartbeats::Whose> Heartbeats::expired(MonotonicTime now) const {
  const auto oldest = std::ranges::min_element(contacts_, {}, [](const auto& contact) { return contact.second; });
  if (oldest == contacts_.end() || oldest->second + session_timeout_ >= now) return std::nullopt;
  return oldest->first;
}

MonotonicTime Heartbeats::next_expiry() const {
  MonotonicTime first = MonotonicTime::never();
  for (const auto& [whose, contact] : contacts_) first = std::min(first, contact + session_timeout_ + Duration(1));
  return first;
}

std::optional<MonotonicTime> Heartbeats::last_contact(NodeId id, BrokerEpoch epoch) const {
  const auto contact = contacts_.find({id, epoch});
  return contact == contacts_.end() ? std::nullopt : std::optional(contact->second);
}

bool Heartbeats::was_unregistered(NodeId id, IncarnationId incarnation) const {
  const auto found = unregistered_.find(id);
  return found != unregistered_.end() && found->second == incarnation;
}

const Heartbeats::Broker* Heartbeats::known(const Registration& broker) const {
  const auto found = brokers_.find(broker.id);
  return found == brokers_.end() || found->second.epoch != broker.epoch ? nullptr : &found->second;
}

Heartbeats::Broker& Heartbeats::know(const Registration& broker) {
  Broker& kept = brokers_[broker.id];
  if (kept.epoch != broker.epoch) kept = {.epoch = broker.epoch};
  return kept;
}

Heartbeats::Presence Heartbeats::presence(const Registration& broker) const {
  const Broker* kept = known(broker);
  return kept == nullptr ? Presence::silent : kept->presence;
}

bool Heartbeats::is_expected(NodeId id, MonotonicTime now) const {
  const auto found = expected_until_.find(id);
  return found != expected_until_.end() && now <= found->second;
}

BrokerControlState Heartbeats::state(const Registration& broker) const {
  if (broker.fenced) return BrokerControlState::FENCED;
  const Broker* kept = known(broker);
  // One that began its shutdown under another controller begins it once more: when its leaderships went is not known here.
  const bool leaving = broker.in_controlled_shutdown && kept != nullptr && kept->shutdown_offset;
  return leaving ? BrokerControlState::CONTROLLED_SHUTDOWN : BrokerControlState::UNFENCED;
}

BrokerControlState Heartbeats::next_state(const image::Cluster& cluster, const Registration& broker, const HeartbeatRequest& request) const {
  switch (state(broker)) {
    case BrokerControlState::FENCED:
      if (request.want_shut_down) return BrokerControlState::SHUTDOWN_NOW;
      if (!request.want_fence && request.metadata_offset >= request.registration_offset) return BrokerControlState::UNFENCED;
      return BrokerControlState::FENCED;
    case BrokerControlState::UNFENCED:
      if (request.want_fence) return request.want_shut_down ? BrokerControlState::SHUTDOWN_NOW : BrokerControlState::FENCED;
      if (!request.want_shut_down) return BrokerControlState::UNFENCED;
      return request.leads_something ? BrokerControlState::CONTROLLED_SHUTDOWN : BrokerControlState::SHUTDOWN_NOW;
    case BrokerControlState::CONTROLLED_SHUTDOWN:
      return *known(broker)->shutdown_offset <= lowest_active_offset(cluster) ? BrokerControlState::SHUTDOWN_NOW : BrokerControlState::CONTROLLED_SHUTDOWN;
    case BrokerControlState::SHUTDOWN_NOW: break;
  }
  return BrokerControlState::SHUTDOWN_NOW;
}

void Heartbeats::has_read(const Registration& broker, Offset metadata_offset) {
  Broker& kept = know(broker);
  kept.metadata_offset = metadata_offset;
  kept.presence = Presence::sends_heartbeats;
  expected_until_.erase(broker.id);
  if (broker.fenced) kept.shutdown_offset.reset();
}

Offset Heartbeats::lowest_active_offset(const image::Cluster& cluster) const {
  Offset lowest{INT64_MAX};
  for (const auto& [id, broker] : cluster.brokers) {
    if (!broker.active()) continue;
    const Broker* kept = known(broker);
    lowest = std::min(lowest, kept == nullptr ? Offset{-1} : kept->metadata_offset);
  }
  return lowest;
}

}  // namespace castellan::controller
