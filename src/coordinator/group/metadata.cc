// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/group/metadata.h"

#define XXH_INLINE_ALL  // no library to link
#include <xxhash.h>

#include <algorithm>

#include "common/base/parse_number.h"
#include "common/base/trimmed.h"
#include "coordinator/runtime/partitioner.h"

namespace castellan::group {

namespace {

// Values as the library hash4j feeds them to XXH3: little-endian, a text as UTF-16 and then its length.
class HashInput {
 public:
  void put(uint64_t value, size_t size) {
    for (size_t i = 0; i < size; ++i) bytes_.push_back(static_cast<uint8_t>(value >> 8 * i));
  }
  void put(std::string_view text) {
    const std::u16string units = runtime::java_string(text);
    for (const char16_t unit : units) put(unit, 2);
    put(units.size(), 4);
  }
  uint64_t hash() const { return bytes_.empty() ? 0 : XXH3_64bits(bytes_.data(), bytes_.size()); }

 private:
  Bytes bytes_;
};

uint64_t topic_hash(const image::Topic& topic, const image::Cluster& cluster) {
  HashInput input;
  input.put(0, 1);  // the version of this layout
  input.put(topic.id.value.high, 8);
  input.put(topic.id.value.low, 8);
  input.put(topic.name);
  input.put(topic.partitions.size(), 4);
  for (const auto& [index, partition] : topic.partitions) {
    input.put(static_cast<uint32_t>(index), 4);
    std::vector<std::string_view> racks;
    for (const NodeId replica : partition.replicas())
      if (const auto* broker = cluster.broker(replica); broker && broker->rack) racks.emplace_back(*broker->rack);
    std::ranges::sort(racks);
    for (const std::string_view rack : racks) {
      input.put(runtime::java_string_length(rack), 4);
      input.put(rack);
    }
  }
  return input.hash();
}

}  // namespace

void Metadata::set_image(const image::ImagePtr& image) {
  if (image == image_) return;
  if (!image->topics.by_id.same_version(image_->topics.by_id)) ++revision_;
  if (!image->topics.ids.same_version(image_->topics.ids) || !image->acls.same_version(image_->acls)) ++names_revision_;
  if (!hashes_.empty())
    diff(image_->topics.by_id, image->topics.by_id,
         [&](const TopicId& id, const auto*, const auto*) { hashes_.erase(id); });
  image_ = image;
}

std::optional<std::string> Metadata::topic_name(const Uuid& id) const {
  const auto* topic = image_->topics.topic(TopicId{id});
  return topic ? std::optional(topic->name) : std::nullopt;
}

Uuid Metadata::topic_id(std::string_view name) const {
  const auto* id = image_->topics.ids.find(name);
  return id ? id->value : Uuid{};
}

int32_t Metadata::partition_count(std::string_view name) const {
  const auto* topic = image_->topics.by_name(name);
  return topic ? static_cast<int32_t>(topic->partitions.size()) : 0;
}

bool Metadata::has_partition(std::string_view name, int32_t partition) const {
  return image_->topics.partition(name, partition) != nullptr;
}

int64_t Metadata::hash_of(std::span<const std::string_view> sorted_topics) const {
  HashInput input;
  for (const std::string_view name : sorted_topics) {
    const auto* topic = image_->topics.by_name(name);
    if (!topic) continue;
    const auto [known, is_new] = hashes_.try_emplace(topic->id);
    if (is_new) known->second = topic_hash(*topic, image_->cluster);
    input.put(known->second, 8);
  }
  return static_cast<int64_t>(input.hash());
}

bool Metadata::has_feature(GroupType type) const {
  if (type == GroupType::CONSUMER) return image_->features.level(image::group_version_feature) > 0;
  return image_->features.level(type == GroupType::SHARE ? image::share_version_feature
                                                         : image::streams_version_feature) > 0;
}

const std::string* Metadata::own_setting(std::string_view group, std::string_view key) const {
  const auto& own = image_->configs.of_group(group);
  const auto found = own.find(key);
  return found == own.end() ? nullptr : &found->second;
}

int64_t Metadata::setting(std::string_view group, const Setting& setting) const {
  const std::string* text = own_setting(group, setting.key);
  const auto own = text ? parse_number<int64_t>(trimmed(*text, " \t\r\n+")) : std::nullopt;
  return own ? std::max(setting.least, std::min(*own, setting.most)) : setting.value;  // the limits may be new
}

Uuid fingerprint(std::string_view text) {
  const XXH128_hash_t hash = XXH3_128bits(text.data(), text.size());
  return {hash.high64, hash.low64};
}

}  // namespace castellan::group
