// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/objects/survey/take_over.h"

#include "remote/objects/format/keys.h"

namespace castellan::objects {

namespace {

// How far a catalog has got in one partition.
struct KnownUploads {
  std::set<std::string, std::less<>> stems;
  int64_t last_upload_ms = INT64_MIN;
  std::pair<int32_t, int64_t> end{-1, 0};  // the leader epoch and the offset

  void add(const catalog::RemoteSegment& segment, std::string_view prefix) {
    stems.insert(key_stem(segment, prefix));
    if (segment.state != catalog::SegmentState::copy_finished || segment.epochs.empty()) return;
    last_upload_ms = std::max(last_upload_ms, segment.event_timestamp);
    end = std::max(end, {segment.epochs.back().epoch, segment.end_offset});
  }
  // Neither test suffices: clocks differ, and a cluster from a backup uses the same epochs again.
  bool is_continued_by(const catalog::RemoteSegment& segment) const {
    return segment.event_timestamp > last_upload_ms || std::pair(segment.epochs.back().epoch, segment.end_offset) > end;
  }
};

Result<MissedUploads> find_missed_in(ToolClient& client, const BucketIndex::Folder& folder, const KnownUploads& known) {
  StoreClient::Listing unknown = folder.objects;
  std::erase_if(unknown, [&](const auto& one) { return known.stems.contains(one.key.substr(0, one.key.rfind('.'))); });
  TRY(const auto found,
      client.loop.wait<FoundLineages>([&](const auto& done) { find_lineages(client.requests, unknown, done); }));
  MissedUploads missed{{folder.topic, folder.partition.index}, INT64_MAX, 0};
  const auto add = [&](const catalog::RemoteSegment& segment) {
    if (!known.is_continued_by(segment)) return;
    missed.start_offset = std::min(missed.start_offset, segment.start_offset);
    missed.end_offset = std::max(missed.end_offset, segment.end_offset);
  };
  for (const Lineage& lineage : found.lineages) std::ranges::for_each(lineage.segments, add);
  // A copy of the bucket may get a segment's records after its manifest.
  for (const UploadedSegment& upload : found.incomplete) add(upload.segment);
  return missed;
}

}  // namespace

Result<std::set<TopicId>> find_former_owners(const BucketIndex& index, const std::set<TopicId>& topics, TopicId own) {
  std::set<TopicId> former = index.related_owners(own);
  const TopicDescription* first = nullptr;
  for (const auto& [id, description] : index.descriptions) {
    if (!topics.contains(id) || former.contains(description.owner)) continue;
    if (first) {
      return fail(ErrorCode::INVALID_REQUEST,
                  "topic {} belongs to the owner {}, and topic {} to the unrelated owner {}. A take-over would stop "
                  "both. Restore the cluster again, and choose one of them with --owner",
                  first->name, first->owner, description.name, description.owner);
    }
    first = &description;
    former.merge(index.related_owners(description.owner));
  }
  return former;
}

Result<std::vector<MissedUploads>> find_missed_uploads(const Bucket& bucket, const BucketIndex& index,
                                                       std::span<const catalog::SegmentPtr> known,
                                                       const PartitionFilter& is_wanted) {
  std::map<TopicIdPartition, KnownUploads> uploads;
  for (const catalog::SegmentPtr& segment : known)
    uploads[segment->partition].add(*segment, bucket.settings.key_prefix);
  std::vector<std::pair<const BucketIndex::Folder*, const KnownUploads*>> folders;
  for (const BucketIndex::Folder& folder : index.folders) {
    if (is_wanted(folder.topic, folder.partition)) folders.emplace_back(&folder, &uploads[folder.partition]);
  }
  std::vector<MissedUploads> missed(folders.size());
  TRY_VOID(run_in_parallel(bucket, folders.size(), [&](ToolClient& client, size_t at) -> Result<void> {
    TRY(missed[at], find_missed_in(client, *folders[at].first, *folders[at].second));
    return {};
  }));
  std::erase_if(missed, [](const MissedUploads& one) { return one.end_offset == 0; });
  return missed;
}

Result<void> end_former_owners(const Bucket& bucket, const BucketIndex& index, const std::set<TopicId>& former,
                               TopicId own) {
  const std::string& prefix = bucket.settings.key_prefix;
  ToolClient client(bucket);
  for (const TopicId id : former) {
    const auto found = index.owners.find(id);
    if (id == own && found == index.owners.end()) continue;
    // An owner without a readable object would claim the bucket with its first lineage.
    const Uuid lineage = found == index.owners.end() ? id.value : found->second.lineage;
    // An earlier take-over may name another successor. Only this object relates the former owner to the new one.
    if (!index.take_overs.contains(lineage) || index.take_overs.at(lineage).successor != own)
      TRY_VOID(client.write(take_over_key(prefix, lineage), encode_take_over({own})));
    if (id == own || found == index.owners.end() || !found->second.successor.value.is_zero()) continue;
    // An owner that is denied the read of an absent object cannot see the take-over object, and reads only this field.
    if (found->second.checks_take_over) continue;
    Owner replaced = found->second;
    replaced.successor = own;
    TRY_VOID(client.write(owner_key(prefix, id), encode_owner(replaced)));
    TRY(const Owner stored, client.read(owner_key(prefix, id), decode_owner));
    if (stored.successor != own)
      return fail(ErrorCode::INVALID_REQUEST, "the owner {} is still running; stop it, and run the command again", id);
  }
  return {};
}

Result<void> begin_owner(const Bucket& bucket, TopicId own, const Owner& owner) {
  const std::string key = owner_key(bucket.settings.key_prefix, own);
  ToolClient client(bucket);
  TRY_VOID(client.write(key, encode_owner(owner)));
  TRY(const Owner stored, client.read(key, decode_owner));
  if (stored.lineage == owner.lineage) return {};
  return fail(ErrorCode::INVALID_REQUEST, "a running broker has replaced {}; run the command again", key);
}

}  // namespace castellan::objects
