// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The active controller: takes requests, decides records and replies against the tip of the image, and keeps the soft state
// that is not in the log (sessions, states from heartbeats, timers). The quorum's shell drives it:
//
//   Controller controller(settings, seed);
//   controller.claim(tip, now);                                      // this node leads now
//   append(controller.activate(context, open_transaction, bootstrap));
//   for each request:  result = controller.handle(request, context);
//                      apply result.records to the tip, append them, park result.reply until they are committed
//   at next_deadline:  while (auto result = controller.tick(context)) append(*result);   // with a new context each time
//   after each result: if (result.rest) controller.continue_later(result.rest);
//   between requests:  if (controller.next_change()) append(controller.next_slice(context));
//   controller.renounce();                                           // somebody else leads: the tip is thrown away
//
// A result must be applied to the tip before the next call. Pure: no threads, clocks or files; one thread.

#pragma once

#include <optional>

#include "metadata/controller/balancer/balancer.h"
#include "metadata/controller/context.h"
#include "metadata/controller/delegation_tokens.h"
#include "metadata/controller/handovers.h"
#include "metadata/controller/heartbeats.h"
#include "metadata/controller/mutation_quota.h"
#include "metadata/controller/sliced_change.h"
#include "metadata/controller/spare_records.h"
#include "metadata/controller/topic_defaults.h"
#include "metadata/controller/unclean_recovery.h"

namespace castellan::controller {

class Controller {
 public:
  Controller(Settings settings, uint64_t seed);

  const Settings& settings() const { return settings_; }

  // True for the APIs that handle() answers.
  static bool handles(wire::ApiKey api);
  // True when handle() answers this one while the node is not active, from what is committed: it asks, or asks for nothing.
  bool handles_on_standby(const Request& request) const;
  // What the sender of such a request must be allowed on the cluster; none: its handler asks for each resource.
  static std::optional<AclOperation> needed_on_cluster(wire::ApiKey api);

  void claim(const Image& tip, MonotonicTime now);
  void renounce();
  bool active() const { return active_; }

  Context context(const Image& tip, Now now, Offset next_offset);
  // Of a result that was appended: their memory serves the next one.
  void give_back(MetadataRecords records) { spare_records_.give_back(std::move(records)); }

  // The records to begin with; see metadata/controller/activation.h.
  Result<ControllerResult> activate(const Context& context, bool open_transaction, MetadataRecords bootstrap);

  // Every request has a reply; errors are in it. NOT_CONTROLLER when this node is not active.
  ControllerResult handle(const Request& request, const Context& context);

  // Changes of many partitions (metadata/controller/sliced_change.h). `rest` is of a result that is appended.
  void continue_later(std::shared_ptr<SlicedChange> rest) { changes_.add(std::move(rest)); }
  // The change that next_slice continues; null if none is in progress.
  const SlicedChange* next_change() const { return changes_.next(); }
  ControllerResult next_slice(const Context& context) { return explained(changes_.next_slice(context), context.now.monotonic); }

  // Records that were proposed were dropped, and `tip` is what is left: what was decided by timers and went with them is decided anew.
  // The changes in progress end, as at a failover.
  void rolled_back(const Image& tip, MonotonicTime now);

  // A heartbeat has come in but waits in a queue: its session must not run out meanwhile.
  void touch_session(NodeId broker, BrokerEpoch epoch, MonotonicTime now);

  // The controller runs at this time. It is to say so every now and then (next_deadline sees to that): who was stopped or starved for longer
  // has not read the heartbeats of that time yet, and must not fence those who sent them.
  void awake(MonotonicTime now);
  // The broker's process has ended (metadata/controller/broker_watch.h). Without records when it is fenced already.
  ControllerResult fence_gone(const Context& context, NodeId broker, BrokerEpoch epoch);

  // The next piece of work whose time has come: one broker to fence, elections, an empty record. Nothing when all is done.
  // May be a result without records; ask again until it is nothing.
  std::optional<ControllerResult> tick(const Context& context);
  // When tick has something to do, at the earliest.
  MonotonicTime next_deadline() const;
  // When a session runs out, and its broker is to be fenced.
  MonotonicTime next_expiry() const { return active_ && !changes_.has_downgrade() ? heartbeats_.next_expiry() : MonotonicTime::never(); }
  // What was last heard of each broker; for metrics.
  const Heartbeats& heartbeats() const { return heartbeats_; }
  // The caller runs its plans after each tick.
  Balancer& balancer() { return balancer_; }

 private:
  struct Timer {
    Duration period{0};  // zero: never
    MonotonicTime next = MonotonicTime::never();
    std::optional<image::PartitionKey> position;  // of elections that need several runs

    void start(MonotonicTime now) { next = period.count() > 0 ? now + period : MonotonicTime::never(); }
    bool due(MonotonicTime now) const { return now >= next; }
  };

  std::optional<ControllerResult> run_due_timer(const Context& context);
  // Completes a result in which leaders may have been chosen by their logs.
  ControllerResult explained(ControllerResult result, MonotonicTime now);

  Settings settings_;
  Prng random_;
  bool active_ = false;
  Heartbeats heartbeats_;
  SlicedChanges changes_;
  UncleanRecovery unclean_recovery_;
  Balancer balancer_;
  Handovers handovers_;
  Duration watch_period_{0};  // it looks after the sessions so often
  MonotonicTime awake_;       // when it last did
  TopicDefaults topic_defaults_;
  SpareRecords spare_records_;
  MutationQuotas mutation_quotas_;
  Timer no_op_;
  Timer balance_leaders_;
  Timer elect_unclean_;
  Timer remove_tokens_;
  Timer compare_logs_;  // runs only while a partition has no leader
  TokenIndex tokens_;
};

// The response of any request with this error in the place where its clients look for it. The request is asked for what the
// answer must name (topics, resources).
Reply error_reply(const Request& request, const Error& error);

}  // namespace castellan::controller
