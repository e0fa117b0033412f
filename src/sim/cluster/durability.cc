// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/cluster/durability.h"

#include "log/directory/directory.h"
#include "log/directory/partition_folder.h"
#include "log/journal/journal.h"
#include "replica/manager/replica_manager.h"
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
  void run(Task /*task*/) override {}
};

std::optional<DurableLog> find_durable_log(Environment& environment, Cluster& cluster, BrokerMachine& broker,
                                           const TopicPartition& name) {
  const log::Log* log = cluster.log_of(broker.id(), name);
  if (log == nullptr || log->failed() || log->config().cleanup_compact) return std::nullopt;
  const store::Partition& replica = *broker.replica(cluster.image()->topics.by_name(name.topic)->id, name.index);
  auto batches = find_batches(broker.disk().memory(), environment.flipped_headers, log->folder().directory());
  const int64_t start = std::max(log->log_start_offset(), log->segments().start_offset());
  const int64_t end = std::max(log->recovery_point(), replica.durable_end());
  std::erase_if(batches, [&](const BatchPosition& batch) {
    return !batch.intact || batch.base_offset < start || batch.base_offset >= end;
  });
  return DurableLog{replica.id(),
                    replica.topic_partition(),
                    replica.directory(),
                    log->config(),
                    replica.metadata().replicas().size() < 2,
                    log->recovery_point(),
                    std::move(batches)};
}

// The directory of a log as a start finds it, in a copy of the files.
class CopiedDirectory {
 public:
  CopiedDirectory(io::FileSystem& files, const io::Clock& clock, const DurableLog& durable)
      : files_(files), clock_(clock), durable_(durable) {}

  Result<void> read() {
    TRY(directory_, log::LogDirectory::open(files_, durable_.directory));
    TRY(log::StoredJournal stored, log::read_journal(files_, durable_.directory));
    if (!stored.damage.empty()) return fail(ErrorCode::CORRUPT_MESSAGE, "{}", stored.damage);
    journal_.emplace(log::Journal::Surroundings{files_, clock_, workers_, workers_, {}}, durable_.directory,
                     log::JournalLimits{}, std::move(stored), 0);
    return {};
  }

  const log::Journal& journal() const { return *journal_; }

  Result<std::unique_ptr<log::Log>> open_log(bool replays) {
    log::OpenOptions options = directory_->open_options(durable_.name, clock_.wall());
    options.only_replica = durable_.is_only_replica;
    if (replays)
      options.journal = [this](const log::VisitEntry& visit) { return journal_->read_entries(durable_.id, visit); };
    return log::Log::open(files_, directory_->folder_path(durable_.name), durable_.config, options);
  }

 private:
  io::FileSystem& files_;
  const io::Clock& clock_;
  const DurableLog& durable_;
  IdleWorkers workers_;
  std::unique_ptr<log::LogDirectory> directory_;
  std::optional<log::Journal> journal_;
};

Result<void> replay(io::FileSystem& files, const io::Clock& clock, const DurableLog& durable) {
  CopiedDirectory directory(files, clock, durable);
  TRY_VOID(directory.read());
  TRY_VOID(directory.open_log(true));
  return {};
}

// Lets another program continue the log in a later epoch, up to the start of a batch that only the journal has.
Result<void> check_replay_after_other_program(io::FileSystem& files, BrokerMachine& broker, const DurableLog& durable) {
  CopiedDirectory directory(files, broker.node().clock(), durable);
  TRY_VOID(directory.read());
  TRY(auto log, directory.open_log(false));
  const auto next = std::ranges::find(durable.batches, log->log_end_offset(), &BatchPosition::base_offset);
  if (next == durable.batches.end()) return {};
  TRY(const Bytes segment, broker.disk().memory().read_file(next->path, UINT64_MAX));
  Bytes batch = to_bytes(BytesView(segment).subspan(next->position, next->size));
  record::set_leader_epoch(batch, next->epoch + 1000);
  TRY_VOID(log->append_as_follower(batch, broker.node().clock().wall()));
  TRY_VOID(log->flush());
  const int64_t end = log->log_end_offset();
  log.reset();
  TRY(log, directory.open_log(true));
  if (log->log_end_offset() == end) return {};
  return fail(ErrorCode::CORRUPT_MESSAGE, "a replay has continued another program's {} at offset {}", next->path, end);
}

