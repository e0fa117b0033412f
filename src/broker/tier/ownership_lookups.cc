// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Collects the evidence that ownership_rule.h asks for. Nothing here decides or changes the bucket.

#include "broker/tier/ownership.h"
#include "broker/tier/topic_descriptions.h"
#include "broker/tier/unknown_uploads.h"
#include "common/base/saturating.h"
#include "remote/objects/format/keys.h"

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

std::vector<SegmentPtr> newest_of(std::vector<SegmentPtr> segments) {
  std::ranges::stable_sort(segments, {}, &catalog::RemoteSegment::event_timestamp);
  segments.erase(segments.begin(), segments.end() - std::min<ptrdiff_t>(std::ssize(segments), max_store_samples));
  return segments;
}

// Includes the segments of deleted topics, which an owner would remove.
std::vector<SegmentPtr> newest_in_catalog(const MetadataTopic& metadata) {
  std::vector<SegmentPtr> segments;
  for (const auto& [id, known] : metadata.catalog().partitions()) {
    if (known.newest_finished() && metadata.has_read(id)) segments.push_back(known.newest_finished());
  }
  return newest_of(std::move(segments));
}

}  // namespace

void Ownership::take(ownership::Question question) {
  using ownership::Evidence;
  using enum ownership::Question;
  switch (question) {
    case own_object: return read_object(&Evidence::own_object, client_.prefix(), id_);
    case described_object: return read_described_object();
    case earlier_prefix_object: {
      const std::string prefix = prefix_of(*check_->segments.back());
      if (prefix == client_.prefix()) return set(&Evidence::earlier_prefix_object, Lookup::absent);
      return read_object(&Evidence::earlier_prefix_object, prefix, id_);
    }
    case take_over:
      return client_.download<objects::TakeOver>(objects::take_over_key(check_->object_prefix, check_->object.lineage),
                                                 {0, objects::max_cluster_object_bytes}, objects::decode_take_over,
                                                 [this](const Result<objects::TakeOver>& found) {
                                                   if (!found) return set(&Evidence::take_over, found.error());
                                                   check_->object.successor = found->successor;
                                                   set(&Evidence::take_over, Lookup::present);
                                                 });
    case position: return compare_position(context_.now().monotonic);
    case catalog: return sample_catalog();
    case segments: return find_segment(objects::manifest_suffix);
    case later_upload: return find_later_upload(newest_in_catalog(services_.metadata));
    case leaders: return sample_leaders();
    case leader_objects: return list_leaders();
  }
}

void Ownership::set(Field field, Lookup result) {
  check_->evidence.*field = result;
  advance();
}

void Ownership::set(Field field, const Error& error) {
  check_->last_error = error;
  set(field, objects::is_absent(error) ? Lookup::absent : objects::is_denied(error) ? Lookup::denied : Lookup::failed);
}

void Ownership::read_object(Field field, const std::string& prefix, TopicId owner) {
  const auto on_read = [=, this](const Result<objects::Owner>& object) {
    if (!object) return set(field, object.error());
    check_->object = *object;
    check_->object_prefix = prefix;
    check_->evidence.names_successor = !object->successor.value.is_zero();
    check_->evidence.is_other_cluster = object->cluster_id != cluster_id_;
    check_->evidence.is_other_restore = owner != id_ && objects::is_restored_owner_id(owner);
    check_->evidence.checks_take_over = object->checks_take_over;
    check_->evidence.is_recent = context_.now().wall.milliseconds <= recent_until(*object);
    if (field == &ownership::Evidence::own_object) check_->evidence.may_have_writer = may_have_writer(*object);
    set(field, Lookup::present);
  };
  client_.download<objects::Owner>(objects::owner_key(prefix, owner), {0, objects::max_cluster_object_bytes},
                                   objects::decode_owner, on_read);
}

