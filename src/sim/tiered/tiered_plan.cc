// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/tiered/tiered_plan.h"

#include "common/base/prng.h"
#include "sim/transactions/client_side.h"

namespace castellan::sim::cluster {

namespace {

template <class T>
T choice_of(Prng& random, std::initializer_list<T> choices) {
  return choices.begin()[random.below(choices.size())];
}

void plan_tiered_disturbances(Plan& plan, Prng& random) {
  using enum Disturbance;
  for (const Disturbance kind : {store_error, slow_store, lost_object, flipped_download, unclean_election,
                                 tiering_change, reassignment, topic_churn}) {
    const bool is_planned = random.chance(kind == reassignment || kind == unclean_election ? 0.45 : 0.3);
    if (is_planned) plan.weights[static_cast<size_t>(kind)] = static_cast<int>(random.between(2, 5));
  }
  if (plan.replication_factor < 2) plan.weights[static_cast<size_t>(unclean_election)] = 0;
}

void plan_tiered_topics(Plan& plan, Prng& random) {
  TieredPlan& tiered = *plan.tiered;
  plan.segment_bytes = choice_of(random, {1024, 1024, 2048});
  plan.retention_ms = choice_of(random, {-1, -1, -1, 4000, 9000});
  plan.retention_bytes = plan.retention_ms < 0 && random.chance(0.15) ? 8000 : -1;
  if (random.chance(0.6)) tiered.local_retention_ms = choice_of(random, {1, 300, 2000});
  else tiered.local_retention_bytes = choice_of(random, {1, 3000});
  tiered.deletes_unclean_topic = random.chance(0.3);
  const bool is_tiered_later = plan.has(Disturbance::tiering_change) && random.chance(0.5);

  TopicPlan unclean{.name = std::string(unclean_topic), .configs = plan.topics.front().configs};
  unclean.configs["min.insync.replicas"] = "1";
  unclean.configs["unclean.leader.election.enable"] = random.chance(0.5) ? "true" : "false";
  plan.topics.push_back(std::move(unclean));
  for (TopicPlan& topic : plan.topics) {
    const bool is_events = topic.name == events_topic;
    if (!is_events && topic.name != unclean_topic && topic.name != ClientSide::topic) continue;
    const bool expires = is_events || (topic.name == unclean_topic && tiered.deletes_unclean_topic);
    topic.configs.erase("cleanup.policy");
    topic.configs["internal.segment.bytes"] = std::to_string(plan.segment_bytes);
    topic.configs["retention.ms"] = std::to_string(expires ? plan.retention_ms : -1);
    topic.configs["retention.bytes"] = std::to_string(expires ? plan.retention_bytes : -1);
    if (!is_events || !is_tiered_later) topic.configs.merge(tiering_configs(tiered, Tiering::copies));
  }
}

}  // namespace

Plan make_tiered_plan(uint64_t seed, Disturbances without, std::optional<size_t> reactors, bool may_sync) {
  Plan plan = make_plan(seed, {}, reactors, may_sync);
  Prng random(seed ^ 0x510e527fade682d1ULL);
  TieredPlan& tiered = plan.tiered.emplace();
  plan.high_rate = false;
  // A cluster with recovered metadata must take its bucket over. This profile has endings of its own for that.
  plan.weights[static_cast<size_t>(Disturbance::old_controllers)] = 0;
  plan.loss = Loss::none;
  // A reassignment then makes new replicas.
  if (plan.brokers == plan.replication_factor && random.chance(0.6)) ++plan.brokers;
  plan_tiered_disturbances(plan, random);
  plan_tiered_topics(plan, random);
  tiered.metadata_partitions = choice_of(random, {1, 2, 3});
  tiered.part_bytes = choice_of(random, {400U, 65536U});
  tiered.block_bytes = choice_of(random, {256U, 4096U});
  tiered.cache_bytes = choice_of(random, {16384U, 1U << 20});
  tiered.records_custom_metadata = random.chance(0.3);
  tiered.limits_upload_lag = random.chance(0.2);
  // Such a replica relies on objects that only the uploader has seen.
  tiered.skips_uploaded = random.chance(0.3) && !plan.has(Disturbance::lost_object);
  for (size_t kind = 0; kind < disturbance_count; ++kind) {
    if (without.test(kind)) plan.weights[kind] = 0;
  }
  return plan;
}

std::string any_object_kind(Prng& random) {
  return choice_of(random, {"/owners/", "/take-overs/", "/topics/", ".rsm-manifest"});
}

std::map<std::string, std::string> tiering_configs(const TieredPlan& plan, Tiering mode) {
  const bool copies = mode == Tiering::copies;
  return {{"remote.storage.enable", mode == Tiering::disabled ? "false" : "true"},
          {"remote.log.delete.on.disable", mode == Tiering::disabled ? "true" : "false"},
          {"remote.log.copy.disable", mode == Tiering::copy_disabled ? "true" : "false"},
          {"local.retention.ms", std::to_string(copies ? plan.local_retention_ms : -2)},
          {"local.retention.bytes", std::to_string(copies ? plan.local_retention_bytes : -2)}};
}

}  // namespace castellan::sim::cluster
