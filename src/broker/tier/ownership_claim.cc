// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The store has no owner object, or an old one. That is right for a new cluster, a new catalog, a long stop, and a
// bucket of Apache Kafka or of an earlier release. It is also what a wrong bucket or prefix looks like.

#include "broker/tier/ownership.h"
#include "broker/tier/topic_descriptions.h"
#include "broker/tier/unknown_uploads.h"
#include "common/base/saturating.h"
#include "remote/objects/format/keys.h"
#include "replica/manager/recovery/archive_wait.h"

namespace castellan::tier {

namespace {

constexpr size_t max_store_samples = 16;

// A topic whose description may name an earlier owner. The catalog can be deleted only while no topic is tiered, and a
// second cluster does not remove the description of a topic whose tiering it disables.
std::optional<TopicId> topic_to_look_up(const image::Image& image) {
  std::optional<TopicId> disabled;
  for (const auto& [id, topic] : image.topics.by_id) {
    if (is_tiered_topic(image, id)) return id;
    if (disabled || topic.name == catalog::metadata_topic) continue;
    if (image.configs.of_topic(topic.name).contains("remote.storage.enable")) disabled = id;
  }
  return disabled;
}

}  // namespace

// A new catalog gives the cluster a new owner id, which must not end the standing of a second cluster.
void Ownership::compare_earlier_owner() {
  const std::optional<TopicId> topic = topic_to_look_up(context_.image());
  if (!topic) return claim_without_tiered_topic();
  const auto without_earlier_owner = [this, is_tiered = is_tiered_topic(context_.image(), *topic)](const Error& error) {
    if (!objects::may_be_absent(error)) return postpone(error);
    is_tiered ? sample_catalog() : claim_without_tiered_topic();
  };
  const auto on_owner = [=, this](const Result<objects::Owner>& owner) {
    if (!owner) return without_earlier_owner(owner.error());
    lineage_ = owner->lineage;
    compare(*owner, context_.now().monotonic, [this] { claim(); });
  };
  client_.read_description(*topic, [=, this](const Result<objects::TopicDescription>& description) {
    description ? client_.read_owner(description->owner, on_owner) : without_earlier_owner(description.error());
  });
}

Result<std::vector<SegmentPtr>> Ownership::newest_segments() const {
  std::multimap<int64_t, SegmentPtr> newest;  // by the time of their uploads
  bool is_loaded = true;
  for (const auto& [id, topic] : context_.image().topics.by_id) {
    if (!is_tiered_topic(context_.image(), id)) continue;
    for (const auto& [index, partition] : topic.partitions) {
      const catalog::PartitionCatalog& segments = services_.segments_of({id, index});
      if (!services_.metadata.has_read({id, index})) {
        is_loaded = false;
      } else if (const SegmentPtr& segment = segments.newest_finished()) {
        newest.emplace(segment->event_timestamp, segment);
        if (newest.size() > max_store_samples) newest.erase(newest.begin());
      }
    }
  }
  if (newest.empty() && !is_loaded) return fail(ErrorCode::OPERATION_NOT_ATTEMPTED, "the catalog is being loaded");
  std::vector<SegmentPtr> segments;
  for (const auto& [time, segment] : newest) segments.push_back(segment);
  return segments;
}

// While the catalog records each segment's prefix, the setting may change.
std::string Ownership::prefix_of(const catalog::RemoteSegment& segment) const {
  if (!segment.custom_metadata || !client_.settings()->records_prefix) return client_.prefix();
  const auto custom = objects::decode_custom_metadata(*segment.custom_metadata);
  return custom.value_or(objects::CustomMetadata()).prefix.value_or(client_.prefix());
}

void Ownership::sample_catalog() {
  const auto newest = newest_segments();
  if (!newest) return postpone(newest.error());
  if (newest->empty()) return sample_leaders();
  const Step sample = [=, this] { find_any(*newest, objects::manifest_suffix, [this] { claim_unless_continued(); }); };
  const std::string prefix = prefix_of(*newest->back());
  if (prefix == client_.prefix()) return sample();
  // The owner object is still at the earlier prefix.
  const auto on_owner = [=, this](const Result<objects::Owner>& owner) {
    if (!owner) return objects::may_be_absent(owner.error()) ? sample() : postpone(owner.error());
    lineage_ = owner->lineage;
    compare(*owner, context_.now().monotonic, [this] { claim(); });
  };
  client_.download<objects::Owner>(objects::owner_key(prefix, id_), {0, objects::max_cluster_object_bytes},
                                   objects::decode_owner, on_owner);
}

// An owner that uploads keeps its object fresh. So this one may remain from an earlier bucket or prefix of the cluster.
void Ownership::sample_later_segments(const objects::Owner& owner) {
  const int64_t fresh_until = saturating_add(owner.written_ms, 2 * refresh_interval.count());
  if (context_.now().wall.milliseconds <= fresh_until) return accept(owner);
  auto later = newest_segments();
  if (!later) return postpone(later.error());
  std::erase_if(*later, [&](const SegmentPtr& segment) { return segment->event_timestamp <= fresh_until; });
  if (later->empty()) return accept(owner);
  find_any(std::move(*later), objects::manifest_suffix, [this, owner] { accept(owner); });
}

// The catalog has no segment, but it may have lost its records. Only a leader's log shows whether there are none.
void Ownership::sample_leaders() {
  std::vector<std::string> offloaded, lost;  // the folders of such leaders
  int32_t highest_epoch = 0;
  int32_t highest_whole_epoch = -1;  // among this broker's leaders that have their whole logs
  for (const auto& [id, topic] : context_.image().topics.by_id) {
    if (!is_tiered_topic(context_.image(), id)) continue;
    for (const auto& [index, partition] : topic.partitions) {
      highest_epoch = std::max(highest_epoch, partition.leader_epoch().value);
      if (partition.leader() != context_.node_id || offloaded.size() == max_store_samples) continue;
      Partition* leader = services_.partitions.unstalled_from({id, index});
      if (!leader || leader->id() != TopicIdPartition{id, index} || leader->offline() || !leader->leads()) continue;
      const std::string folder = client_.prefix() + objects::partition_folder(topic.name, leader->id()) + "/";
      if (leader->log()->local().has_remote_prefix()) offloaded.push_back(folder);
      else if (!store::awaits_archive(*leader) || !leader->replica().has_lost_records())
        highest_whole_epoch = std::max(highest_whole_epoch, leader->leader_epoch());
      else if (lost.size() < max_store_samples) lost.push_back(folder);
    }
  }
  if (!offloaded.empty()) return list_any(std::move(offloaded));
  if (id_ == new_catalog_) return claim();
  if (!lost.empty()) return list_any(std::move(lost));
  // A partition in its first epoch may have been created after the others have lost their disks.
  if (highest_whole_epoch >= std::min(highest_epoch, 1)) return claim();
  if (highest_whole_epoch == 0) {
    return postpone(
        {ErrorCode::KAFKA_STORAGE_ERROR,
         "the leader of an older tiered partition must confirm the bucket and the prefix. If all of them are "
         "offline or run another program, check these settings and run `castellan restore take-over`"});
  }
  postpone({ErrorCode::OPERATION_NOT_ATTEMPTED, "a leader of a tiered partition must write it"});
}

// It tries each segment's manifest, and then its records.
void Ownership::find_any(std::vector<SegmentPtr> segments, std::string_view suffix, const Step& if_found) {
  const std::string key = prefix_of(*segments.back()) + objects::segment_name(*segments.back()).append(suffix);
  if (suffix == objects::log_suffix) segments.pop_back();
  const std::string_view next = suffix == objects::log_suffix ? objects::manifest_suffix : objects::log_suffix;
  client_.expect_byte(key, 0, [=, this](const Result<void>& found) {
    if (found || found.error().code == ErrorCode::CORRUPT_MESSAGE) return if_found();
    if (!objects::may_be_absent(found.error())) return postpone(found.error());
    segments.empty() ? refuse_misplaced(found.error().message) : find_any(segments, next, if_found);
  });
}

void Ownership::list_any(std::vector<std::string> folders) {
  const std::string folder = std::move(folders.back());
  folders.pop_back();
  client_.list(folder, [=, this](const Result<objects::StoreClient::Listing>& listing) {
    if (!listing && objects::is_denied(listing.error())) return refuse_misplaced(listing.error().message);
    if (!listing) return postpone(listing.error());
    if (!listing->empty()) return claim();
    folders.empty() ? refuse_misplaced(folder + " is empty") : list_any(folders);
  });
}

void Ownership::refuse_misplaced(std::string_view missing) {
  refuse(Standing::misplaced,
         fmt::format("neither a current owner object nor its newest segments are under rsm.config.key.prefix={} ({}). "
                     "Correct the bucket or the prefix. If the objects are lost, run `castellan restore take-over`",
                     client_.prefix(), missing));
}

// The catalog can still have the segments of deleted topics, and an owner would remove them.
void Ownership::claim_without_tiered_topic() {
  if (id_ == new_catalog_ || services_.metadata.has_read_all()) return claim_unless_continued();
  postpone({ErrorCode::OPERATION_NOT_ATTEMPTED, "the catalog is being loaded"});
}

void Ownership::claim_unless_continued() {
  std::vector<SegmentPtr> samples;
  for (const auto& [id, segments] : services_.metadata.catalog().partitions()) {
    if (segments.newest_finished() && services_.metadata.has_read(id)) samples.push_back(segments.newest_finished());
  }
  std::ranges::sort(samples, std::greater(), &catalog::RemoteSegment::event_timestamp);
  samples.resize(std::min(samples.size(), max_store_samples));
  look_for_later_uploads(std::move(samples));
}

void Ownership::look_for_later_uploads(std::vector<SegmentPtr> samples) {
  if (samples.empty()) return claim();
  const SegmentPtr sample = samples.back();
  samples.pop_back();
  const std::string folder = prefix_of(*sample) + objects::partition_folder(sample->topic, sample->partition) + "/";
  client_.list(folder, [=, this](const Result<objects::StoreClient::Listing>& listing) {
    if (!listing) return objects::is_denied(listing.error()) ? claim() : postpone(listing.error());
    // This cluster publishes the start of each upload before its objects, so the catalog is read after the listing.
    services_.metadata.catch_up(sample->partition, [=, this] {
      const int64_t start = last_unknown_upload(*listing, services_.segments_of(sample->partition)).value_or(-1);
      if (start < sample->end_offset) return look_for_later_uploads(samples);
      refuse(Standing::misplaced,
             fmt::format("{} has a later segment at offset {} that this cluster has not uploaded, as after a start "
                         "from a backup. If no other cluster uses the bucket, run `castellan restore take-over`",
                         folder, start));
    });
  });
}

// The object is read back, because the next start would take a lost write for a wrong prefix.
void Ownership::claim() {
  write([this] {
    client_.read_owner(
        id_, [this](const Result<objects::Owner>& owner) { owner ? on_read(owner) : postpone(owner.error()); });
  });
}

}  // namespace castellan::tier
