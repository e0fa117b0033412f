// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/objects/bucket_survey.h"

#include <future>

#include "common/base/parse_number.h"
#include "common/base/words.h"
#include "remote/catalog/history.h"
#include "remote/objects/format/keys.h"
#include "remote/objects/format/stored_segment.h"

namespace castellan::objects {
namespace {

constexpr size_t manifests_in_flight = 16;
constexpr size_t id_text_size = 22;
// No cluster reaches these, and a restore could not continue behind them.
constexpr int32_t max_found_partition = 1 << 20;
constexpr int32_t max_found_epoch = 1 << 30;

// The sizes of a segment's objects, by the key without its suffix.
struct ListedObjects {
  std::optional<uint64_t> log, indexes, manifest;
};
using ListedSegments = std::map<std::string, ListedObjects>;
using ListedPartitions = std::map<std::pair<std::string, TopicIdPartition>, ListedSegments>;

template <class T, class Start>
std::future<Result<T>> begin_request(const Start& start) {
  const auto promise = std::make_shared<std::promise<Result<T>>>();
  start([promise](Result<T> result) { promise->set_value(std::move(result)); });
  return promise->get_future();
}

// `name` is "TOPIC-TOPICID/PARTITION/FILE".
std::optional<std::pair<std::string, TopicIdPartition>> partition_of(std::string_view name) {
  const auto parts = words::split(name, '/');
  if (parts.size() != 3 || parts[0].size() <= id_text_size + 1) return std::nullopt;
  const size_t id_begin = parts[0].size() - id_text_size;
  const auto id = Uuid::parse(parts[0].substr(id_begin));
  const auto index = parse_number<int32_t>(parts[1]);
  if (!id || id->is_reserved() || !index || *index < 0 || *index > max_found_partition) return std::nullopt;
  return std::pair(std::string(parts[0].substr(0, id_begin - 1)), TopicIdPartition{TopicId(*id), *index});
}

bool is_unusable(const Error& error) {
  return error.code == ErrorCode::CORRUPT_MESSAGE || error.code == ErrorCode::RESOURCE_NOT_FOUND;
}

class BucketScan {
 public:
  BucketScan(io::ObjectStore& store, const Settings& settings, std::vector<std::string>& left_out)
      : store_(store), settings_(settings), left_out_(left_out) {}

  Result<ListedPartitions> list(const PartitionFilter& is_wanted) {
    auto listing =
        begin_request<std::vector<io::ObjectInfo>>([&](const auto& done) { store_.list(settings_.key_prefix, done); });
    TRY(const auto objects, listing.get());
    ListedPartitions partitions;
    for (const io::ObjectInfo& object : objects) {
      const auto partition = partition_of(std::string_view(object.key).substr(settings_.key_prefix.size()));
      if (object.is_unfinished || !partition || !is_wanted(partition->first, partition->second)) continue;
      const auto note = [&](std::string_view suffix, std::optional<uint64_t> ListedObjects::* size) {
        if (!object.key.ends_with(suffix)) return;
        partitions[*partition][object.key.substr(0, object.key.size() - suffix.size())].*size = object.size;
      };
      note(log_suffix, &ListedObjects::log);
      note(indexes_suffix, &ListedObjects::indexes);
      note(manifest_suffix, &ListedObjects::manifest);
    }
    return partitions;
  }

  // It raises `highest_epoch` also for segments that it leaves out.
  Result<std::vector<catalog::RemoteSegment>> complete_segments(const ListedSegments& listed, int32_t& highest_epoch) {
    std::vector<catalog::RemoteSegment> segments;
    std::deque<std::future<Result<Bytes>>> downloads;
    auto ahead = listed.begin();
    for (const auto& [stem, sizes] : listed) {
      for (; ahead != listed.end() && downloads.size() < manifests_in_flight; ++ahead)
        downloads.push_back(get_manifest(ahead->first));
      auto segment = check_segment(stem, sizes, downloads.front().get(), highest_epoch);
      downloads.pop_front();
      // A download can be damaged on its way.
      if (!segment) segment = check_segment(stem, sizes, get_manifest(stem).get(), highest_epoch);
      if (segment) segments.push_back(std::move(*segment));
      else TRY_VOID(leave_out(stem, segment.error()));
    }
    return segments;
  }

  Result<FoundPartition> latest_history(std::vector<catalog::RemoteSegment> segments) {
    std::ranges::sort(segments, {}, [](const auto& one) { return std::pair(one.epochs.back().epoch, one.end_offset); });
    for (; !segments.empty(); segments.pop_back()) {
      const catalog::RemoteSegment& last = segments.back();
      auto prefix = prefix_behind(last);
      if (!prefix) prefix = prefix_behind(last);
      if (prefix) return history_of(std::move(*prefix), std::move(segments));
      TRY_VOID(leave_out(key_stem(last, settings_.key_prefix), prefix.error()));
    }
    return FoundPartition{};
  }

 private:
  std::future<Result<Bytes>> get(const std::string& key, ByteRange range) {
    return begin_request<Bytes>([&](const auto& done) { store_.get(key, range.position, range.length, done); });
  }
  std::future<Result<Bytes>> get_manifest(const std::string& stem) {
    return get(stem + std::string(manifest_suffix), {0, max_manifest_bytes});
  }

