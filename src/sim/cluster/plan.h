// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the seed decides before a run of the whole cluster begins: its size, its configuration, its clients, and the
// kinds of disturbance. Each seed has few kinds, so that each of them occurs often (swarm testing).

#pragma once

#include <array>
#include <bitset>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace castellan::sim::cluster {

enum class Disturbance : uint8_t {
  kill,
  kill_in_write,
  power,
  stop,
  pause,
  network_partition,
  bad_network,
  controller_pause,
  controller_kill,
  full_disk,
  descriptor_limit,
  bit_flip,
  bit_rot,
  slow_sync,
  failed_sync,
  disk_error,
  cold_cache,
  idle_clients,
  reassignment,
  election,
  move,
  delete_records,
  topic_churn,
  config_change,
  new_disk,
  outage,
  metadata_stall,
  disk_hang,
  removed_disk,
  old_copy,
  leader_flap,
  old_controllers,
  // Only the tiered profile has the following ones.
  store_error,
  slow_store,
  lost_object,
  flipped_download,
  unclean_election,
  tiering_change,
  count_,
};
inline constexpr size_t disturbance_count = static_cast<size_t>(Disturbance::count_);
using Disturbances = std::bitset<disturbance_count>;

std::string_view name_of(Disturbance disturbance);
std::optional<Disturbance> find_disturbance(std::string_view name);

// Records without keys, deleted by retention and DeleteRecords.
inline constexpr std::string_view events_topic = "events";
// Few keys and tombstones, compacted.
inline constexpr std::string_view table_topic = "table";

// What happens to all brokers after they have recovered: much that is wrong on disk shows only then.
enum class Ending : uint8_t { none, stop, kill, power };

// The event at the very end of a run by which the cluster may stop serving acknowledged records (sim/losses/losses.h).
enum class Loss : uint8_t { none, unclean_election, lost_metadata, wrong_metadata_log, old_stray };

struct TopicPlan {
  std::string name;
  int32_t partitions = 1;
  std::map<std::string, std::string> configs;
};

struct TieredPlan {
  int32_t metadata_partitions = 1;
  int64_t local_retention_ms = -2;  // One of these two is set.
  int64_t local_retention_bytes = -2;
  bool deletes_unclean_topic = false;  // That topic has the retention of the events, and its tiering may be disabled.
  bool skips_uploaded = false;         // follower.fetch.last.tiered.offset.enable
  bool limits_upload_lag = false;
  bool records_custom_metadata = false;
  uint32_t part_bytes = 65536;
  uint32_t block_bytes = 4096;
  uint32_t cache_bytes = 1 << 20;
};

struct Plan {
  int controllers = 1;
  int brokers = 3;
  int log_directories = 1;
  int replication_factor = 3;
  int min_isr = 2;
  bool sets_min_isr = true;              // Otherwise it is the default for the replication factor.
  bool controller_knows_default = true;  // Otherwise it does not learn that the brokers need two copies by default.
  uint64_t page_bytes = 256;             // the unit in which a disk gives space to files
  uint64_t volume_bytes = 0;             // the size that a disk reports, which decides the reserve; 0: it reports none
  bool files_need_space = false;         // A disk without a free page refuses a new file, even an empty one.
  size_t open_files = 0;                 // the capacity of each broker's cache of open files; 0: it has none
  double interleaving = 0;  // the chance that the event loop runs between two file operations of a background task
  size_t reactors = 1;      // per broker, which has as many cleaners and recovery threads
  double preemption = 0;    // the chance that a reactor is suspended between two holds of partition locks
  int max_preemption_ms = 1;
  // Only one reactor can be suspended at a time, so some runs keep that for the requests of one API.
  std::optional<int16_t> preempted_api;
  bool races_produce() const { return reactors > 1 && preempted_api == 0; }
  bool slow_timers = false;  // an idle broker has nothing to do for longer than half a session timeout

  int segment_bytes = 1024;
  int index_interval_bytes = 4096;
  bool flushes = false;       // flush.messages=1
  bool syncs = false;         // castellan.log.sync.enable
  bool toggles_sync = false;  // The events topic opts out and in again.
  int journal_bytes = 0;
  int64_t retention_ms = -1;  // applies to the events topic
  int64_t retention_bytes = -1;
  bool keeps_tombstones = true;  // else delete.retention.ms=0
  std::vector<TopicPlan> topics;
  std::optional<TieredPlan> tiered;

  int producers = 1;
  bool acks_one = false;        // one more producer, whose records may be lost
  bool nested_batches = false;  // records hold a record batch, which no recovery may take for one of the log
  bool high_rate = false;       // that producer writes hundreds of batches in a segment, and indexes of several blocks
  bool pipelining = false;      // one more idempotent producer, with the rules of librdkafka, and asynchronous commits
  size_t pipeline_depth = 1;
  bool joins_partitions = false;  // that producer's requests have a batch of each partition, as the Java client's do
  bool transactions = false;
  int classic_members = 0;
  int consumer_members = 0;
  bool mixed_group = false;  // those two kinds are in one group
  int share_members = 0;
  int streams_members = 0;

  int steps = 0;
  Ending ending = Ending::none;
  Loss loss = Loss::none;
  std::array<int, disturbance_count> weights{};

  bool has(Disturbance disturbance) const { return weights[static_cast<size_t>(disturbance)] > 0; }
  bool damages_records() const { return has(Disturbance::bit_flip) || has(Disturbance::bit_rot); }
  // A broker may come back without records that it had synced.
  bool loses_disks() const {
    return has(Disturbance::new_disk) || has(Disturbance::outage) || has(Disturbance::removed_disk) ||
           has(Disturbance::old_copy);
  }
  // Some topic syncs or has flush.messages=1. A broker creates __remote_log_metadata with it.
  bool has_flushed_topic() const { return syncs || flushes || tiered.has_value(); }
  // No power failure takes a committed record from a replica of any topic.
  bool syncs_all() const { return syncs && !toggles_sync; }
  // Lines of server.properties.
  std::string quorum_properties() const;
  std::string broker_properties() const;
  std::vector<std::string> directories() const;
  std::string text() const;
};

// Leaving out a kind of disturbance changes nothing else in the plan.
Plan make_plan(uint64_t seed, Disturbances without, std::optional<size_t> reactors = std::nullopt,
               bool may_sync = true);

}  // namespace castellan::sim::cluster