// Looks for truncated records in the journal's files, once the live journal has written its whole queue.
Result<void> check_cuts(const CopiedDirectory& directory, BrokerMachine& broker, const DurableLog& durable,
                        const log::Log& log) {
  const log::Journal* live = broker.process().broker().partitions().logs().journals().of(durable.directory);
  if (live == nullptr || live->usage().end != directory.journal().usage().end) return {};
  return directory.journal().read_entries(durable.id, [&](const log::JournalEntry& entry) -> Result<void> {
    if (entry.batches.empty()) return {};  // A cut has taken all of it.
    const int32_t epoch = record::BatchView(entry.batches).leader_epoch();
    const bool is_in_log = entry.first_offset < log.log_end_offset() &&
                           log.leader_epochs().epoch_for_offset(entry.first_offset).value_or(epoch) == epoch;
    if (is_in_log || entry.first_offset < log.log_start_offset()) return {};
    return fail(ErrorCode::CORRUPT_MESSAGE, "the journal keeps the truncated offset {} of {}", entry.first_offset,
                log.folder().directory());
  });
}

// A journal without room omits a cut.
bool has_room_for_cuts(const Plan& plan) {
  using enum Disturbance;
  return plan.journal_bytes >= 1 << 20 &&
         std::ranges::none_of(std::array{full_disk, descriptor_limit, slow_sync, failed_sync, disk_error, disk_hang},
                              [&plan](Disturbance kind) { return plan.has(kind); });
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
  std::vector<DurableLog> logs;
  for (const TopicPartition& name : cluster.partitions()) {
    if (auto durable = find_durable_log(environment, cluster, broker, name)) logs.push_back(std::move(*durable));
  }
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

void check_as_if_power_failed(Environment& environment, Cluster& cluster, BrokerMachine& broker,
                              const TopicPartition& name) {
  const auto durable = find_durable_log(environment, cluster, broker, name);
  if (!durable) return;
  const auto copy = [&] { return broker.disk().memory().copy_synced(io::base_name(durable->directory)); };
  const log::Log& log = *cluster.log_of(broker.id(), name);
  const auto files = copy();
  // A new folder, or the rename at the end of a move, is not on disk yet.
  if (!files->exists(log.folder().directory())) return;
  const auto check = [&]() -> Result<void> {
    CopiedDirectory directory(*files, broker.node().clock(), *durable);
    TRY_VOID(directory.read());
    if (has_room_for_cuts(environment.plan)) TRY_VOID(check_cuts(directory, broker, *durable, log));
    TRY_VOID(directory.open_log(true));
    check_batches(environment, *files, broker.id(), *durable, INT64_MAX, "durable end");
    return durable->is_only_replica ? Result<void>{} : check_replay_after_other_program(*copy(), broker, *durable);
  };
  if (const auto checked = check(); !checked)
    environment.report.violate("durability", "broker {}: {}", broker.id(), checked.error().message);
}

void check_copy_of_move(Environment& environment, Cluster& cluster, BrokerMachine& broker, const std::string& folder) {
  for (const TopicPartition& name : cluster.partitions()) {
    if (name.text() != io::base_name(folder)) continue;
    auto durable = find_durable_log(environment, cluster, broker, name);
    if (!durable || durable->directory != io::parent(folder)) return;
    if (!broker.replica(durable->id.topic, durable->id.index)->is_synced()) return;
    for (const std::string& directory : broker.directories()) {
      const std::string copy = io::join(directory, name.text());
      const auto files = copy != folder ? broker.disk().memory().copy_synced(io::base_name(directory)) : nullptr;
      if (!files || !files->exists(copy)) continue;
      durable->directory = directory;
      check_batches(environment, *files, broker.id(), *durable, INT64_MAX, "end of a move");
    }
  }
}

}  // namespace castellan::sim::cluster