  Result<void> leave_out(const std::string& stem, const Error& error) {
    const std::string line = fmt::format("{}: {}", words::printable(stem, 1024), error.message);
    if (!is_unusable(error)) return fail(error.code, "{}", line);
    left_out_.push_back(line);
    return {};
  }

  Result<catalog::RemoteSegment> check_segment(const std::string& stem, const ListedObjects& sizes,
                                               const Result<Bytes>& text, int32_t& highest_epoch) const {
    const auto unusable = [](std::string_view why) { return fail(ErrorCode::CORRUPT_MESSAGE, "{}", why); };
    if (sizes.manifest.value_or(0) == 0)
      return unusable("it has no manifest, as after an unfinished upload or deletion");
    if (!text) return unexpected(text.error());
    auto manifest = decode_manifest(*text);
    if (!manifest) return fail(manifest.error().code, "its manifest cannot be read: {}", manifest.error().message);
    const auto& segment = manifest->segment;
    if (!segment || key_stem(*segment, settings_.key_prefix) != stem) return unusable("its manifest does not name it");
    if (segment->epochs.empty() || segment->epochs.front().epoch < 0 || segment->epochs.back().epoch > max_found_epoch)
      return unusable("its manifest has no valid leader epochs");
    highest_epoch = std::max(highest_epoch, segment->epochs.back().epoch);
    if (sizes.log != manifest->chunks.stored_size()) return unusable("its .log object is missing or has a wrong size");
    if (sizes.indexes < manifest->index_position(index_kinds))
      return unusable("its .indexes object is missing or too short");
    // Each segment may need another key pair.
    if (manifest->encryption) TRY_VOID(StoredSegment::open(*text, *segment, settings_));
    return *segment;
  }

  Result<log::RemotePrefix> prefix_behind(const catalog::RemoteSegment& segment) {
    TRY(const Bytes text, get_manifest(key_stem(segment, settings_.key_prefix)).get());
    TRY(const auto stored, StoredSegment::open(text, segment, settings_));
    TRY(const Bytes bytes, get(stored.key(indexes_suffix), stored.state_range()).get());
    TRY(auto state, stored.decode_state(bytes, segment));
    if (!state.stable_end && !state.producer_snapshot.empty())
      return fail(ErrorCode::CORRUPT_MESSAGE, "its producer snapshot is damaged");
    // The epochs began at the log start when the segment was uploaded.
    const auto epochs = log::LeaderEpochCache::of(state.leader_epochs, segment.end_offset);
    if (catalog::agreed_end(segment, {epochs, 0, segment.end_offset}) != segment.end_offset)
      return fail(ErrorCode::CORRUPT_MESSAGE, "its leader epochs contradict its manifest");
    return log::RemotePrefix{.log_start = epochs.entries().front().start_offset,
                             .end_offset = segment.end_offset,
                             .epochs = epochs.entries(),
                             .producer_snapshot = std::move(state.producer_snapshot)};
  }

  FoundPartition history_of(log::RemotePrefix prefix, std::vector<catalog::RemoteSegment> segments) {
    const auto epochs = log::LeaderEpochCache::of(prefix.epochs, prefix.end_offset);
    const catalog::History history{epochs, prefix.log_start, prefix.end_offset};
    std::ranges::sort(segments, {}, [](const auto& one) { return std::pair(one.start_offset, one.end_offset); });
    FoundPartition found{.prefix = std::move(prefix)};
    int64_t covered_end = -1;
    for (catalog::RemoteSegment& segment : segments) {
      const int64_t start = std::max(segment.start_offset, history.log_start);
      const int64_t end = catalog::agreed_end(segment, history);
      if (end <= start) {
        const bool is_deleted = segment.end_offset <= history.log_start;
        left_out_.push_back(
            key_stem(segment, settings_.key_prefix) +
            (is_deleted ? ": it lies below the log start" : ": a later leader has replaced its records"));
        continue;
      }
      if (covered_end < 0) found.prefix.log_start = start;
      else if (start > covered_end) found.gaps.push_back({covered_end, start});
      covered_end = std::max(covered_end, end);
      found.segments.push_back(std::move(segment));
    }
    return found;
  }

  io::ObjectStore& store_;
  const Settings& settings_;
  std::vector<std::string>& left_out_;
};

}  // namespace

Result<BucketSurvey> survey_bucket(io::ObjectStore& store, const Settings& settings, const PartitionFilter& is_wanted) {
  BucketSurvey survey;
  BucketScan scan(store, settings, survey.left_out);
  TRY(const ListedPartitions partitions, scan.list(is_wanted));
  for (const auto& [key, listed] : partitions) {
    const auto& [name, partition] = key;
    if (survey.topics.empty() || survey.topics.back().name != name || survey.topics.back().id != partition.topic)
      survey.topics.push_back({.name = name, .id = partition.topic});
    FoundTopic& topic = survey.topics.back();
    TRY(auto segments, scan.complete_segments(listed, topic.highest_epoch));
    TRY(topic.partitions[partition.index], scan.latest_history(std::move(segments)));
  }
  // What an unfinished deletion has left is no topic.
  std::erase_if(survey.topics, [](const FoundTopic& topic) {
    return std::ranges::all_of(topic.partitions, [](const auto& entry) { return entry.second.segments.empty(); });
  });
  return survey;
}

}  // namespace castellan::objects
