// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The store has no owner object. That is right for a new cluster, a new catalog, and a bucket of Apache Kafka or of an
// earlier release. It is also what a wrong bucket or prefix looks like.

#include "broker/tier/ownership.h"
#include "broker/tier/topic_descriptions.h"
#include "remote/objects/format/keys.h"

namespace castellan::tier {

// A new catalog gives the cluster a new owner id, which must not end the standing of a second cluster.
void Ownership::compare_earlier_owner() {
  const auto without_earlier_owner = [this](const Error& error) {
    objects::may_be_absent(error) ? sample_catalog() : postpone(error);
  };
  const auto on_owner = [=, this](const Result<objects::Owner>& owner) {
    if (!owner) return without_earlier_owner(owner.error());
    lineage_ = owner->lineage;
    compare(*owner, context_.now().monotonic, [this] { claim(); });
  };
  for (const auto& [id, topic] : context_.image().topics.by_id) {
    if (!is_tiered_topic(context_.image(), id)) continue;
    return client_.read_description(id, [=, this](const Result<objects::TopicDescription>& description) {
      description ? client_.read_owner(description->owner, on_owner) : without_earlier_owner(description.error());
    });
  }
  claim();
}

void Ownership::sample_catalog() {
  constexpr size_t max_samples = 16;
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
        if (newest.size() > max_samples) newest.erase(newest.begin());
      }
    }
  }
  if (newest.empty())
    return is_loaded ? claim() : postpone({ErrorCode::OPERATION_NOT_ATTEMPTED, "the catalog is being loaded"});
  // While the catalog records each segment's prefix, the setting may change. The owner object is then at the old one.
  std::string prefix = client_.prefix();
  if (const auto& custom = newest.rbegin()->second->custom_metadata; custom && client_.settings()->records_prefix)
    prefix = objects::decode_custom_metadata(*custom).value_or(objects::CustomMetadata()).prefix.value_or(prefix);
  std::vector<std::string> keys;
  for (const auto& [time, segment] : newest) {
    for (const std::string_view suffix : {objects::log_suffix, objects::manifest_suffix})
      keys.push_back(prefix + objects::segment_name(*segment).append(suffix));
  }
  if (prefix == client_.prefix()) return find_any(std::move(keys));
  const auto on_owner = [this, keys](const Result<objects::Owner>& owner) {
    if (!owner) return objects::may_be_absent(owner.error()) ? find_any(keys) : postpone(owner.error());
    lineage_ = owner->lineage;
    compare(*owner, context_.now().monotonic, [this] { claim(); });
  };
  client_.download<objects::Owner>(objects::owner_key(prefix, id_), {0, objects::max_cluster_object_bytes},
                                   objects::decode_owner, on_owner);
}

void Ownership::find_any(std::vector<std::string> keys) {
  const std::string key = std::move(keys.back());
  keys.pop_back();
  client_.expect_byte(key, 0, [this, keys](const Result<void>& found) {
    if (found || found.error().code == ErrorCode::CORRUPT_MESSAGE) return claim();
    if (!objects::may_be_absent(found.error())) return postpone(found.error());
    if (!keys.empty()) return find_any(keys);
    refuse(Standing::misplaced,
           fmt::format("neither its owner object nor its newest segments are under rsm.config.key.prefix={} ({}). "
                       "Correct the bucket or the prefix. If the objects are lost, run `castellan restore take-over`",
                       client_.prefix(), found.error().message));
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