// A copy of running disks looks like a crash. The original of a copy of stopped ones has renewed the object at its
// start. The second test of the time covers a writer whose clock is ahead.
bool Ownership::may_have_writer(const objects::Owner& object) {
  const bool has_stopped_cleanly = services_.partitions.directories().previous_broker_epoch() >= 0;
  if (has_stopped_cleanly || written_ms_ || object.position.offset >= first_offset_) return false;
  const Now now = context_.now();
  if (last_seen_write_.first != object.written_ms) last_seen_write_ = {object.written_ms, now.monotonic};
  const auto silence = 2 * renewal_period();
  return saturating_subtract(now.wall.milliseconds, object.written_ms) < silence.count() &&
         now.monotonic - last_seen_write_.second < silence;
}

int64_t Ownership::recent_until(const objects::Owner& object) {
  return saturating_add(object.written_ms, 2 * record_interval.count());
}

void Ownership::read_described_object() {
  const Field field = &ownership::Evidence::described_object;
  const std::optional<TopicId> topic = topic_to_look_up(context_.image());
  if (!topic) return set(field, Lookup::absent);
  client_.read_description(*topic, [=, this](const Result<objects::TopicDescription>& description) {
    description ? read_object(field, client_.prefix(), description->owner) : set(field, description.error());
  });
}

// The catalog decides for a broker whose metadata log begins too late.
void Ownership::compare_position(MonotonicTime began) {
  using ownership::Position;
  constexpr std::chrono::seconds max_wait{5};
  constexpr std::chrono::milliseconds poll_interval{100};
  const objects::Owner& owner = check_->object;
  const auto end = [this](Position result) {
    check_->evidence.position = result;
    advance();
  };
  const auto again = [this, began] { compare_position(began); };
  const auto wait_or_end = [&](Position result) {
    if (context_.now().monotonic - began < max_wait) services_.after(poll_interval, again);
    else end(result);
  };
  // Another broker may have written it just now. This broker may also be behind, so the result is not recorded.
  if (owner.position.offset > context_.image().last_offset.value) return wait_or_end(Position::foreign);
  if (owner.position == compared_) {
    if (origin_ != PositionOrigin::unknown) {
      services_.metadata.record_lineage(owner.lineage, origin_ == PositionOrigin::foreign);
      return end(origin_ == PositionOrigin::foreign ? Position::foreign : Position::own);
    }
    if (const LineageRecords* lineages = services_.metadata.lineages()) {
      const PositionOrigin recorded = lineages->origin_of(owner);
      // This broker's copy of the catalog may be behind.
      if (recorded == PositionOrigin::foreign) return wait_or_end(Position::foreign);
      return end(recorded == PositionOrigin::own ? Position::own : Position::unknown);
    }
    check_->last_error = {ErrorCode::KAFKA_STORAGE_ERROR, fmt::format("{} is not loaded", catalog::metadata_topic)};
    return wait_or_end(Position::undecided);
  }
  // An owner spares the search if the writer is one of its own brokers. A copy of running disks lists them too.
  const auto is_writer = [&](const auto& broker) { return broker.value.incarnation_id.value == owner.writer; };
  if (is_owner() && std::ranges::any_of(context_.image().cluster.brokers, is_writer)) return end(Position::own);
  client_.completions().on_worker(
      std::bind_front(origin_of_position, std::ref(context_.files), metadata_folder(), owner.position),
      [this, again, end](const Result<PositionOrigin>& origin) {
        if (!origin) {
          check_->last_error = origin.error();
          return end(Position::undecided);
        }
        compared_ = check_->object.position;
        origin_ = *origin;
        again();
      });
}

void Ownership::sample_catalog() {
  using enum ownership::CatalogState;
  std::vector<SegmentPtr> segments;
  bool has_tiered_topic = false;
  bool is_loaded = true;
  for (const auto& [id, topic] : context_.image().topics.by_id) {
    if (!is_tiered_topic(context_.image(), id)) continue;
    has_tiered_topic = true;
    for (const auto& [index, partition] : topic.partitions) {
      if (!services_.metadata.has_read({id, index})) is_loaded = false;
      else if (const SegmentPtr& one = services_.segments_of({id, index}).newest_finished()) segments.push_back(one);
    }
  }
  if (!has_tiered_topic) is_loaded = id_ == new_catalog_ || services_.metadata.has_read_all();
  const bool is_loading = segments.empty() && !is_loaded;
  if (check_->evidence.own_object == Lookup::present)
    std::erase_if(segments,
                  [&](const SegmentPtr& one) { return one->event_timestamp <= recent_until(check_->object); });
  check_->segments = newest_of(std::move(segments));
  if (is_loading) check_->evidence.catalog = loading;
  else if (!has_tiered_topic) check_->evidence.catalog = no_tiered_topic;
  else check_->evidence.catalog = check_->segments.empty() ? no_segment : has_segments;
  advance();
}

