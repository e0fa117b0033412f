// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the active controller knows of brokers from their heartbeats: who is alive, how far each has read the metadata,
// who is shutting down.
//
//         register           caught up, wants no fence
//   --------------> FENCED ----------------------------> UNFENCED
//                     ^                                    |   |  wants to shut down and leads something
//                     |   wants fence, session ran out     |   v
//                     +------------------------------------+  CONTROLLED_SHUTDOWN
//                                                          |   |  leads nothing, and every active broker has read that
//                                                          v   v
//                                                        SHUTDOWN_NOW
//
// A broker's state is read from its registration in the image. Only what no record says is kept here, by broker id and epoch: so
// nothing of a registration that is over counts, and when records are dropped before they are committed there is no state of theirs to
// take back. It begins anew with each claim of leadership, and is gone with it.
//
// Times are monotonic.

#pragma once

#include <map>
#include <optional>
#include <utility>

#include "common/base/ids.h"
#include "common/base/time.h"
#include "metadata/image/image.h"
#include "protocol/wire/file_settings.h"

namespace castellan::controller {

enum class BrokerControlState { FENCED, UNFENCED, CONTROLLED_SHUTDOWN, SHUTDOWN_NOW };

struct HeartbeatRequest {
  bool want_fence = false;
  bool want_shut_down = false;
  Offset metadata_offset{-1};
  Offset registration_offset{0};
  bool leads_something = false;
};

class Heartbeats {
 public:
  using Registration = image::BrokerRegistration;
  using Whose = std::pair<NodeId, BrokerEpoch>;

  explicit Heartbeats(Duration session_timeout) : session_timeout_(session_timeout) {}

  // After a failover: unfenced brokers get a whole session to report, fenced ones none, so that they may register at once.
  void claim(const image::Cluster& cluster, MonotonicTime now);
  // Records were dropped before they were committed, and `cluster` is as it was without them. Whose session had ended for one of them
  // is without one, and would never be fenced: its session runs out now.
  void rolled_back(const image::Cluster& cluster, MonotonicTime now);
  // Sessions stand still while the controller does: heartbeats of that time wait to be read.
  void stood_still(Duration time, MonotonicTime now);

  // --- sessions
  void touch_session(NodeId id, BrokerEpoch epoch, MonotonicTime now) { contacts_[{id, epoch}] = now; }
  void end_session(NodeId id, BrokerEpoch epoch) { contacts_.erase({id, epoch}); }
  // The session runs out now, unless a heartbeat comes first.
  void expire_session(NodeId id, BrokerEpoch epoch, MonotonicTime now) { contacts_[{id, epoch}] = expired_contact(now); }
  bool has_session(NodeId id, BrokerEpoch epoch, MonotonicTime now) const;
  // Whose session has run out, the longest silent first. It is there until end_session.
  std::optional<Whose> expired(MonotonicTime now) const;
  // When the next session runs out.
  MonotonicTime next_expiry() const;
  std::optional<MonotonicTime> last_contact(NodeId id, BrokerEpoch epoch) const;

  // --- what this controller has heard from a broker (departure_order.h)
  enum class Presence {
    silent,
    restarted,  // Another incarnation has asked to register since the last heartbeat.
    sends_heartbeats,
  };
  Presence presence(const Registration& broker) const;
  void note_restart(const Registration& broker) { know(broker).presence = Presence::restarted; }
  // A broker without a session may run for one session timeout after its registration, or after a failover that found it fenced.
  void expect(NodeId id, MonotonicTime now) { expected_until_[id] = now + session_timeout_; }
  // Returns whether its first heartbeat may still come.
  bool is_expected(NodeId id, MonotonicTime now) const;

  // --- states
  BrokerControlState state(const Registration& broker) const;
  BrokerControlState next_state(const image::Cluster& cluster, const Registration& broker, const HeartbeatRequest& request) const;
  // Its heartbeat says how far it has read the metadata.
  void has_read(const Registration& broker, Offset metadata_offset);
  // The broker may go when every active broker has read up to `offset`, the last record of its controlled shutdown.
  void note_partitions_moved(const Registration& broker, Offset offset) { know(broker).shutdown_offset = offset; }
  // True once for each broker after a failover or a rollback. Either may have interrupted the elections of its unfencing.
  bool take_elections_due(const Registration& broker) { return std::exchange(know(broker).elections_due, false); }

  // --- the broker's file; empty for a broker that has not reported it to this controller
  void note_file_settings(const Registration& broker, const wire::FileSettings& settings) { know(broker).file_settings = settings; }
  wire::FileSettings file_settings(const Registration& broker) const { return known(broker) ? known(broker)->file_settings : wire::FileSettings{}; }

  // --- who was unregistered while it lived: that process stays out, or the tool that takes a broker out of a cluster would have done nothing
  void unregister(const Registration& broker) { unregistered_.insert_or_assign(broker.id, broker.incarnation_id); }
  bool was_unregistered(NodeId id, IncarnationId incarnation) const;

 private:
  struct Broker {
    BrokerEpoch epoch{-1};
    Offset metadata_offset{-1};
    Presence presence = Presence::silent;
    std::optional<Offset> shutdown_offset;
    bool elections_due = true;
    wire::FileSettings file_settings;
  };

  MonotonicTime expired_contact(MonotonicTime now) const { return now + (-session_timeout_ - Duration(1)); }
  const Broker* known(const Registration& broker) const;
  Broker& know(const Registration& broker);
  // Of the brokers that are unfenced and not shutting down.
  Offset lowest_active_offset(const image::Cluster& cluster) const;

  Duration session_timeout_;
  std::map<NodeId, Broker> brokers_;
  std::map<Whose, MonotonicTime> contacts_;
  std::map<NodeId, MonotonicTime> expected_until_;
  std::map<NodeId, IncarnationId> unregistered_;
};

}  // namespace castellan::controller
