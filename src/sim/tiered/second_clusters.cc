// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/tiered/second_clusters.h"

#include "broker/tier/metadata_position.h"
#include "remote/objects/format/keys.h"
#include "remote/objects/survey/take_over.h"
#include "replica/manager/recovery/archive_wait.h"
#include "sim/cluster/recovery.h"
#include "sim/tiered/tiered_plan.h"

namespace castellan::sim::cluster {

namespace {

using StoredObjects = std::map<std::string, Bytes>;

// An empty or outdated leader waits while the store denies the reads of manifests or of the bucket's ownership
// (doc/internals/waits.md). The operator then allows them.
bool end_denial_for_empty_leader(Environment& environment, Cluster& cluster) {
  if (environment.bucket.faults.denied_reads == "/topics/") return false;
  const auto waits = [&](const TopicPartition& name) {
    const NodeId id = cluster.metadata(name).leader();
    if (id == no_node) return false;
    const auto* leader = cluster.broker(id.value).replica(cluster.image()->topics.by_name(name.topic)->id, name.index);
    return leader && store::awaits_archive(*leader);
  };
  return std::ranges::any_of(cluster.partitions(), waits) &&
         !std::exchange(environment.bucket.faults.denied_reads, {}).empty();
}

void start_and_await(Environment& environment, Cluster& cluster) {
  const auto obstacle = [&] {
    cluster.start_all();
    return cluster.unhealthy_because();
  };
  await(environment, "recovery", obstacle, [&] { return end_denial_for_empty_leader(environment, cluster); });
}

void stop_all_brokers(Environment& environment, Cluster& cluster) {
  for (const auto& broker : cluster.brokers) broker->stop([] {});
  await(environment, "recovery",
        [&] { return std::ranges::any_of(cluster.brokers, &BrokerMachine::running) ? "a broker does not stop" : ""; });
}

void copy_all_disks(Cluster& from, Cluster& to) {
  const auto copy = [](const io::FileSystem& source, io::FileSystem& target, const std::string& directory) {
    CHECK(target.remove_all(directory) && copy_directory(source, target, directory));
  };
  for (size_t i = 0; i < from.controllers.size(); ++i)
    copy(from.controllers[i]->node().disk().memory(), to.controllers[i]->node().disk().memory(), Node::directory);
  for (const auto& broker : from.brokers) {
    copy(broker->node().disk().memory(), to.broker(broker->id()).node().disk().memory(), Node::directory);
    for (const std::string& directory : broker->directories())
      copy(broker->disk().memory(), to.broker(broker->id()).disk().memory(), directory);
  }
}

void restart_all_brokers(Environment& environment, Cluster& cluster) {
  stop_all_brokers(environment, cluster);
  start_and_await(environment, cluster);
}

// The controllers may pass the owner's position meanwhile. The brokers' metadata logs then begin at a later snapshot.
void run_controllers_alone(Environment& environment, Cluster& cluster) {
  if (environment.trace) environment.trace("disaster: the controllers run before any broker");
  for (const auto& broker : cluster.brokers) CHECK(broker->node().disk().memory().remove_all(Node::folder));
  for (const auto& controller : cluster.controllers) controller->start();
  environment.run_for(std::chrono::seconds(30));
}

// An owner then deletes the topic's objects.
void disable_tiering(Environment& environment, Admin& admin) {
  const auto is_disabled = std::make_shared<bool>(false);
  await(environment, "recovery", [&] {
    if (!*is_disabled && admin.idle()) {
      admin.configure(std::string(unclean_topic), tiering_configs(*environment.plan.tiered, Tiering::disabled),
                      [is_disabled] { *is_disabled = true; });
    }
    return *is_disabled ? "" : "its tiering cannot be disabled";
  });
}

// Returns a sink that adds a second cluster's lines to the trace.
std::function<void(const std::string&)> trace_into(const Environment& environment) {
  if (!environment.trace) return nullptr;
  return [&environment](const std::string& line) { environment.trace("second cluster: {}", line); };
}

TopicId owner_id_of(Cluster& cluster) { return cluster.image()->topics.by_name(catalog::metadata_topic)->id; }

// The bucket as a tool sees it, without faults and delays.
struct ToolBucket {
  explicit ToolBucket(Environment& environment)
      : store(environment.bucket.contents, [](const std::function<void()>& work) { work(); }) {}

