// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/objects/survey/bucket_survey.h"

#include <algorithm>

#include "common/base/parse_number.h"
#include "common/base/words.h"
#include "remote/catalog/history.h"
#include "remote/objects/blocking_loop.h"

namespace castellan::objects {

namespace {

constexpr size_t id_text_size = 22;
// No cluster reaches it.
constexpr int32_t max_found_partition = 1 << 20;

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

using Segments = std::vector<catalog::RemoteSegment>;

// It adds the segments whose records that history has, or has deleted.
void note_whole_segments(const FoundPartition& found, const Segments& segments, std::set<Uuid>& ids) {
  const auto epochs = log::LeaderEpochCache::of(found.prefix.epochs, found.prefix.end_offset);
  const catalog::History history{epochs, found.prefix.log_start, found.prefix.end_offset};
  for (const catalog::RemoteSegment& segment : segments) {
    if (segment.end_offset <= std::max(history.log_start, catalog::agreed_end(segment, history)))
      ids.insert(segment.id);
  }
}

class BucketScan {
 public:
  BucketScan(io::ObjectStore& store, const Settings& settings) : client_(store, settings, loop_, loop_) {}

  Result<BucketSurvey> run(const PartitionFilter& is_wanted) {
    const std::string& prefix = client_.prefix();
    TRY(auto objects, loop_.wait<StoreClient::Listing>([&](const auto& done) { client_.list(prefix, done); }));
    std::map<std::pair<std::string, TopicIdPartition>, StoreClient::Listing> folders;
    for (io::ObjectInfo& object : objects) {
      if (object.is_unfinished) continue;
      const auto partition = partition_of(std::string_view(object.key).substr(prefix.size()));
      if (!partition) TRY_VOID(add_if_description(object.key, is_wanted));
      if (partition && is_wanted(partition->first, partition->second)) folders[*partition].push_back(std::move(object));
    }
    for (const auto& [folder, listing] : folders)
      TRY_VOID(add_partition(topic(folder.first, folder.second.topic), folder.second.index, listing));
    for (auto& [key, found] : topics_) {
      // What an unfinished deletion has left is no topic.
      if (found.description || found.has_segments()) survey_.topics.push_back(std::move(found));
    }
    return std::move(survey_);
  }

 private:
  FoundTopic& topic(const std::string& name, TopicId id) {
    return topics_.try_emplace({name, id}, FoundTopic{.name = name, .id = id}).first->second;
  }

  Result<void> add_if_description(const std::string& key, const PartitionFilter& is_wanted) {
    const TopicId id(Uuid::parse(key.substr(key.rfind('/') + 1)).value_or(Uuid{}));
    if (key != description_key(client_.prefix(), id)) return {};
    const auto read = loop_.wait<TopicDescription>([&](const auto& done) { client_.read_description(id, done); });
    if (!read) return leave_out(key, read.error(), survey_.left_out);
    if (is_wanted(read->name, {read->id, 0})) topic(read->name, read->id).description = *read;
    return {};
  }

  Result<void> add_partition(FoundTopic& topic, int32_t index, const StoreClient::Listing& listing) {
    TRY(auto found, loop_.wait<FoundLineages>([&](const auto& done) { find_lineages(client_, listing, done); }));
    topic.highest_epoch = std::max(topic.highest_epoch, found.highest_epoch);
    std::ranges::move(found.left_out, std::back_inserter(survey_.left_out));
    std::vector<FoundPartition>& histories = topic.partitions[index];
    for (const Lineage& lineage : found.lineages) {
      TRY(auto history, latest_history(lineage.segments));
      if (history.segments.empty()) std::ranges::move(history.left_out, std::back_inserter(survey_.left_out));
      else histories.push_back(std::move(history));
    }
    for (Lineage& lineage : found.lineages) TRY_VOID(add_abandoned_histories(std::move(lineage.segments), histories));
    return {};
  }

  Result<FoundPartition> latest_history(const Segments& segments) {
    return loop_.wait<FoundPartition>([&](const auto& done) { find_latest_history(client_, segments, done); });
  }

  // The latest segment that no history has yet is the end of another one.
  Result<void> add_abandoned_histories(Segments segments, std::vector<FoundPartition>& histories) {
    std::ranges::sort(segments, {}, [](const auto& one) { return std::pair(one.epochs.back().epoch, one.end_offset); });
    std::set<Uuid> known;
    for (const FoundPartition& history : histories) note_whole_segments(history, segments, known);
    for (; !segments.empty(); segments.pop_back()) {
      if (known.contains(segments.back().id)) continue;
      TRY(const auto alone, latest_history({segments.back()}));
      if (alone.segments.empty()) continue;
      TRY(auto history, latest_history(segments));
      if (history.segments.empty()) continue;
      history.is_abandoned = true;
      note_whole_segments(history, segments, known);
      histories.push_back(std::move(history));
    }
    return {};
  }

  BlockingLoop loop_;
  StoreClient client_;
  std::map<std::pair<std::string, TopicId>, FoundTopic> topics_;
  BucketSurvey survey_;
};

}  // namespace

bool FoundTopic::has_segments() const {
  return std::ranges::any_of(partitions, [](const auto& entry) { return !entry.second.empty(); });
}

Result<BucketSurvey> survey_bucket(io::ObjectStore& store, const Settings& settings, const PartitionFilter& is_wanted) {
  return BucketScan(store, settings).run(is_wanted);
}

}  // namespace castellan::objects
