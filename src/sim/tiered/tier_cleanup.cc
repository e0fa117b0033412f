// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What tiered storage must have deleted some time after the storm.

#include "broker/tier/services.h"
#include "remote/catalog/catalog.h"
#include "remote/objects/format/keys.h"
#include "replica/manager/directories/deleted_replicas.h"
#include "sim/tiered/tier_checker.h"
#include "sim/tiered/tiered_plan.h"

namespace castellan::sim::cluster {

namespace {

log::Log& leader_log(Cluster& cluster, const TopicPartition& name) {
  return *cluster.log_of(cluster.metadata(name).leader().value, name);
}

// It reads the leader's files, so it does not depend on what a broker has made of them.
catalog::Catalog read_catalog(BrokerMachine& leader, log::Log& log, const FlippedHeaders& flipped) {
  catalog::Catalog catalog;
  for (const auto& [offset, record] : read_replica(leader.disk().memory(), flipped, log).records)
    CHECK(catalog.apply(as_bytes(record.value.value())).has_value());
  return catalog;
}

bool has_only_later_snapshot(BrokerMachine& broker, const TopicIdPartition& deleted) {
  io::FileSystem& files = broker.node().disk().memory();
  const std::string folder = io::join(Node::directory, "__cluster_metadata-0");
  return !files.exists(io::join(folder, "00000000000000000000.log")) &&
         store::find_deleted_replicas(files, folder, Offset{INT64_MAX}, no_node, {deleted}).empty();
}

// This is a documented limit. Each broker has restarted or has never had the topic in an image, and the leader of its
// metadata partition has only a later snapshot. Only that leader searches its metadata log for the deletion.
bool may_keep_objects(Cluster& cluster, BrokerMachine& metadata_leader, const TopicIdPartition& deleted) {
  const auto lacks_evidence = [&](const auto& broker) {
    return broker->life() > 1 || (broker->running() && !broker->process().has_seen(deleted.topic));
  };
  return std::ranges::all_of(cluster.brokers, lacks_evidence) && has_only_later_snapshot(metadata_leader, deleted);
}

// Why the segment should be gone. It is empty if the segment may stay.
std::string_view reason_to_delete(Cluster& cluster, BrokerMachine& metadata_leader,
                                  const catalog::RemoteSegment& segment) {
  if (!cluster.image()->topics.topic(segment.partition.topic))
    return may_keep_objects(cluster, metadata_leader, segment.partition) ? "" : "its topic is deleted";
  if (segment.state == catalog::SegmentState::delete_started) return "its deletion has begun";
  const TopicPartition partition{segment.topic, segment.partition.index};
  const log::Log& log = leader_log(cluster, partition);
  if (segment.end_offset <= log.log_start_offset()) return "it ends before the log start";
  const bool is_replaced =
      segment.state == catalog::SegmentState::copy_started && segment.end_offset <= log.segments().start_offset();
  return is_replaced ? "it is unfinished, and other segments have its offsets" : "";
}

// An offset of the follower's disk is below the leader's local start, and each of its valid segments lacks an object.
// A complete segment of another history must have it, or else the leader has deleted it without a copy.
bool keeps_lost_copy(const log::Log& follower, const log::Log& leader, const catalog::PartitionCatalog& segments,
                     const Bucket& bucket) {
  const catalog::History history = tier::history_of(leader);
  const auto is_complete = [&](const catalog::SegmentPtr& segment) {
    const auto exists = [&](std::string_view suffix) {
      return bucket.contents.objects.contains(objects::key_stem(*segment, Bucket::key_prefix).append(suffix));
    };
    return exists(objects::log_suffix) && exists(objects::indexes_suffix) && exists(objects::manifest_suffix);
  };
  for (int64_t offset = follower.segments().start_offset(); offset < leader.segments().start_offset(); ++offset) {
    auto copies = segments.finished_holding(offset);
    if (std::ranges::none_of(copies, is_complete)) return false;
    std::erase_if(copies, [&](const auto& segment) { return !catalog::is_valid(*segment, history); });
    if (!copies.empty() && std::ranges::none_of(copies, is_complete)) return true;
  }
  return false;
}

}  // namespace

bool TierChecker::elect_follower_for_lost_copy() {
  const TopicPartition name{std::string(unclean_topic), 0};
  if (!remote_.contains(name) || !cluster_.unhealthy_because().empty()) return false;
  std::vector<int32_t> replicas;
  for (const NodeId id : cluster_.metadata(name).state().replicas) replicas.push_back(id.value);
  std::ranges::stable_sort(replicas, {},
                           [&](int32_t id) { return cluster_.log_of(id, name)->segments().start_offset(); });
  const auto shows_lost_copy = [&](const TopicPartition& source) {
    if (source.topic != catalog::metadata_topic) return false;
    BrokerMachine& leader = cluster_.broker(cluster_.metadata(source).leader().value);
    const catalog::Catalog catalog = read_catalog(leader, leader_log(cluster_, source), environment_.flipped_headers);
    return keeps_lost_copy(*cluster_.log_of(replicas.front(), name), leader_log(cluster_, name),
                           catalog.of({TopicId{workloads_.clients.id_of(name.topic)}, name.index}),
                           environment_.bucket);
  };
  if (std::ranges::none_of(cluster_.partitions(), shows_lost_copy)) return false;
  workloads_.admin.reassign(name.topic, name.index, replicas);
  if (!environment_.run_until([&] { return workloads_.admin.idle(); }, std::chrono::seconds(10))) return false;
  workloads_.admin.elect_preferred_leaders();
  return true;
}

std::string TierChecker::pending_cleanup() {
  if (!environment_.plan.tiered) return {};
  for (const auto& [name, remote] : remote_) {
    if (std::string text = pending_local_retention(name); !text.empty()) return text;
  }
  return orphan();
}

std::string TierChecker::pending_local_retention(const TopicPartition& name) {
  const TieredPlan& plan = *environment_.plan.tiered;
  const int64_t uploaded_end = leader_log(cluster_, name).segments().active_offset();
  for (const NodeId id : cluster_.metadata(name).state().replicas) {
    const log::SegmentSet& local = cluster_.log_of(id.value, name)->segments();
    const log::SegmentInfo oldest = local.list().front();
    const bool is_due = plan.local_retention_ms >= 0
                            ? local.bytes() > 0
                            : !oldest.active && oldest.end_offset <= uploaded_end &&
                                  std::cmp_greater_equal(local.bytes() - oldest.size, plan.local_retention_bytes);
    if (is_due) return fmt::format("broker {} keeps the local segment {} of {}", id, oldest.base_offset, name.text());
  }
  return {};
}

std::string TierChecker::orphan() {
  std::set<std::string> stems;
  for (const TopicPartition& name : cluster_.partitions()) {
    if (name.topic != catalog::metadata_topic) continue;
    BrokerMachine& leader = cluster_.broker(cluster_.metadata(name).leader().value);
    const catalog::Catalog catalog = read_catalog(leader, leader_log(cluster_, name), environment_.flipped_headers);
    for (const auto& [partition, segments] : catalog.partitions()) {
      for (const catalog::SegmentPtr& segment : segments.all()) {
        std::string stem = objects::key_stem(*segment, Bucket::key_prefix);
        if (const std::string_view reason = reason_to_delete(cluster_, leader, *segment); !reason.empty())
          return fmt::format("the remote segment {} is kept, although {}", stem, reason);
        stems.insert(std::move(stem));
      }
    }
  }
  const Bucket& bucket = environment_.bucket;
  const auto is_orphan = [&](const std::string& key) {
    return !stems.contains(key.substr(0, key.rfind('.'))) && !bucket.written_late.contains(key);
  };
  for (const auto& [key, bytes] : bucket.contents.objects) {
    if (is_orphan(key)) return fmt::format("the object {} belongs to no segment", key);
  }
  for (const auto& [number, upload] : bucket.contents.uploads) {
    if (is_orphan(upload.key)) return fmt::format("the unfinished upload of {} belongs to no segment", upload.key);
  }
  return {};
}

}  // namespace castellan::sim::cluster
