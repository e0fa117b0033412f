// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What tiered storage must have deleted some time after the storm, and what the store has lost.

#include "log/segment.h"
#include "remote/catalog/catalog.h"
#include "remote/objects/format/keys.h"
#include "remote/objects/format/manifest.h"
#include "replica/manager/directories/removed_topics.h"
#include "sim/tiered/tier_checker.h"
#include "sim/tiered/tiered_plan.h"

namespace castellan::sim::cluster {

namespace {

log::Log& leader_log(Cluster& cluster, const TopicPartition& name) {
  return *cluster.log_of(cluster.metadata(name).leader().value, name);
}

// It reads the leader's files, so it does not depend on what a broker has made of them.
catalog::Catalog read_catalog(BrokerMachine& leader, const log::Log& log) {
  catalog::Catalog catalog;
  for (const auto& [base, segment] : log.segments()) {
    const Bytes bytes = leader.disk().memory().read_file(segment->path()).value();
    record::BatchScanner scanner(bytes);
    while (const auto batch = scanner.next().value()) {
      record::RecordReader reader(*batch);
      for (record::Record record; reader.next(record).value();)
        CHECK(catalog.apply(record.value.value(), catalog::decode_headers(record)).has_value());
    }
  }
  return catalog;
}

bool has_only_later_snapshot(BrokerMachine& broker, const TopicIdPartition& deleted) {
  io::FileSystem& files = broker.node().disk().memory();
  const std::string folder = io::join(Node::directory, "__cluster_metadata-0");
  return !files.exists(io::join(folder, "00000000000000000000.log")) &&
         store::find_removed_topics(files, folder, Offset{INT64_MAX}, {deleted.topic}).empty();
}

// No broker has begun the deletion, and none can know of it. Each has restarted or has never had the topic in an image,
// and the leader of its metadata partition, which searches its metadata log, has only a later snapshot.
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

bool lacks_object(const Bucket& bucket, const catalog::RemoteSegment& segment) {
  const std::string stem = objects::key_stem(segment, Bucket::key_prefix);
  const auto has = [&](std::string_view suffix) {
    return bucket.contents.objects.contains(stem + std::string(suffix));
  };
  return !has(objects::log_suffix) || !has(objects::indexes_suffix) || !has(objects::manifest_suffix);
}

// The latest segment that the catalog has finished, or that only a manifest shows.
std::optional<catalog::RemoteSegment> latest_upload(Cluster& cluster, const Bucket& bucket,
                                                    const TopicIdPartition& id) {
  std::optional<catalog::RemoteSegment> latest;
  std::set<Uuid> known;
  const auto rank = [&](const auto& one) {
    return std::tuple(one.epochs.back().epoch, one.end_offset, !lacks_object(bucket, one));
  };
  const auto add = [&](const catalog::RemoteSegment& one) {
    if (!latest || rank(*latest) < rank(one)) latest = one;
  };
  for (const TopicPartition& name : cluster.partitions()) {
    const NodeId leader = cluster.metadata(name).leader();
    if (name.topic != catalog::metadata_topic || leader == no_node || !cluster.log_of(leader.value, name)) continue;
    const catalog::Catalog catalog = read_catalog(cluster.broker(leader.value), leader_log(cluster, name));
    for (const catalog::SegmentPtr& segment : catalog.of(id).all()) {
      known.insert(segment->id);
      if (segment->state == catalog::SegmentState::copy_finished) add(*segment);
    }
  }
  for (const auto& [key, bytes] : bucket.contents.objects) {
    if (!key.ends_with(objects::manifest_suffix)) continue;
    const auto segment = objects::decode_manifest(bytes).value().segment;
    if (segment && segment->partition == id && !known.contains(segment->id)) add(*segment);
  }
  return latest;
}

// A manifest can reach the store after its segment's deletion. If the partition has no other one and the catalog is
// lost, a leader cannot tell that from a half-copied bucket, and waits.
bool remove_lone_late_manifests(Bucket& bucket, const std::string& folder) {
  std::vector<std::string> late;
  for (const auto& [key, bytes] : bucket.contents.objects) {
    if (!key.starts_with(folder) || !key.ends_with(".rsm-manifest")) continue;
    if (!bucket.written_late.contains(key) || !bucket.removed.contains(key)) return false;
    if (bucket.contents.objects.contains(key.substr(0, key.rfind('.')) + ".log")) return false;
    late.push_back(key);
  }
  for (const std::string& key : late) bucket.contents.objects.erase(key);
  return !late.empty();
}

}  // namespace

std::vector<catalog::SegmentPtr> segments_in_catalog(Cluster& cluster) {
  std::vector<catalog::SegmentPtr> all;
  for (const TopicPartition& name : cluster.partitions()) {
    if (name.topic != catalog::metadata_topic) continue;
    BrokerMachine& leader = cluster.broker(cluster.metadata(name).leader().value);
    const catalog::Catalog catalog = read_catalog(leader, leader_log(cluster, name));
    for (const auto& [partition, segments] : catalog.partitions())
      std::ranges::copy(segments.all(), std::back_inserter(all));
  }
  return all;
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

bool TierChecker::give_up_lost_segments() {
  std::set<std::string> topics;
  bool has_removed = false;
  for (const auto& [name, remote] : remote_) {
    const TopicIdPartition id{cluster_.image()->topics.by_name(name.topic)->id, name.index};
    const std::string folder = fmt::format("{}{}/", Bucket::key_prefix, objects::partition_folder(name.topic, id));
    if (remove_lone_late_manifests(environment_.bucket, folder)) {
      if (environment_.trace) environment_.trace("operator: removes the manifests of deleted segments in {}", folder);
      has_removed = true;
    }
    const auto latest = latest_upload(cluster_, environment_.bucket, id);
    if (latest && lacks_object(environment_.bucket, *latest)) topics.insert(name.topic);
  }
  for (const std::string& topic : topics) {
    if (environment_.trace) environment_.trace("operator: gives up the lost segments of {}", topic);
    environment_.run_until([this] { return workloads_.admin.idle(); }, std::chrono::seconds(30));
    workloads_.admin.configure(topic, {{"unclean.leader.election.enable", "true"}}, [] {});
  }
  return has_removed || !topics.empty();
}

std::string TierChecker::orphan() {
  std::set<std::string> stems;
  for (const TopicPartition& name : cluster_.partitions()) {
    if (name.topic != catalog::metadata_topic) continue;
    BrokerMachine& leader = cluster_.broker(cluster_.metadata(name).leader().value);
    const catalog::Catalog catalog = read_catalog(leader, leader_log(cluster_, name));
    for (const auto& [partition, segments] : catalog.partitions()) {
      for (const catalog::SegmentPtr& segment : segments.all()) {
        std::string stem = objects::key_stem(*segment, Bucket::key_prefix);
        if (segments.is_topic_deleted()) return fmt::format("{} is kept after its topic's recorded deletion", stem);
        if (const std::string_view reason = reason_to_delete(cluster_, leader, *segment); !reason.empty())
          return fmt::format("the remote segment {} is kept, although {}", stem, reason);
        stems.insert(std::move(stem));
      }
    }
  }
  const Bucket& bucket = environment_.bucket;
  const auto is_orphan = [&](const std::string& key) {
    if (key.contains("/castellan/owners/") || key.contains("/castellan/topics/")) return false;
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
