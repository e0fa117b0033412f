// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/cluster/watchdog.h"

#include "broker/fetch/idle_partitions.h"
#include "replica/manager/replica_manager.h"
#include "sim/cluster/durability.h"
#include "sim/cluster/replica_files.h"

namespace castellan::sim::cluster {

namespace {

// Producers ask for one second. A transaction's verification and a pause of the process may each add to that.
constexpr std::chrono::seconds produce_time_max{5};

}  // namespace

void Watchdog::start() {
  check();
  check_wake_ups();
  if (!checks_durability()) return;
  environment_.before_rename = [this](int broker, const std::string& from, const std::string& to) {
    if (to.ends_with("-delete")) check_copy_of_move(environment_, cluster_, cluster_.broker(broker), from);
  };
}

bool Watchdog::checks_durability() const {
  return environment_.plan.syncs && !environment_.plan.damages_records() && !environment_.plan.tiered;
}

// More often than the rest, because the partition's next change hides a lost wake-up.
void Watchdog::check_wake_ups() {
  for (const auto& broker : cluster_.brokers) {
    if (!broker->running() || broker->ending()) continue;
    check_changed_logs(*broker);
    if (!broker->process().is_idle()) continue;
    check_waiting_fetches(*broker);
    check_idle_partitions(*broker);
  }
  environment_.at_top_level(std::chrono::milliseconds(20), [this] { check_wake_ups(); });
}

// A truncation and a move put records at risk for some milliseconds, in which the storm seldom cuts the power.
void Watchdog::check_changed_logs(BrokerMachine& broker) {
  constexpr int checks_after_change = 5;
  if (!checks_durability()) return;
  for (const TopicPartition& name : cluster_.partitions()) {
    const log::Log* log = cluster_.log_of(broker.id(), name);
    if (log == nullptr) continue;
    Changes& seen = changes_[{broker.id(), name}];
    const uint64_t truncations = log->segments().truncations();
    if (seen.life != broker.life() || seen.directory != log->folder().directory() || seen.truncations != truncations) {
      const bool is_first_sight = seen.life != broker.life() && truncations == 0;
      seen = {broker.life(), log->folder().directory(), truncations, is_first_sight ? 0 : checks_after_change};
    }
    if (seen.checks_left == 0) continue;
    if (!log->has_unsynced_change()) --seen.checks_left;
    check_as_if_power_failed(environment_, cluster_, broker, name);
  }
}

void Watchdog::check() {
  const auto check_node = [&](Node& node) {
    const bool is_expected = environment_.has_two_histories && node.fatal().contains("contradict each other");
    if (node.running() && !node.fatal().empty() && !is_expected)
      environment_.report.violate("exit", "node {} has stopped by itself: {}", node.id(), node.fatal());
  };
  for (const auto& controller : cluster_.controllers) check_node(controller->node());
  for (const auto& broker : cluster_.brokers) {
    check_node(broker->node());
    if (!broker->running() || broker->ending()) continue;
    check_responses(*broker);
    check_idle_followers(*broker);
    check_retention(*broker);
    check_reported_damage(*broker);
    check_recovered_logs(*broker);
  }
  environment_.at_top_level(std::chrono::milliseconds(250), [this] { check(); });
}

// Whatever the controllers and the other brokers do.
void Watchdog::check_responses(BrokerMachine& broker) {
  const auto oldest = broker.process().connections().oldest_produce();
  if (!oldest) return;
  if (environment_.schedule.now() - std::max(*oldest, broker.process().stalled_until()) > produce_time_max)
    environment_.report.violate("timely responses", "broker {} has not responded to a Produce request in {} s",
                                broker.id(), produce_time_max.count());
}

// An idle broker has woken every consumer for which it has committed records.
void Watchdog::check_waiting_fetches(BrokerMachine& broker) {
  constexpr int16_t consumer_fetch_version = 12;
  for (const wire::FetchRequest& fetch : broker.process().connections().open_fetches(consumer_fetch_version)) {
    if (fetch.min_bytes > 1 || fetch.isolation_level != 0 || fetch.replica_id >= 0 || fetch.topics.empty()) continue;
    const auto& asked = fetch.topics.front().partitions.at(0);
    const TopicPartition name{fetch.topics.front().topic, asked.partition};
    const log::Log* log = name.topic == events_topic ? cluster_.log_of(broker.id(), name) : nullptr;
    if (!log || log->high_watermark() <= asked.fetch_offset || storm_.was_damaged(name)) continue;
    if (environment_.plan.tiered && asked.fetch_offset < log->segments().start_offset())
      continue;  // It awaits the store.
    environment_.report.violate("no lost wake-up", "a Fetch waits at offset {} of {}, but broker {} has committed {}",
                                asked.fetch_offset, name.text(), broker.id(), log->high_watermark());
  }
}

// A fetch session returns a partition to its reader after each change.
void Watchdog::check_idle_partitions(BrokerMachine& broker) {
  const std::string lost = broker::IdlePartitions::find_lost_change(broker.process().broker());
  if (!lost.empty()) environment_.report.violate("no lost wake-up", "broker {}: {}", broker.id(), lost);
}

// A follower whose session keeps fetching would stay in the ISR if a record came now. That moment is too short to wait
// for, so the check appends to a copy of the leader's state.
void Watchdog::check_idle_followers(BrokerMachine& broker) {
  broker::Broker& leader = broker.process().broker();
  const MonotonicTime now = leader.now().monotonic;
  const Duration lag_max = leader.server().milliseconds("replica.lag.time.max.ms");
  for (const TopicPartition& name : cluster_.partitions()) {
    const auto* topic = leader.image().topics.by_name(name.topic);
    const auto* partition = topic ? leader.partitions().table().find({topic->id, name.index}) : nullptr;
    if (!partition || !partition->leads()) continue;
    partition::PartitionState state = partition->state();
    state.on_log_end(now, state.log_end() + 1);
    const auto shrink = state.on_time(now).alter;
    for (const NodeId id : shrink ? state.isr() : std::vector<NodeId>{}) {
      const auto* follower = partition->state().follower(id);
      if (!follower || !follower->repeated || now > follower->repeated->last().at + lag_max) continue;
      if (std::ranges::contains(shrink->isr, id, &partition::ReplicaInfo::id)) continue;
      environment_.report.violate("idle followers", "the next record of {} would take broker {} out of the ISR",
                                  name.text(), id);
    }
  }
}

// On a full disk too.
void Watchdog::check_retention(BrokerMachine& broker) {
  if (environment_.plan.tiered) return;  // A segment stays until it is uploaded.
  const int64_t retention_ms = environment_.plan.retention_ms;
  // More than twice log.retention.check.interval.ms.
  const std::chrono::milliseconds retention_delay_max{environment_.plan.slow_timers ? 4500 : 1500};
  const MonotonicTime now = environment_.schedule.now();
  for (const int32_t index : {0, 1}) {
    const TopicPartition name{std::string(events_topic), index};
    const log::Log* log = cluster_.log_of(broker.id(), name);
    Expired& expired = expired_[{broker.id(), index}];
    const auto oldest = log ? log->segments().list().front() : log::SegmentInfo{.active = true};
    const bool is_due = retention_ms >= 0 && !oldest.active && oldest.end_offset <= log->high_watermark() &&
                        oldest.largest_timestamp >= 0 &&
                        oldest.largest_timestamp + retention_ms < environment_.wall_ms();
    if (!is_due || broker.disk().is_failing() || broker.may_fail || broker.process().sync_time_max > Duration::zero() ||
        expired.life != broker.life() || expired.base_offset != oldest.base_offset) {
      expired = {broker.life(), oldest.base_offset, std::nullopt};
    } else if (!expired.since) {
      expired.since = now;  // another broker's slow task may have held up the checks
    } else if (now - std::max(*expired.since, broker.process().stalled_until()) > retention_delay_max) {
      environment_.report.violate("retention", "broker {} keeps the expired segment {} of {}{}", broker.id(),
                                  oldest.base_offset, name.text(), broker.disk().is_full() ? " on its full disk" : "");
    }
  }
}

// A repair would hide that a broker has damaged its own log, or takes an intact one for damaged.
void Watchdog::check_reported_damage(BrokerMachine& broker) {
  for (const TopicPartition& name : cluster_.partitions()) {
    const log::Log* log = cluster_.log_of(broker.id(), name);
    if (!log || storm_.was_damaged(name)) continue;
    for (const log::DamagedRange& range : log->integrity().damaged_ranges())
      environment_.report.violate("no damage without cause", "broker {}: {}", broker.id(), range.text());
  }
}

// Once in each life: retention, compaction or truncation may soon remove what a recovery got wrong.
void Watchdog::check_recovered_logs(BrokerMachine& broker) {
  if (!broker.ready() || broker.disk().is_full() || broker.disk().is_failing() || broker.may_fail) return;
  // A later round finds the queued changes in the files.
  if (broker.process().is_behind() || broker.process().has_grouped_writes()) return;
  if (broker.disk().changes_until_kill) return;  // the check opens files
  if (std::exchange(checked_life_[broker.id()], broker.life()) == broker.life()) return;
  for (const TopicPartition& name : cluster_.partitions()) {
    log::Log* log = cluster_.log_of(broker.id(), name);
    if (!log || log->failed() || storm_.was_damaged(name)) continue;
    const ReplicaFiles files = read_replica(broker.disk().memory(), environment_.flipped_headers, *log);
    if (!files.inconsistency.empty() && files.damage.empty())
      environment_.report.violate("consistent files", "{} of broker {}: {}", name.text(), broker.id(),
                                  files.inconsistency);
  }
}

}  // namespace castellan::sim::cluster