  io::MemoryObjectStore store;
  objects::Settings settings{.key_prefix = std::string(Bucket::key_prefix)};
  objects::Bucket bucket{store, settings};
};

// Checks that the comparison of a take-over reports each later upload. `backed_up` has the objects of the backup's
// time.
void check_comparison(Environment& environment, Environment& drill, Cluster& second, const StoredObjects& backed_up) {
  ToolBucket tool(drill);
  const objects::BucketIndex index = objects::index_bucket(tool.bucket).value();
  const std::vector<catalog::SegmentPtr> known = segments_in_catalog(second);
  const auto all = [](const std::string& /*topic*/, const TopicIdPartition& /*partition*/) { return true; };
  const auto missed = objects::find_missed_uploads(tool.bucket, index, known, all).value();
  environment.coverage.count(Feature::later_uploads, missed.size());
  std::set<std::string> known_stems;
  for (const catalog::SegmentPtr& segment : known) {
    const std::string& stem = *known_stems.insert(objects::key_stem(*segment, Bucket::key_prefix)).first;
    const std::string key = stem + std::string(objects::log_suffix);
    if (backed_up.contains(key) && !drill.bucket.contents.objects.contains(key))
      environment.coverage.count(Feature::owner_deletions);
  }
  const auto is_later_upload = [&](const io::ObjectInfo& object) {
    const std::string stem = object.key.substr(0, object.key.rfind('.'));
    const auto has = [&](std::string_view suffix) {
      return drill.bucket.contents.objects.contains(stem + std::string(suffix));
    };
    return !backed_up.contains(object.key) && !known_stems.contains(stem) && has(objects::log_suffix) &&
           has(objects::indexes_suffix) && has(objects::manifest_suffix);
  };
  for (const objects::BucketIndex::Folder& folder : index.folders) {
    const TopicPartition name{folder.topic, folder.partition.index};
    const bool is_reported = std::ranges::contains(missed, name, &objects::MissedUploads::partition);
    if (!is_reported && std::ranges::any_of(folder.objects, is_later_upload))
      return environment.report.violate("one owner", "a take-over would drop later uploads of {}", name.text());
  }
}

// Names a leader whose log start is in a segment that the original has deleted, although a later one exists.
std::string leader_in_deleted_segment(Environment& drill, Cluster& second) {
  if (std::string trouble = second.unhealthy_because(); !trouble.empty()) return trouble;
  const auto exists = [&](const catalog::SegmentPtr& segment) {
    const std::string key = objects::key_stem(*segment, Bucket::key_prefix).append(objects::log_suffix);
    return drill.bucket.contents.objects.contains(key);
  };
  const std::vector<catalog::SegmentPtr> known = segments_in_catalog(second);
  for (const TopicPartition& name : second.partitions()) {
    if (name.topic != events_topic) continue;
    const log::Log& log = *second.log_of(second.metadata(name).leader().value, name);
    int64_t first_stored = INT64_MAX;
    for (const catalog::SegmentPtr& one : known) {
      const bool is_own = one->topic == name.topic && one->partition.index == name.index;
      if (is_own && one->state == catalog::SegmentState::copy_finished && exists(one))
        first_stored = std::min(first_stored, one->start_offset);
    }
    if (first_stored != INT64_MAX && log.log_start_offset() < std::min(first_stored, log.segments().start_offset()))
      return fmt::format("{} starts at {}, and the bucket at {}", name.text(), log.log_start_offset(), first_stored);
  }
  return {};
}

// The steps of `castellan restore take-over --discard-uploads`.
Result<void> take_bucket_over(Environment& environment, Cluster& cluster) {
  ToolBucket tool(environment);
  const objects::Bucket& bucket = tool.bucket;
  BrokerMachine& broker = *cluster.brokers.front();
  const image::Image& image = broker.process().broker().image();
  std::set<TopicId> topics;
  for (const auto& [id, topic] : image.topics.by_id) topics.insert(id);
  objects::Owner owner{
      .lineage = environment.random.uuid(), .written_ms = environment.wall_ms(), .checks_take_over = true};
  TRY(owner.position,
      tier::metadata_position_at(broker.node().disk().memory(), io::join(Node::directory, "__cluster_metadata-0"),
                                 image.last_offset.value));
  TRY(const auto index, objects::index_bucket(bucket));
  TRY(const auto former, objects::find_former_owners(index, topics, owner_id_of(cluster)));
  TRY_VOID(objects::end_former_owners(bucket, index, former, owner_id_of(cluster)));
  return objects::begin_owner(bucket, owner_id_of(cluster), owner);
}

// Returns the first key of `before` that is gone or has other bytes, or an empty text.
std::string first_changed_key(const StoredObjects& before, const StoredObjects& after) {
  for (const auto& [key, bytes] : before) {
    if (!after.contains(key) || after.at(key) != bytes) return key;
  }
  return {};
}

bool passes(Environment& environment, const Environment& second) {
  if (const auto violation = second.report.violation())
    environment.report.violate(violation->checker, "in the second cluster: {}", violation->what);
  return environment.report.clean();
}

// The original was running during the take-over, so it may have written its owner object once more.
void check_replaced_original(Environment& environment, Cluster& cluster, Admin& admin, StoredObjects taken_over,
                             Prng& random) {
  using std::chrono::seconds;
  StoredObjects& objects = environment.bucket.contents.objects;
  const std::string key = objects::owner_key(Bucket::key_prefix, owner_id_of(cluster));
  if (random.chance(0.5)) taken_over[key] = objects.at(key);
  objects = std::move(taken_over);
  if (random.chance(0.7)) environment.bucket.faults.denied_reads = any_object_kind(random);
  environment.run_for(seconds(2));  // An owner relies on its last check for a second.
  const StoredObjects before = objects;
  if (random.chance(0.5)) restart_all_brokers(environment, cluster);
  disable_tiering(environment, admin);
  environment.run_for(seconds(2));
  environment.bucket.faults = {};
  environment.run_for(seconds(2));
  if (const std::string changed = first_changed_key(before, objects); !changed.empty())
    environment.report.violate("one owner", "the original has changed {} after the take-over", changed);
}

}  // namespace

// Each cluster gets a copy of the bucket, so that each change shows who has made it.
void check_copy_of_cluster(Environment& environment, Cluster& cluster, Workloads& workloads, Prng& random) {
  using std::chrono::seconds;
  if (environment.trace) environment.trace("disaster: a second cluster starts from a backup");
  Environment drill(random.below(UINT32_MAX), environment.plan, trace_into(environment));
  Cluster second(drill);
  stop_all_brokers(environment, cluster);
  copy_all_disks(cluster, second);
  const StoredObjects backed_up = environment.bucket.contents.objects;
  start_and_await(environment, cluster);
  if (random.chance(0.6)) {
    if (environment.trace) environment.trace("disaster: the original is written to after the backup");
    workloads.resume_writes();
    environment.run_for(seconds(2));
    workloads.finish();
  }
  environment.run_for(seconds(1));
  if (!environment.report.clean()) return;

  StoredObjects& objects = drill.bucket.contents.objects;
  objects = environment.bucket.contents.objects;
  drill.bucket.faults = {.error = random.chance(0.5) ? 0.15 : 0, .flipped_download = 0.1};
  if (random.chance(0.3)) drill.bucket.faults.denied_reads = any_object_kind(random);
  drill.schedule.run_one(environment.schedule.now());
  Workloads operators(drill, second, Prng(random.below(UINT32_MAX)));
  if (random.chance(0.4)) run_controllers_alone(drill, second);
  start_and_await(drill, second);
  disable_tiering(drill, operators.admin);
  drill.run_for(seconds(7));
  if (!passes(environment, drill)) return;
  if (objects != environment.bucket.contents.objects)
    return environment.report.violate("one owner", "a cluster that has started from a backup has changed the bucket");

  drill.bucket.faults = {};
  await(drill, "one owner", [&] { return leader_in_deleted_segment(drill, second); });
  if (!passes(environment, drill)) return;
  check_comparison(environment, drill, second, backed_up);
  if (!environment.report.clean()) return;
  const TopicId disabled = second.image()->topics.by_name(unclean_topic)->id;
  const bool has_segments = std::ranges::any_of(
      segments_in_catalog(second), [&](const catalog::SegmentPtr& one) { return one->partition.topic == disabled; });

  if (environment.trace) environment.trace("disaster: the second cluster takes the bucket over");
  if (const auto taken = take_bucket_over(drill, second); !taken)
    return environment.report.violate("one owner", "the take-over fails: {}", taken.error().message);
  environment.coverage.count(Feature::take_overs);
  check_replaced_original(environment, cluster, workloads.admin, objects, random);
  const std::string description = objects::description_key(Bucket::key_prefix, disabled);
  await(drill, "one owner",
        [&] { return has_segments && objects.contains(description) ? "it deletes nothing after its take-over" : ""; });
  passes(environment, drill);
}

void check_unrelated_cluster(Environment& environment, Cluster& cluster, Prng& random) {
  using std::chrono::seconds;
  if (environment.trace) environment.trace("disaster: an unrelated cluster uses the same prefix");
  Environment other(random.below(UINT32_MAX), environment.plan, trace_into(environment));
  Cluster second(other);
  Workloads workloads(other, second, Prng(random.below(UINT32_MAX)));
  StoredObjects& objects = other.bucket.contents.objects;
  objects = environment.bucket.contents.objects;
  start_and_await(other, second);
  workloads.admin.create_planned_topics();
  await(other, "start",
        [&] { return workloads.admin.has_planned_topics() ? second.unhealthy_because() : "no topics"; });
  if (!passes(environment, other)) return;
  workloads.start();
  await(other, "one owner", [&] {
    const bool has_claimed = second.image()->topics.by_name(catalog::metadata_topic) != nullptr &&
                             objects.contains(objects::owner_key(Bucket::key_prefix, owner_id_of(second)));
    return has_claimed ? "" : "it does not claim the prefix";
  });
  other.run_for(seconds(2));
  if (!passes(environment, other)) return;
  environment.coverage.count(Feature::shared_prefixes);
  if (const auto taken = take_bucket_over(other, second); !taken)
    return environment.report.violate("one owner", "the take-over fails: {}", taken.error().message);
  disable_tiering(other, workloads.admin);
  other.run_for(seconds(2));
  if (!passes(environment, other)) return;
  if (const std::string changed = first_changed_key(environment.bucket.contents.objects, objects); !changed.empty())
    return environment.report.violate("one owner", "an unrelated cluster has changed {}", changed);

  // Only an owner writes its object again at a start.
  StoredObjects foreign = objects;
  std::erase_if(foreign, [&](const auto& one) { return environment.bucket.contents.objects.contains(one.first); });
  environment.bucket.contents.objects = objects;
  const std::string own = objects::owner_key(Bucket::key_prefix, owner_id_of(cluster));
  restart_all_brokers(environment, cluster);
  await(environment, "one owner", [&] {
    return environment.bucket.contents.objects.at(own) == objects.at(own) ? "an unrelated take-over has stopped it"
                                                                          : "";
  });
  if (const std::string changed = first_changed_key(foreign, environment.bucket.contents.objects); !changed.empty())
    environment.report.violate("one owner", "it has changed {} of an unrelated cluster", changed);
}

}  // namespace castellan::sim::cluster
