// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A simulator that does not find a known mistake proves nothing by finding no other. Each planted fault has to be found, from seed 1 on, by a
// seed that is clean without it.

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <ranges>
#include <set>

#include "common/base/planted_fault.h"
#include "sim/run.h"
#include "sim/tiered/tiered_plan.h"

namespace castellan::sim {
namespace planted_faults_test {

// A run stops at the first find, so that all of them together look at a few thousand seeds. FAULT_SEEDS looks at fewer, or more.
uint64_t seeds_max() {
  const char* given = std::getenv("FAULT_SEEDS");
  return given ? std::strtoull(given, nullptr, 10) : 50000;
}

constexpr const char* seeds_path = CASTELLAN_SOURCE_DIR "/src/sim/planted_fault_seeds.txt";

std::vector<std::string> seed_lines() {
  std::ifstream file(seeds_path);
  std::vector<std::string> lines;
  for (std::string line; std::getline(file, line);) lines.push_back(line);
  return lines;
}

std::string name_in(const std::string& line) { return line.substr(0, line.find(' ')); }

uint64_t recorded_seed(const PlantedFault& fault) {
  for (const std::string& line : seed_lines()) {
    if (name_in(line) == fault.name) return std::strtoull(line.c_str() + fault.name.size(), nullptr, 10);
  }
  return 1;
}

void record_seed(const PlantedFault& fault, uint64_t seed, std::string_view checker) {
  std::string text;
  for (const std::string& line : seed_lines())
    text += name_in(line) == fault.name ? fmt::format("{:<36} {:>5}  {}\n", fault.name, seed, checker) : line + "\n";
  EXPECT_TRUE(std::ofstream(seeds_path) << text << std::flush) << "cannot write " << seeds_path;
}

bool of_journal(Fault fault) { return fault >= Fault::journal_not_awaited && fault <= Fault::move_compares_recovery_points; }

// The explorer has the faults of leadership, and broker/produce/pipelined_produce_test.cc the last one.
bool has_seed(const PlantedFault& planted) { return !planted.of_leadership() && planted.fault != Fault::refused_request_released; }

// A run of the whole cluster is expensive. So the search skips the seeds whose plan lacks what the fault needs.
bool may_find(Fault fault, uint64_t seed) {
  using enum cluster::Disturbance;
  using cluster::Ending;
  const cluster::Plan plan = cluster::make_plan(seed, {}, 3, of_journal(fault));
  const cluster::Plan tiered = cluster::make_tiered_plan(seed, {}, 1, false);
  const bool shortage = plan.has(full_disk) || plan.has(descriptor_limit);
  const bool journals = plan.syncs_all() && plan.journal_bytes > 0 && !plan.flushes;
  const Plan quorum = make_plan(seed, Profile::brief, {});
  switch (fault) {
    case Fault::epoch_not_saved: return quorum.has(Trouble::ambush) && quorum.voters > 2;
    case Fault::failed_sync_ignored:
    case Fault::lost_pages_believed: return quorum.has(Trouble::disk_error) && quorum.fails_single_syncs;
    case Fault::metadata_hole_taken_for_damage: return quorum.has(Trouble::power) && quorum.tears_large_writes;
    case Fault::own_address_told_late: return quorum.operation == Plan::Operation::roll_addresses;
    case Fault::no_op_tail_refused: return quorum.operation == Plan::Operation::restore_snapshots;
    case Fault::failed_append_kept: return plan.has(full_disk) && plan.volume_bytes == 0 && plan.index_interval_bytes == 1 && plan.high_rate;
    case Fault::aborted_entry_dropped: return shortage && plan.transactions && plan.ending == Ending::stop;
    case Fault::retention_needs_space: return plan.has(full_disk) && plan.retention_ms >= 0 && plan.segment_bytes <= 2048;
    case Fault::offline_log_not_reopened: return shortage;
    case Fault::offline_replica_not_deleted: return plan.has(failed_sync) && plan.has(topic_churn);
    case Fault::compaction_without_backoff: return plan.has(full_disk);
    case Fault::compaction_ends_on_shortage: return plan.has(descriptor_limit) && plan.segment_bytes <= 2048 && plan.ending == Ending::none;
    case Fault::failed_flush_not_retried: return shortage && plan.flushes;
    case Fault::failed_sync_trusted: return plan.has(failed_sync) && plan.ending == Ending::power;
    case Fault::repair_truncates_first:
    case Fault::damaged_replica_leads: return plan.damages_records();
    case Fault::empty_epoch_kept: return plan.ending == Ending::kill && (plan.has(stop) || plan.has(election)) && !plan.flushes;
    case Fault::markers_dropped_at_once: return plan.transactions && !plan.keeps_tombstones && plan.min_isr < plan.replication_factor && plan.segment_bytes <= 2048;
    case Fault::silence_taken_for_pause: return plan.has(controller_pause) && (plan.slow_timers || plan.has(pause));
    case Fault::join_protocol_unchecked: return plan.classic_members >= 3;
    case Fault::refused_batch_overtaken: return plan.pipelining && plan.has(full_disk);
    case Fault::other_api_joins_pipeline: return plan.pipelining;
    case Fault::batch_follows_lost_batch:
    case Fault::failure_ends_request_early: return plan.joins_partitions && plan.has(leader_flap);
    case Fault::logs_not_compared: return plan.has(outage) && plan.min_isr >= 2;
    case Fault::lease_without_metadata: return plan.has(metadata_stall) && plan.replication_factor > 1;
    case Fault::unsynced_bytes_taken_for_damage: return plan.has(power) && !plan.flushes && !plan.damages_records();
    case Fault::compaction_gap_taken_for_loss: return (plan.has(kill_in_write) || plan.has(power)) && plan.segment_bytes <= 2048;
    case Fault::idle_fetches_not_counted: return plan.replication_factor > 1;
    case Fault::valid_batch_proves_sync: return plan.flushes && plan.has(power) && plan.page_bytes <= 1024;
    case Fault::duplicate_across_marker: return plan.transactions && plan.has(kill);
    case Fault::reassigned_stray_deleted:
    case Fault::truncated_records_not_kept: return plan.loss == cluster::Loss::unclean_election;
    case Fault::recovery_keeps_producer_ids: return plan.loss == cluster::Loss::lost_metadata;
    case Fault::journal_not_awaited:
    case Fault::journal_tail_passes_entry:
    case Fault::journal_stale_group_accepted: return journals && plan.has(power);
    case Fault::journal_cut_omitted: return journals && plan.journal_bytes >= 1 << 20 && plan.has(leader_flap) && !shortage && !plan.damages_records();
    case Fault::journal_entry_before_flush: return journals && plan.has(leader_flap) && !shortage && !plan.damages_records();
    case Fault::move_compares_recovery_points:
    case Fault::journal_replay_ignores_epoch: return journals && plan.has(move) && !plan.damages_records();
    case Fault::idle_despite_change:
    case Fault::waiter_registered_late: return plan.preemption > 0.05 && plan.max_preemption_ms > 1;
    case Fault::leader_checked_early: return plan.races_produce() && plan.replication_factor > 1 && (plan.has(election) || plan.has(stop) || plan.has(reassignment));
    case Fault::transaction_checked_early: return plan.races_produce() && plan.transactions;
    case Fault::remote_epochs_unchecked: return tiered.has(unclean_election);
    case Fault::restart_without_producer_snapshot: return tiered.pipelining && (tiered.has(reassignment) || tiered.has(new_disk));
    case Fault::local_deletion_unverified: return tiered.has(lost_object);
    default: return true;
  }
}

class PlantedFaultFound : public testing::TestWithParam<PlantedFault> {};

TEST_P(PlantedFaultFound, by_a_seed_that_is_clean_without_it) {
  const Profile profile = GetParam().of_tiered_storage() ? Profile::tiered : GetParam().of_balancer() ? Profile::balance : GetParam().of_cluster() ? Profile::cluster : GetParam().of_transactions() ? Profile::transactions : GetParam().of_replicas() ? Profile::replicas : Profile::brief;
  // The other faults need no changes of levels, and keep their recorded seeds without them.
  const bool of_levels = GetParam().fault >= Fault::downgrade_keeps_credentials && GetParam().fault <= Fault::downgrade_keeps_segments;
  const Troubles without = Troubles().set(static_cast<size_t>(Trouble::levels), !of_levels);
  // Likewise only the faults of several reactors need them.
  const size_t reactors = GetParam().fault >= Fault::waiter_registered_late && GetParam().of_cluster() ? 3 : 1;
  for (uint64_t turn = 0; turn <= seeds_max(); ++turn) {
    // That one first: it spares the search until a change of the protocol gives the seeds other runs.
    const uint64_t seed = turn > 0 ? turn : std::min(recorded_seed(GetParam()), seeds_max());
    if (turn > 0 && !may_find(GetParam().fault, seed)) continue;
    // Syncs would hide many of the other faults.
    const Options options{.seed = seed, .profile = profile, .without = without, .without_syncs = !of_journal(GetParam().fault), .reactors = reactors};
    const auto violation = [&] {
      const ScopedFault fault(GetParam().fault);
      return run_seed(options).violation;
    }();
    if (!violation || run_seed(options).violation) continue;
    if (std::getenv("RECORD")) record_seed(GetParam(), seed, violation->checker);
    else if (turn > 0) fmt::print("{}: the recorded seed is outdated; RECORD=1 replaces it with {}\n", GetParam().name, seed);
    fmt::print("{}: seed {}: {}: {}\n", GetParam().name, seed, violation->checker, violation->what);
    return;
  }
  FAIL() << GetParam().name << ": not found within " << seeds_max() << " seeds. " << GetParam().sentence;
}

TEST(PlantedFaults, each_has_one_recorded_seed) {
  std::multiset<std::string> names, expected;
  for (const std::string& line : seed_lines()) {
    if (!line.empty() && !line.starts_with('#')) names.insert(name_in(line));
  }
  for (const PlantedFault& fault : planted_faults()) {
    if (has_seed(fault)) expected.emplace(fault.name);
  }
  EXPECT_EQ(names, expected);
}

INSTANTIATE_TEST_SUITE_P(Simulator, PlantedFaultFound, testing::ValuesIn(planted_faults() | std::views::filter(has_seed) | std::ranges::to<std::vector>()), [](const auto& info) {
  std::string name(info.param.name);
  std::ranges::replace(name, '-', '_');
  return name;
});

}  // namespace planted_faults_test
}  // namespace castellan::sim
