// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/restore/topic_choice.h"

#include "common/base/trimmed.h"
#include "common/base/words.h"
#include "metadata/balance/planner.h"
#include "remote/objects/format/keys.h"
#include "tools/restore/selection.h"

namespace castellan::cli::restore {

namespace {

// An object without a manifest is what an unfinished upload or deletion has left.
std::map<TopicId, std::string> topics_in(const objects::BucketIndex& index) {
  const auto is_manifest = [](const io::ObjectInfo& one) { return one.key.ends_with(objects::manifest_suffix); };
  std::map<TopicId, std::string> topics;
  for (const auto& [id, description] : index.descriptions) topics[id] = description.name;
  for (const objects::BucketIndex::Folder& folder : index.folders) {
    if (std::ranges::any_of(folder.objects, is_manifest)) topics[folder.partition.topic] = folder.topic;
  }
  return topics;
}

Result<std::set<TopicId>> parse_owners(const objects::BucketIndex& index, const std::vector<std::string>& given) {
  std::set<TopicId> owners;
  for (const std::string& word : given) {
    if (word == "none") continue;
    const TopicId id(Uuid::parse(word).value_or(Uuid{}));
    const auto has_topic = [&](const auto& entry) { return entry.second.owner == id; };
    if (!index.owners.contains(id) && std::ranges::none_of(index.descriptions, has_topic))
      return fail(ErrorCode::INVALID_REQUEST, "the bucket has no owner {}; without --owner they are listed", word);
    if (!owners.empty() && !owners.contains(id))
      return fail(ErrorCode::INVALID_REQUEST, "--owner names two unrelated owners; restore each in its own cluster");
    owners = index.related_owners(id);
  }
  if (std::ranges::contains(given, "none")) owners.emplace();
  return owners;
}

}  // namespace

bool names_topic(std::string_view given, const std::string& name, TopicId id) {
  return given == name || given == fmt::format("{}-{}", name, id);
}

std::string describe_owner(const objects::BucketIndex& index, TopicId id) {
  const auto found = index.owners.find(id);
  if (found == index.owners.end()) return fmt::format("the owner id {}", id);
  return fmt::format("the cluster {} with the owner id {}, whose owner object was written at {}",
                     words::printable(found->second.cluster_id), id, utc_time_text(found->second.written_ms));
}

TopicChoice::TopicChoice(const Parsed& parsed) : wanted_(parsed.values("topic")) {
  for (const std::string& list : parsed.values("exclude-topics")) {
    for (const std::string_view given : words::split(list, ',')) excluded_.emplace_back(trimmed(given));
  }
}

bool TopicChoice::includes(const std::string& name, TopicId id) const {
  const auto matches = [&](std::string_view given) { return names_topic(given, name, id); };
  return std::ranges::none_of(excluded_, matches) && (wanted_.empty() || std::ranges::any_of(wanted_, matches));
}

Result<void> TopicChoice::check_exclusions(const objects::BucketIndex& index) const {
  auto topics = topics_in(index);
  for (const objects::BucketIndex::Folder& folder : index.folders) topics[folder.partition.topic] = folder.topic;
  for (const std::string& given : excluded_) {
    if (std::ranges::none_of(topics, [&](const auto& one) { return names_topic(given, one.second, one.first); }))
      return fail(ErrorCode::INVALID_REQUEST, "the bucket has no topic {}; correct --exclude-topics", given);
  }
  return {};
}

Result<std::set<TopicId>> TopicChoice::choose_owners(const objects::BucketIndex& index,
                                                     const std::vector<std::string>& given, std::ostream& out) const {
  if (!given.empty()) return parse_owners(index, given);
  std::map<TopicId, std::vector<std::string>> by_owner;
  for (const auto& [id, name] : topics_in(index)) {
    if (includes(name, id)) by_owner[index.owner_of(id)].push_back(words::printable(name));
  }
  std::set<TopicId> owners = by_owner.empty() ? std::set{TopicId()} : index.related_owners(by_owner.begin()->first);
  if (std::ranges::all_of(by_owner, [&](const auto& entry) { return owners.contains(entry.first); })) return owners;
  for (auto& [id, names] : by_owner) {
    std::ranges::sort(names);
    const bool has_id = !id.value.is_zero();
    out << fmt::format("--owner {} has the topics {}\n  {}\n", has_id ? id.value.text() : "none",
                       balance::first_names(names),
                       has_id ? "That is " + describe_owner(index, id)
                              : "They have no description: they are deleted, or Apache Kafka or Castellan 1.0.0 has "
                                "written them. This option may be added to another --owner");
  }
  return fail(ErrorCode::INVALID_REQUEST,
              "the topics under this prefix do not all belong to one cluster; choose the lost one with --owner");
}

}  // namespace castellan::cli::restore
