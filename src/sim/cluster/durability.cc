// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/cluster/durability.h"

#include "log/directory/directory.h"
#include "log/directory/partition_folder.h"
#include "log/journal/journal.h"
#include "sim/cluster/replica_files.h"
#include "sim/disk.h"

namespace castellan::sim::cluster {

namespace {

// What a log had on disk when the power failed.
struct DurableLog {
  TopicIdPartition id;
  log::TopicPartition name;
  std::string directory;
  log::LogConfig config;
  bool is_only_replica = false;
  int64_t recovery_point = 0;
  std::vector<BatchPosition> batches;  // before its durable end
};

class IdleWorkers final : public io::Workers {
 public:
  void run(std::function<void()> /*task*/) override {}
};

std::vector<DurableLog> find_durable_logs(Environment& environment, Cluster& cluster, BrokerMachine& broker) {
  std::vector<DurableLog> logs;
  for (const TopicPartition& name : cluster.partitions()) {
    const log::Log* log = cluster.log_of(broker.id(), name);
    if (log == nullptr || log->failed() || log->config().cleanup_compact) continue;
    const store::Partition& replica = *broker.replica(cluster.image()->topics.by_name(name.topic)->id, name.index);
    auto batches = find_batches(broker.disk().memory(), environment.flipped_headers, log->folder().directory());
    const int64_t start = std::max(log->log_start_offset(), log->segments().start_offset());
    const int64_t end = std::max(log->recovery_point(), replica.durable_end());
    std::erase_if(batches, [&](const BatchPosition& batch) {
      return !batch.intact || batch.base_offset < start || batch.base_offset >= end;
    });
    logs.push_back({replica.id(), replica.topic_partition(), replica.directory(), log->config(),
                    replica.metadata().replicas().size() < 2, log->recovery_point(), std::move(batches)});
  }
  return logs;
}

// Opens the log in a copy of its directory.
Result<void> replay(io::FileSystem& files, const io::Clock& clock, const DurableLog& durable) {
  TRY(const auto directory, log::LogDirectory::open(files, durable.directory));
  TRY(log::StoredJournal stored, log::read_journal(files, durable.directory));
  if (!stored.damage.empty()) return fail(ErrorCode::CORRUPT_MESSAGE, "{}", stored.damage);
  IdleWorkers workers;
  const log::Journal journal({files, clock, workers, workers, {}}, durable.directory, {}, std::move(stored), 0);
  log::OpenOptions options = directory->open_options(durable.name, clock.wall());
  options.only_replica = durable.is_only_replica;
  options.journal = [&](const log::VisitEntry& visit) { return journal.read_entries(durable.id, visit); };
  TRY_VOID(log::Log::open(files, directory->folder_path(durable.name), durable.config, options));
  return {};
}

void check_batches(Environment& environment, io::FileSystem& files, int broker, const DurableLog& durable, int64_t end,
                   std::string_view name_of_end) {
  std::set<std::pair<int64_t, int32_t>> left;
  const std::string folder = io::join(durable.directory, log::folder_name(durable.name));
  for (const BatchPosition& batch : find_batches(files, environment.flipped_headers, folder)) {
    if (batch.intact) left.emplace(batch.base_offset, batch.epoch);
  }
  for (const BatchPosition& batch : durable.batches) {
    if (batch.base_offset >= end || left.contains({batch.base_offset, batch.epoch})) continue;
    environment.report.violate("durability", "broker {} has lost offset {} of {}, which was before the {}", broker,
                               batch.base_offset, batch.path, name_of_end);
  }
}

}  // namespace

void cut_power_and_check(Environment& environment, Cluster& cluster, BrokerMachine& broker) {
  // A repair swaps a segment, as compaction does, and only the next start completes a swap.
  if (environment.plan.damages_records()) return broker.lose_power();
  const std::vector<DurableLog> logs = find_durable_logs(environment, cluster, broker);
  broker.lose_power();
  io::MemoryFileSystem& files = broker.disk().memory();
  io::MemoryFileSystem copy;
  for (const DurableLog& durable : logs) {
    check_batches(environment, files, broker.id(), durable, durable.recovery_point, "recovery point");
    if (durable.batches.empty() || durable.batches.back().base_offset < durable.recovery_point) continue;
    if (!copy.exists(durable.directory)) CHECK(copy_directory(files, copy, durable.directory).has_value());
    if (const auto replayed = replay(copy, broker.node().clock(), durable); !replayed)
      environment.report.violate("durability", "broker {}: {}", broker.id(), replayed.error().message);
    check_batches(environment, copy, broker.id(), durable, INT64_MAX, "durable end");
  }
}

}  // namespace castellan::sim::cluster
