// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/membership/load_reporter.h"

#include "broker/broker.h"
#include "log/segment.h"
#include "protocol/wire/remote_reports.h"
#include "replica/manager/directories/disk_usage.h"
#include "replica/manager/remote_tier.h"
#include "replica/manager/replica_manager.h"

namespace castellan::broker {

namespace {

int64_t free_bytes_for_replicas(store::LogDirectories& directories) {
  uint64_t free = 0;
  for (const auto& directory : directories.all()) {
    if (!directory->online() || directories.is_cordoned(*directory)) continue;
    const std::optional<uint64_t> room = directories.room(*directory);
    if (!room) return -1;
    free += std::min<uint64_t>(*room, INT64_MAX - free);
  }
  return static_cast<int64_t>(free);
}

}  // namespace

void LoadReporter::add_report(std::vector<wire::RawTaggedField>& fields) {
  is_first_in_flight_ = has_unsent();
  if (!is_first_in_flight_) return;
  fields.push_back(wire::encode_load_report(unsent_.front()));
  fields.push_back(wire::encode_directory_loads(directories_));
  wire::add_waiting_copies(fields, last_->waiting_copies);
}

void LoadReporter::on_response(const std::optional<wire::LoadRequest>& request) {
  if (std::exchange(is_first_in_flight_, false)) unsent_.pop_front();
  if (!request) {
    running_ = last_ = nullptr;
    unsent_.clear();
    return;
  }
  const bool is_listing_next = running_ ? running_->is_listing : has_unsent() && unsent_.front().begins_listing;
  if (request->wants_listing && !is_listing_next) {
    unsent_.clear();
    return begin_pass(true, request->disk_limit_percent);
  }
  if (running_ || has_unsent()) return;
  if (!last_ || broker_.now().monotonic >= last_->begun + std::chrono::milliseconds(request->interval_ms))
    begin_pass(false, request->disk_limit_percent);
}

void LoadReporter::begin_pass(bool is_listing, int disk_limit_percent) {
  running_ = std::make_shared<Pass>(broker_.now().monotonic, is_listing, disk_limit_percent);
  broker_.partitions().for_each_in_slices(
      [this, pass = running_](const Partition& partition) {
        if (pass == running_) visit(partition, *pass);
      },
      [this, pass = running_] {
        if (pass == running_) end_pass();
      });
}

void LoadReporter::visit(const Partition& partition, Pass& pass) const {
  // Without a leader, a replica that has lost its folder in a crash stays offline on purpose.
  const bool is_copy = partition.is_being_added(broker_.node_id()) && partition.metadata().leader() != no_node;
  if (is_copy && partition.offline()) pass.offline_copies.insert(partition.id());
  if (partition.offline()) return;
  const log::SegmentSet& segments = partition.log()->segments();
  const auto bytes = static_cast<int64_t>(segments.bytes());
  wire::DirectoryLoad& directory = pass.directories[partition.directory()];
  directory.replica_bytes += bytes;
  if (is_copy) directory.copies[partition.id()] = bytes;
  const store::RemoteTier* tier = broker_.partitions().remote_tier();
  if (is_copy && tier && !tier->restart_obstacle(partition).empty()) pass.waiting_copies.insert(partition.id());
  // A replica that catches up has neither the partition's size nor its write rate.
  if (!image::contains(partition.metadata().isr(), broker_.node_id())) return;
  Sample& sample = pass.samples.emplace_back(wire::ReplicaLoad{partition.id(), bytes}, segments.active_offset(),
                                             static_cast<int64_t>(segments.active().size()));
  const std::span<const Sample> earlier = last_ ? last_->samples : std::span<const Sample>();
  const auto before =
      std::ranges::lower_bound(earlier, partition.id(), {}, [](const Sample& one) { return one.load.partition; });
  const bool is_known = before != earlier.end() && before->load.partition == partition.id();
  if (is_known && pass.begun > last_->begun) {
    // The growth of the whole log would hide the writes behind the retention.
    int64_t appended = segments.contains(before->active_segment) ? -before->active_segment_bytes : 0;
    for (auto at = segments.lower_bound(before->active_segment); at != segments.end(); ++at)
      appended += static_cast<int64_t>(at->second->size());
    const std::chrono::duration<double> elapsed = pass.begun - last_->begun;
    sample.load.bytes_per_second =
        static_cast<int64_t>(static_cast<double>(std::max<int64_t>(appended, 0)) / elapsed.count());
  }
  if (pass.is_listing || !is_known || sample.load != before->load) pass.changed.push_back(sample.load);
}

wire::LoadReport LoadReporter::measure_disks() {
  store::LogDirectories& directories = broker_.partitions().directories();
  const int limit = running_->disk_limit_percent;
  wire::LoadReport report{.free_bytes = free_bytes_for_replicas(directories)};
  directories_.clear();
  for (const auto& directory : directories.all()) {
    if (!directory->online()) continue;
    const balance::Disk disk = store::measure_disk(broker_.context(), broker_.partitions().logs(), *directory);
    const wire::DirectoryLoad& visited = running_->directories[directory->path];
    directories_.push_back({disk.accepts_replicas, disk.total_bytes, disk.free_bytes, disk.reserved_bytes,
                            disk.deleted_bytes, visited.replica_bytes, visited.copies});
    report.used_bytes += visited.replica_bytes;
    if (disk.room_after_deletions((limit + 100) / 2) > 0) continue;
    for (const auto& [id, bytes] : visited.copies) running_->changed.push_back({.partition = id, .has_failed = true});
  }
  return report;
}

void LoadReporter::end_pass() {
  wire::LoadReport report = measure_disks();
  // A replica is offline for a moment while its log is opened again.
  for (const TopicIdPartition& id : running_->offline_copies) {
    if (last_ && last_->offline_copies.contains(id)) running_->changed.push_back({.partition = id, .has_failed = true});
  }
  last_ = std::exchange(running_, nullptr);
  const std::vector<wire::ReplicaLoad> changed = std::exchange(last_->changed, {});
  std::span<const wire::ReplicaLoad> rest = changed;
  do {
    const auto part = rest.first(std::min(rest.size(), replicas_per_report));
    rest = rest.subspan(part.size());
    report.begins_listing = last_->is_listing && unsent_.empty();
    report.ends_listing = last_->is_listing && rest.empty();
    report.replicas.assign(part.begin(), part.end());
    unsent_.push_back(report);
  } while (!rest.empty());
}

}  // namespace castellan::broker
