// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The disturbances of the brokers' disks.

#include "log/directory/checkpoints.h"
#include "log/integrity/manifest.h"
#include "protocol/record/batch.h"
#include "replica/manager/topic_names.h"
#include "sim/cluster/replica_files.h"
#include "sim/cluster/storm.h"

namespace castellan::sim::cluster {

namespace {

// The two batches before it and the one after it are intact, in the same segment, and of the same epoch.
bool is_inside_epoch(std::span<const BatchPosition> batches, size_t index) {
  return index >= 2 && std::ranges::all_of(batches.subspan(index - 2, 4), [&](const BatchPosition& other) {
           return other.intact && other.path == batches[index].path && other.epoch == batches[index].epoch;
         });
}

// After a crash, a recovery truncates at a flipped bit behind this offset.
int64_t recorded_end(io::FileSystem& files, const std::string& log_directory, const TopicPartition& partition) {
  const std::string directory = io::join(log_directory, partition.text());
  log::LogFolder folder(files, directory, true);
  log::Manifest manifest(folder);
  if (const auto names = files.list(directory)) CHECK(manifest.load(*names).has_value());
  auto recovery_points = log::read_checkpoint(files, io::join(log_directory, log::recovery_point_name))
                             .value_or(log::OffsetsByPartition{});
  return std::max(manifest.content().synced_end, recovery_points[log::parse_folder_name(partition.text())->partition]);
}

bool may_end_uncleanly(const Plan& plan) {
  using enum Disturbance;
  return plan.ending == Ending::kill || plan.ending == Ending::power ||
         std::ranges::any_of(
             std::array{kill, kill_in_write, power, failed_sync, disk_error, full_disk, descriptor_limit},
             [&](Disturbance disturbance) { return plan.has(disturbance); });
}

}  // namespace

bool Storm::has_risk() {
  if (!risk_) return false;
  BrokerMachine& victim = cluster_.broker(risk_->broker);
  const bool registered = cluster_.image()->cluster.broker(NodeId{risk_->broker})->epoch != risk_->epoch;
  if (registered && !victim.may_fail && !victim.disk().is_failing() && cluster_.unhealthy_because().empty())
    risk_.reset();
  return risk_.has_value();
}

bool Storm::risk_unsynced_records(BrokerMachine& victim) {
  if (has_risk() || !cluster_.unhealthy_because().empty()) return false;
  for (const auto& other : cluster_.brokers) {
    const DataDisk& disk = other->disk();
    if (other.get() != &victim && (disk.is_full() || disk.is_failing() || disk.changes_until_kill)) return false;
  }
  risk_ = Risk{.broker = victim.id()};
  return true;
}

bool Storm::disturb_disk(Disturbance disturbance, BrokerMachine& victim, const TopicPartition& partition) {
  const auto directories = environment_.plan.directories();
  const log::Log* log = cluster_.log_of(victim.id(), partition);
  const std::string directory = log && random_.chance(0.7) ? io::parent(log->folder().directory())
                                                           : directories[random_.below(directories.size())];
  DataDisk& disk = victim.disk();
  DataDisk::Faults& faults = disk.faults(directory);
  switch (disturbance) {
    case Disturbance::full_disk:
      if (has_risk() || faults.free_pages) return false;
      fill_disk(victim, directory);
      return true;
    case Disturbance::descriptor_limit:
      if (has_risk()) return false;
      disk.descriptor_limit = random_.chance(0.4) ? 0 : static_cast<int>(random_.between(0, disk.open_files() + 2));
      later(up_to(3000), [&disk] { disk.descriptor_limit.reset(); });
      return true;
    case Disturbance::slow_sync:
      if (!victim.running()) return false;
      victim.process().sync_time_max = up_to(random_.chance(0.7) ? 30 : 500);
      later(up_to(4000), [&victim] {
        if (victim.running()) victim.process().sync_time_max = {};
      });
      return true;
    case Disturbance::failed_sync:
      if (!risk_unsynced_records(victim)) return false;
      faults.sync_failure = random_.chance(0.5) ? 1 : 0.1;
      later(up_to(4000), [&faults] { faults.sync_failure = 0; });
      return true;
    case Disturbance::disk_error:
      if (!risk_unsynced_records(victim)) return false;
      risk_->epoch = cluster_.image()->cluster.broker(NodeId{victim.id()})->epoch;
      faults.io_error = random_.chance(0.3) ? 1 : 0.02;
      victim.may_fail = true;
      later(up_to(2000), [this, &victim, &faults] {
        faults.io_error = 0;
        if (victim.running() && !victim.ending()) restart(victim, random_.chance(0.5));
      });
      return true;
    case Disturbance::disk_hang:
      faults.hangs_until = environment_.schedule.now() + up_to(random_.chance(0.5) ? 300 : 4000);
      return true;
    case Disturbance::cold_cache: disk.memory().drop_cache(); return true;
    default: return flip_bits(partition, disturbance == Disturbance::bit_rot);
  }
}

void Storm::fill_disk(BrokerMachine& victim, const std::string& directory) {
  DataDisk::Faults& faults = victim.disk().faults(directory);
  faults.free_pages = random_.chance(0.5) ? 0 : random_.below(8);
  faults.loses_freed_pages = random_.chance(0.5);
  const int pages = random_.chance(0.6) ? static_cast<int>(random_.between(1, 40)) : 0;
  // The broker's own records leave the reserve free. Another program does not.
  const Plan& plan = environment_.plan;
  if (plan.volume_bytes > 0 && random_.chance(0.6))
    *faults.free_pages += io::reserve_bytes({plan.volume_bytes, 0}) / plan.page_bytes;
  later(up_to(random_.chance(0.25) ? 9000 : 2000), [this, &faults, pages] { free_pages(faults, pages); });
}

// One page at a time, so that each write of a change is once the first that does not fit.
void Storm::free_pages(DataDisk::Faults& faults, int pages_left) {
  if (pages_left == 0) {
    if (environment_.trace) environment_.trace("storm: a full disk has space again");
    return faults.free_pages.reset();
  }
  ++*faults.free_pages;
  later(up_to(100), [this, &faults, pages_left] { free_pages(faults, pages_left - 1); });
}

// On one replica or on several.
bool Storm::flip_bits(const TopicPartition& partition, bool while_running) {
  if (reassigned_.contains(partition)) return false;
  const auto replicas = cluster_.metadata(partition).state().replicas;
  int64_t committed_end = INT64_MAX;
  bool compacted = false;
  for (const NodeId id : replicas) {
    const log::Log* log = cluster_.log_of(id.value, partition);
    if (!log || cluster_.broker(id.value).ending()) return false;
    committed_end = std::min(committed_end, log->high_watermark());
    compacted = log->config().cleanup_compact;
  }
  // A repair waits for a leader that has compacted less. One whose segments are large may never compact again.
  const Plan& plan = environment_.plan;
  const bool has_large_segments =
      plan.has(Disturbance::config_change) || (partition.topic == table_topic && plan.segment_bytes >= 8192);
  if (compacted && !plan.keeps_tombstones && has_large_segments) return false;
  damaged_[partition];
  const size_t first = random_.below(replicas.size());
  for (size_t position = 0; position < replicas.size(); ++position) {
    if (position != first && random_.chance(0.5)) continue;
    BrokerMachine& victim = cluster_.broker(replicas[position].value);
    // Between gaps nobody knows which offsets a damaged batch had, so two replicas may seem to lack the same ones.
    if (compacted && damaged_replica_.try_emplace(partition, victim.id()).first->second != victim.id()) continue;
    if (while_running) {
      flip_bit(victim, partition, committed_end);
      continue;
    }
    victim.while_down = [this, &victim, partition, committed_end] { flip_bit(victim, partition, committed_end); };
    restart(victim, !may_end_uncleanly(plan) || random_.chance(0.6));
  }
  return true;
}

// In a batch that all replicas have and that no other replica has damaged. A committed batch follows it: damage at the
// end of a log cannot be distinguished from a torn write. A wrong base offset between the gaps of a compacted log
// cannot be distinguished from a right one, and after a crash neither can a wrong leader epoch next to the start of an
// epoch.
void Storm::flip_bit(BrokerMachine& victim, const TopicPartition& partition, int64_t committed_end) {
  io::MemoryFileSystem& files = victim.disk().memory();
  std::set<int64_t>& damaged = damaged_[partition];
  // The cache of open files takes a flipped bit in unsynced bytes for a failed sync, so the first victim may lose all
  // its unsynced records. The other replicas must keep those intact.
  const int first_victim = damaged_replica_.try_emplace(partition, victim.id()).first->second;
  const bool needs_sync = environment_.plan.open_files > 0 && first_victim != victim.id();
  if (needs_sync && !may_end_uncleanly(environment_.plan)) {
    int64_t kept_end = 0;
    for (const std::string& directory : environment_.plan.directories())
      kept_end = std::max(kept_end, recorded_end(cluster_.broker(first_victim).disk().memory(), directory, partition));
    committed_end = std::min(committed_end, kept_end);
  }
  for (const std::string& directory : environment_.plan.directories()) {
    auto batches = find_batches(files, environment_.flipped_headers, io::join(directory, partition.text()));
    const int64_t end = needs_sync || may_end_uncleanly(environment_.plan)
                            ? std::min(committed_end, recorded_end(files, directory, partition))
                            : committed_end;
    std::erase_if(batches, [&](const BatchPosition& batch) {
      return batch.base_offset < 0 || batch.base_offset >= end || damaged.contains(batch.base_offset);
    });
    if (batches.size() < 2) continue;
    const size_t index = random_.below(batches.size() - 1);
    const BatchPosition& batch = batches[index];
    uint64_t in_batch = record::header::magic + random_.below(batch.size - record::header::magic);
    const bool is_in_prefix = partition.topic == events_topic && in_batch % 4 == 0;
    if (is_in_prefix) in_batch = in_batch / 4 % record::batch_prefix_size;
    const bool is_in_epoch =
        partition.topic == events_topic && !is_in_prefix && in_batch % 2 == 1 && is_inside_epoch(batches, index);
    if (is_in_epoch) in_batch = record::header::magic - 1 - (in_batch % 8 == 1 ? 3 : 0);  // mostly the lowest byte
    const uint64_t position = batch.position + in_batch;
    const auto file = files.open(batch.path, io::OpenMode::read_write).value();
    Bytes bytes(batch.size);
    CHECK(file->read_at(batch.position, bytes).has_value());
    bytes[in_batch] ^= static_cast<uint8_t>(1U << random_.below(8));
    CHECK(file->write_at(position, BytesView(bytes).subspan(in_batch, 1)) && file->sync());
    if (is_in_prefix) environment_.flipped_headers.add(bytes, {batch.base_offset, batch.size});
    if (is_in_epoch) {
      environment_.flipped_headers.add_epoch(bytes, batch.epoch);
      for (const size_t witness : {index - 2, index - 1, index + 1}) damaged.insert(batches[witness].base_offset);
    }
    damaged.insert(batch.base_offset);
    if (environment_.trace)
      environment_.trace("storm: broker {} has a flipped bit in offset {}, byte {} of {}", victim.id(),
                         batch.base_offset, position, batch.path);
    return;
  }
}

}  // namespace castellan::sim::cluster
