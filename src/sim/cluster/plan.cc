// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/cluster/plan.h"

#include <fmt/format.h>

#include <span>

#include "common/base/default_copies.h"
#include "common/base/prng.h"
#include "replica/manager/topic_names.h"
#include "sim/broker_reactors.h"
#include "sim/transactions/client_side.h"

namespace castellan::sim::cluster {

namespace {

constexpr std::array<std::string_view, disturbance_count> disturbance_names{
    "kill",
    "kill-in-write",
    "power",
    "stop",
    "pause",
    "partition",
    "bad-network",
    "controller-pause",
    "controller-kill",
    "full-disk",
    "descriptor-limit",
    "bit-flip",
    "bit-rot",
    "slow-sync",
    "failed-sync",
    "disk-error",
    "cold-cache",
    "idle-clients",
    "reassignment",
    "election",
    "move",
    "delete-records",
    "topic-churn",
    "config-change",
    "new-disk",
    "outage",
    "metadata-stall",
    "disk-hang",
    "removed-disk",
    "old-copy",
    "leader-flap",
    "old-controllers",
    "store-error",
    "slow-store",
    "lost-object",
    "flipped-download",
    "unclean-election",
    "tiering-change",
};

template <class T>
T one_of(Prng& random, std::initializer_list<T> choices) {
  return choices.begin()[random.below(choices.size())];
}

void plan_topics(Plan& plan, Prng& random) {
  plan.segment_bytes = one_of(random, {1024, 2048, 8192, 262144});
  plan.index_interval_bytes = one_of(random, {1, 1, 200, 4096});
  std::map<std::string, std::string> common{{"internal.segment.bytes", std::to_string(plan.segment_bytes)},
                                            {"index.interval.bytes", std::to_string(plan.index_interval_bytes)},
                                            {"file.delete.delay.ms", std::to_string(one_of(random, {0, 500}))},
                                            {"min.cleanable.dirty.ratio", "0"}};
  if (plan.sets_min_isr) common["min.insync.replicas"] = std::to_string(plan.min_isr);
  plan.flushes = random.chance(0.25);
  const auto add = [&](std::string_view name, int32_t partitions, std::map<std::string, std::string> configs) {
    configs.insert(common.begin(), common.end());
    // An outage cuts the power of all brokers then, and must not take a coordinator's records either.
    if (plan.flushes && (!store::is_internal_topic(name) || plan.has(Disturbance::outage)))
      configs["flush.messages"] = "1";
    plan.topics.push_back({std::string(name), partitions, std::move(configs)});
  };
  plan.retention_ms = one_of(random, {-1, 1500, 4000});
  plan.retention_bytes = plan.retention_ms < 0 && random.chance(0.3) ? 4000 : -1;
  plan.keeps_tombstones = random.chance(0.5);
  const std::map<std::string, std::string> compact{{"cleanup.policy", "compact"}};
  auto compact_user_topic = compact;
  if (!plan.keeps_tombstones) compact_user_topic["delete.retention.ms"] = "0";
  add(events_topic, 2,
      {{"retention.ms", std::to_string(plan.retention_ms)}, {"retention.bytes", std::to_string(plan.retention_bytes)}});
  add(table_topic, 1, compact_user_topic);
  const bool compacts_transactions = random.chance(0.6);
  if (plan.transactions) {
    // A replica that loses a marker finds it nowhere else if delete.retention.ms is 0.
    const bool loses_records = plan.has(Disturbance::power) || plan.damages_records() ||
                               plan.has(Disturbance::failed_sync) || plan.has(Disturbance::disk_error) ||
                               plan.loses_disks();
    if (loses_records) compact_user_topic = compact;
    add(ClientSide::topic, 2, compacts_transactions ? compact_user_topic : std::map<std::string, std::string>{});
    add(store::transactions_topic, 1, compact);
  }
  add(store::offsets_topic, 2, compact);
  if (plan.share_members > 0) add(store::share_state_topic, 1, {{"retention.ms", "-1"}});
}

void plan_disturbances(Plan& plan, Prng& random) {
  using enum Disturbance;
  const auto weight = [&](Disturbance disturbance) -> int& { return plan.weights[static_cast<size_t>(disturbance)]; };
  const double share = one_of(random, {0.15, 0.3, 0.6});
  for (int& each : std::span(plan.weights).first(static_cast<size_t>(disk_hang)))
    each = random.chance(share) ? static_cast<int>(random.between(1, 4)) : 0;
  if (random.chance(0.3)) weight(full_disk) = 5;
  if (random.chance(0.3)) weight(random.chance(0.5) ? kill : stop) = 3;
  if (random.chance(0.15)) weight(move) = weight(config_change) = 4;
  if (plan.slow_timers) weight(idle_clients) = weight(controller_pause) = 3;
  // These destroy one copy of committed records, so there must be another. A damaged batch and the loss of its only
  // intact copy would be two.
  if (plan.replication_factor < 2) weight(bit_flip) = weight(bit_rot) = 0;
  if (plan.min_isr < 2 || plan.damages_records()) weight(power) = weight(failed_sync) = weight(disk_error) = 0;
  if (plan.min_isr < 2 || plan.damages_records()) weight(new_disk) = 0;
  if (plan.damages_records()) weight(outage) = 0;
  if (plan.log_directories < 2) weight(move) = 0;
}

void plan_volumes(Plan& plan, Prng random) {
  const auto add = [&](Disturbance disturbance, double chance, bool is_possible) {
    if (random.chance(chance) && is_possible) plan.weights[static_cast<size_t>(disturbance)] = 3;
  };
  const bool has_second_copy = plan.min_isr >= 2 && !plan.damages_records();
  plan.volume_bytes = one_of(random, {0U, 400'000U, 400'000U});
  add(Disturbance::disk_hang, 0.4, plan.log_directories > 1);
  add(Disturbance::removed_disk, 0.5, has_second_copy && plan.log_directories > 1);
  add(Disturbance::old_copy, 0.2, has_second_copy);
  plan.files_need_space = random.chance(0.5);
}

void plan_pipelining(Plan& plan, Prng random) {
  plan.pipeline_depth = one_of(random, {3U, 64U, 64U});
  plan.joins_partitions = random.chance(0.6);
  if (plan.replication_factor > 1 && random.chance(0.3))
    plan.weights[static_cast<size_t>(Disturbance::leader_flap)] = 4;
}

// The journals are small, so that they wrap and fill. One of 0 bytes leaves each append to a flush.
void plan_syncs(Plan& plan, Prng random) {
  const auto weight = [&](Disturbance disturbance) -> int& { return plan.weights[static_cast<size_t>(disturbance)]; };
  plan.syncs = random.chance(0.7);
  plan.journal_bytes = one_of(random, {0, 32 << 10, 64 << 10, 64 << 10, 256 << 10, 256 << 10, 1 << 20, 1 << 20});
  plan.toggles_sync = plan.syncs && random.chance(0.15);
  if (plan.toggles_sync) weight(Disturbance::config_change) = 4;
  if (!plan.syncs_all() || plan.damages_records()) return;
  if (random.chance(0.4)) weight(Disturbance::power) = 4;
  if (random.chance(0.25)) weight(Disturbance::outage) = 3;
}

void plan_copies(Plan& plan, Prng random) {
  plan.sets_min_isr = plan.min_isr != min_isr_for(std::nullopt, plan.replication_factor) || random.chance(0.2);
  plan.controller_knows_default = plan.sets_min_isr || random.chance(0.7);
}

void plan_losses(Plan& plan, Prng random) {
  using enum Loss;
  if (random.chance(0.12)) plan.weights[static_cast<size_t>(Disturbance::old_controllers)] = 2;
  if (random.chance(0.3) && plan.ending != Ending::power)
    plan.loss = one_of(random, {unclean_election, lost_metadata, lost_metadata, wrong_metadata_log, old_stray});
}

}  // namespace

std::string_view name_of(Disturbance disturbance) { return disturbance_names.at(static_cast<size_t>(disturbance)); }

std::optional<Disturbance> find_disturbance(std::string_view name) {
  const auto found = std::ranges::find(disturbance_names, name);
  if (found == disturbance_names.end()) return std::nullopt;
  return static_cast<Disturbance>(found - disturbance_names.begin());
}

Plan make_plan(uint64_t seed, Disturbances without, std::optional<size_t> reactors, bool may_sync) {
  Prng random(seed ^ 0x1f83d9abfb41bd6bULL);
  const auto members = [&](double chance) {
    return random.chance(chance) ? static_cast<int>(random.between(1, 3)) : 0;
  };
  Plan plan;
  plan.controllers = one_of(random, {1, 3, 3});
  plan.replication_factor = one_of(random, {1, 2, 2, 2, 3, 3});
  plan.brokers = std::max(plan.replication_factor + static_cast<int>(random.chance(0.4)), 2);
  plan.min_isr = std::min(plan.replication_factor, plan.replication_factor == 2 && random.chance(0.6) ? 1 : 2);
  plan.log_directories = one_of(random, {1, 2});
  plan.page_bytes = one_of(random, {32U, 256U, 1024U, 4096U});
  plan.interleaving = one_of(random, {0.0, 0.05, 0.3});
  plan.slow_timers = random.chance(0.08);
  plan.producers = one_of(random, {1, 1, 2});
  plan.acks_one = random.chance(0.5);
  plan.transactions = random.chance(0.5) && !plan.slow_timers;
  plan.classic_members = one_of(random, {0, 0, 1, 2, 3, 5});
  plan.consumer_members = members(0.3);
  plan.mixed_group = random.chance(0.3);
  plan.share_members = members(0.2);
  plan.streams_members = members(0.2);
  plan.steps = static_cast<int>(random.between(5, 14));
  plan_disturbances(plan, random);
  plan_volumes(plan, Prng(seed ^ 0x3c6ef372fe94f82bULL));
  if (may_sync) plan_syncs(plan, Prng(seed ^ 0x5be0cd19137e2179ULL));
  plan_copies(plan, Prng(seed ^ 0x510e527fade682d1ULL));
  plan_topics(plan, random);
  plan.high_rate = plan.acks_one && plan.segment_bytes > 8192 && random.chance(0.5);
  plan.ending = one_of(random, {Ending::none, Ending::stop, Ending::kill, Ending::power});
  plan.reactors = reactors.value_or(reactors_of_seed(seed));
  constexpr int16_t produce_api = 0, fetch_api = 1;
  if (random.chance(0.5)) plan.preempted_api = random.chance(0.7) ? produce_api : fetch_api;
  plan.preemption = plan.preempted_api ? one_of(random, {0.2, 0.4}) : one_of(random, {0.0, 0.02, 0.1});
  plan.max_preemption_ms = plan.preempted_api ? one_of(random, {40, 150}) : one_of(random, {1, 10, 40});
  plan.nested_batches = random.chance(0.15);
  plan.pipelining = random.chance(0.5);
  if (plan.pipelining) plan_pipelining(plan, Prng(seed ^ 0x9b05688c2b3e6c1fULL));
  if (random.chance(0.25)) plan.open_files = one_of(random, {4U, 12U, 40U});
  plan_losses(plan, Prng(seed ^ 0xa54ff53a5f1d36f1ULL));
  for (size_t kind = 0; kind < disturbance_count; ++kind) {
    if (without.test(kind)) plan.weights[kind] = 0;
  }
  return plan;
}

std::string Plan::quorum_properties() const {
  // Brokers then start later than the controller waits for them, which must not cost a synced record.
  const bool syncs_all_topics = (flushes || syncs_all()) && has(Disturbance::outage);
  return std::string(tiered ? "remote.log.storage.system.enable=true\n" : "") +
         (syncs_all_topics ? "castellan.unclean.recovery.timeout.ms=1000\n" : "") +
         "broker.heartbeat.interval.ms=200\nbroker.session.timeout.ms=1200\n"
         "controller.quorum.election.timeout.ms=400\ncontroller.quorum.fetch.timeout.ms=1000\n"
         "controller.quorum.election.backoff.max.ms=400\ncontroller.quorum.request.timeout.ms=1000\n"
         "metadata.log.max.record.bytes.between.snapshots=8000\n";
}

std::string Plan::broker_properties() const {
  const int period = slow_timers ? 2000 : 300;
  std::string text = quorum_properties();
  text += fmt::format("replica.lag.time.max.ms={}\nreplica.fetch.wait.max.ms={}\nreplica.socket.timeout.ms={}\n",
                      slow_timers ? 3000 : 1200, slow_timers ? 1000 : 200, slow_timers ? 2000 : 700);
  text += fmt::format("log.cleaner.threads={0}\nnum.recovery.threads.per.data.dir={0}\n", reactors);
  text += fmt::format("castellan.log.sync.enable={}\ncastellan.log.journal.max.bytes={}\n", syncs, journal_bytes);
  // Such a run can have thousands of segments, and the scrub must reach them all before the end.
  if (high_rate) text += "castellan.log.scrub.bytes.per.second=67108864\n";
  if (tiered) {
    text += fmt::format(
        "remote.log.manager.task.interval.ms={}\nremote.list.offsets.request.timeout.ms=1000\n"
        "follower.fetch.last.tiered.offset.enable={}\ncastellan.remote.upload.lag.max.ms={}\n",
        period * 2, tiered->skips_uploaded, tiered->limits_upload_lag ? 500 : -1);
  }
  for (const char* key : {"log.retention.check.interval.ms", "log.cleaner.backoff.ms", "log.segment.delete.delay.ms",
                          "transaction.abort.timed.out.transaction.cleanup.interval.ms"})
    text += fmt::format("{}={}\n", key, period);
  for (const char* key : {"log.flush.offset.checkpoint.interval.ms", "replica.high.watermark.checkpoint.interval.ms"})
    text += fmt::format("{}={}\n", key, period * 3);
  for (const char* protocol : {"consumer", "share", "streams"}) {
    text += fmt::format(
        "group.{0}.min.heartbeat.interval.ms=100\ngroup.{0}.heartbeat.interval.ms=200\n"
        "group.{0}.min.session.timeout.ms=1000\ngroup.{0}.session.timeout.ms=2000\n"
        "group.{0}.assignment.interval.ms=100\n",
        protocol);
  }
  return text +
         "initial.broker.registration.timeout.ms=3600000\nrequest.timeout.ms=1000\ncontroller.socket.timeout.ms=1000\n"
         "replica.fetch.backoff.ms=200\nlog.dir.failure.timeout.ms=3600000\nauto.create.topics.enable=false\n"
         "group.min.session.timeout.ms=500\ngroup.initial.rebalance.delay.ms=50\n"
         "group.streams.initial.rebalance.delay.ms=50\noffsets.commit.timeout.ms=1000\n"
         "group.share.min.record.lock.duration.ms=1000\ngroup.share.record.lock.duration.ms=1000\n"
         "share.coordinator.write.timeout.ms=1000\n";
}

std::vector<std::string> Plan::directories() const {
  std::vector<std::string> paths;
  for (int number = 1; number <= log_directories; ++number) paths.push_back(fmt::format("/data{}", number));
  return paths;
}

std::string Plan::text() const {
  std::string text = fmt::format(
      "{} controllers, {} brokers with {} reactors and {} log directories, replication factor {}, pages of {} bytes;",
      controllers, brokers, reactors, log_directories, replication_factor, page_bytes);
  if (pipelining) text += fmt::format(" a pipeline of {} requests;", pipeline_depth);
  text += syncs ? fmt::format(" a journal of {} bytes;", journal_bytes) : " no syncs;";
  if (!controller_knows_default) text += " a controller without the default for two copies;";
  if (toggles_sync) text += " a topic that opts out at times;";
  if (volume_bytes > 0) text += " a reserve;";
  if (files_need_space) text += " no new file on a full disk;";
  if (open_files > 0) text += fmt::format(" {} open files;", open_files);
  if (tiered) {
    text += fmt::format(" blocks of {} bytes in a cache of {}{};", tiered->block_bytes, tiered->cache_bytes,
                        tiered->skips_uploaded ? ", new replicas skip uploaded segments" : "");
  }
  for (size_t kind = 0; kind < disturbance_count; ++kind) {
    if (weights[kind] > 0) text += fmt::format(" {}", disturbance_names[kind]);
  }
  for (const TopicPlan& topic : topics) {
    text += fmt::format("; {}:", topic.name);
    for (const auto& [key, value] : topic.configs) text += fmt::format(" {}={}", key, value);
  }
  return text;
}

}  // namespace castellan::sim::cluster