// While the catalog records each segment's prefix, the setting may change.
std::string Ownership::prefix_of(const catalog::RemoteSegment& segment) const {
  if (!segment.custom_metadata || !client_.settings()->records_prefix) return client_.prefix();
  const auto custom = objects::decode_custom_metadata(*segment.custom_metadata);
  return custom.value_or(objects::CustomMetadata()).prefix.value_or(client_.prefix());
}

// Tries each segment's manifest, and then its records. A denial of one object does not end the search.
void Ownership::find_segment(std::string_view suffix) {
  const Field field = &ownership::Evidence::segments;
  const SegmentPtr segment = check_->segments.back();
  if (suffix == objects::log_suffix) check_->segments.pop_back();
  const auto on_read = [=, this](const Result<void>& found) {
    if (found || found.error().code == ErrorCode::CORRUPT_MESSAGE) return set(field, Lookup::present);
    if (objects::is_denied(found.error())) check_->denial = found.error();
    else if (!objects::is_absent(found.error())) return set(field, found.error());
    if (check_->segments.empty()) return set(field, check_->denial.value_or(found.error()));
    find_segment(suffix == objects::log_suffix ? objects::manifest_suffix : objects::log_suffix);
  };
  client_.expect_byte(prefix_of(*segment) + objects::segment_name(*segment).append(suffix), 0, on_read);
}

void Ownership::find_later_upload(std::vector<SegmentPtr> samples) {
  const Field field = &ownership::Evidence::later_upload;
  if (samples.empty()) return set(field, Lookup::absent);
  const SegmentPtr sample = samples.back();
  samples.pop_back();
  const std::string folder = prefix_of(*sample) + objects::partition_folder(sample->topic, sample->partition) + "/";
  client_.list(folder, [=, this](const Result<objects::StoreClient::Listing>& listing) {
    if (!listing) return set(field, listing.error());
    // This cluster publishes the start of each upload before its objects, so the catalog is read after the listing.
    services_.metadata.catch_up(sample->partition, [=, this] {
      const int64_t start = last_unknown_upload(*listing, services_.segments_of(sample->partition)).value_or(-1);
      if (start < sample->end_offset) return find_later_upload(samples);
      check_->last_error.message = fmt::format("{} has a later segment at offset {}", folder, start);
      set(field, Lookup::present);
    });
  });
}

void Ownership::sample_leaders() {
  using ownership::Leaders;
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
  Leaders& found = check_->evidence.leaders;
  if (!offloaded.empty()) found = Leaders::offloaded;
  else if (!lost.empty()) found = Leaders::lost;
  else if (highest_whole_epoch >= std::min(highest_epoch, 1)) found = Leaders::whole;
  else found = highest_whole_epoch == 0 ? Leaders::first_epoch : Leaders::none;
  check_->folders = std::move(offloaded.empty() ? lost : offloaded);
  advance();
}

void Ownership::list_leaders() {
  const Field field = &ownership::Evidence::leader_objects;
  client_.list(check_->folders.back(), [=, this](const Result<objects::StoreClient::Listing>& listing) {
    if (!listing) return set(field, listing.error());
    if (!listing->empty()) return set(field, Lookup::present);
    if (check_->folders.size() == 1)
      return set(field, Error{ErrorCode::RESOURCE_NOT_FOUND, check_->folders.back() + " is empty"});
    check_->folders.pop_back();
    list_leaders();
  });
}

}  // namespace castellan::tier
