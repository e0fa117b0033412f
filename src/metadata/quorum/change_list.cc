// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/change_list.h"

#include <fmt/ranges.h>

#include <set>

#include "common/config/log_word.h"
#include "metadata/controller/change_notes.h"
#include "metadata/image/apply.h"
#include "metadata/image/snapshot.h"
#include "metadata/quorum/metadata_changes.h"

namespace castellan::quorum {
namespace {

// Describes records in the order of their log. An empty text means that the record changes nothing.
class ChangeLister {
 public:
  ChangeLister(const image::Image& own, image::Image remaining) : own_(own), running_(std::move(remaining)) {}

  void add(const image::MetadataRecord& record, std::optional<Offset> offset) {
    if (!changes_metadata(record)) return;
    ListedChange change = std::visit([&](const auto& message) { return describe(message, record); }, record.message);
    // A record of another history need not fit. The image only provides names and earlier values.
    static_cast<void>(image::apply(running_, record, offset.value_or(Offset{0})));
    change.offset = offset;
    if (!change.text.empty()) changes.push_back(std::move(change));
  }

  ChangeList changes;

 private:
  using Record = image::MetadataRecord;

  std::string topic_name(const Uuid& id) const {
    const image::Topic* topic = running_.topics.topic(TopicId{id});
    if (!topic) topic = own_.topics.topic(TopicId{id});
    return topic ? config::log_word(topic->name) : id.text();
  }

  // The controller's notes hide secrets. Any other record is shown by its type alone.
  ListedChange describe(const auto& /*message*/, const Record& record) const {
    const auto notes = controller::change_notes(running_, {&record, 1});
    return {.text = notes.empty() ? std::string(image::record_name(record)) : notes.front().text};
  }
  ListedChange describe(const wire::ConfigRecord& setting, const Record& record) const {
    const config::ConfigMap& values = running_.configs.of({setting.resource_type, setting.resource_name});
    const auto found = values.find(setting.name);
    if (found == values.end() ? !setting.value : setting.value == found->second) return {};
    return {.text = controller::change_notes(running_, {&record, 1}).front().text};
  }
  ListedChange describe(const wire::FeatureLevelRecord& feature, const Record& /*record*/) const {
    if (running_.features.level(feature.name) == feature.feature_level) return {};
    return {.text = fmt::format("Setting feature {} to {}", config::log_word(feature.name), feature.feature_level)};
  }
  static ListedChange describe(const wire::TopicRecord& topic, const Record& /*record*/) {
    return {.text = fmt::format("Creating topic {} with id {}", config::log_word(topic.name), topic.topic_id)};
  }
  ListedChange describe(const wire::RemoveTopicRecord& removal, const Record& /*record*/) const {
    return {.text = "Deleting topic " + topic_name(removal.topic_id)};
  }
  ListedChange describe(const wire::PartitionRecord& partition, const Record& /*record*/) const {
    const image::Partition* known = running_.topics.partition({TopicId{partition.topic_id}, partition.partition_id});
    return {.is_routine = known && std::ranges::equal(known->replicas(), partition.replicas, {}, &NodeId::value),
            .text = fmt::format("{} partition {}-{}: replicas [{}], leader {} in epoch {}, ISR [{}]",
                                known ? "Changing" : "Creating", topic_name(partition.topic_id), partition.partition_id,
                                fmt::join(partition.replicas, ", "), partition.leader, partition.leader_epoch,
                                fmt::join(partition.isr, ", "))};
  }
  ListedChange describe(const wire::PartitionChangeRecord& change, const Record& /*record*/) const {
    std::vector<std::string> parts;
    const auto add_list = [&](std::string_view name, const auto& ids) {
      if (ids) parts.push_back(fmt::format("{} [{}]", name, fmt::join(*ids, ", ")));
    };
    add_list("replicas", change.replicas);
    add_list("adding", change.adding_replicas);
    add_list("removing", change.removing_replicas);
    const bool is_reassignment = !parts.empty();
    if (change.leader >= no_node.value) parts.push_back(fmt::format("leader {}", change.leader));
    add_list("ISR", change.isr);
    add_list("ELR", change.eligible_leader_replicas);
    add_list("last leader", change.last_known_elr);
    add_list("directories", change.directories);
    if (change.leader_recovery_state >= 0)
      parts.emplace_back(change.leader_recovery_state ? "recovering" : "recovered");
    return {.is_routine = !is_reassignment,
            .text = fmt::format("Changing partition {}-{}: {}", topic_name(change.topic_id), change.partition_id,
                                fmt::join(parts, ", "))};
  }
  static ListedChange describe(const wire::ProducerIdsRecord& ids, const Record& /*record*/) {
    return {.is_routine = true, .text = fmt::format("Giving out producer ids below {}", ids.next_producer_id)};
  }
  static ListedChange describe(const wire::ClearElrRecord& clear, const Record& /*record*/) {
    const std::string topics = clear.topic_name.empty() ? "all topics" : config::log_word(clear.topic_name);
    return {.is_routine = true, .text = "Clearing the ELR of " + topics};
  }
  static ListedChange describe(const wire::UnregisterControllerRecord& removal, const Record& /*record*/) {
    return {.text = fmt::format("Unregistering controller {}", removal.controller_id)};
  }
  static ListedChange describe(const wire::BeginTransactionRecord& /*begin*/, const Record& /*record*/) { return {}; }
  static ListedChange describe(const wire::EndTransactionRecord& /*end*/, const Record& /*record*/) { return {}; }
  static ListedChange describe(const wire::AbortTransactionRecord& /*abort*/, const Record& /*record*/) {
    return {.is_routine = true, .text = "Aborting the open metadata transaction"};
  }

  const image::Image& own_;
  image::Image running_;
};

}  // namespace

ChangeList list_changes(std::span<const StoredBatch> batches, const image::Image& own, const image::Image& remaining) {
  ChangeLister lister(own, remaining);
  for (const StoredBatch& batch : batches) {
    if (batch.is_from_recovery) continue;
    if (batch.voters) {
      std::vector<NodeId> ids;
      for (const auto& [id, voter] : *batch.voters) ids.push_back(id);
      lister.changes.push_back({batch.base, true, fmt::format("Setting the voters to [{}]", fmt::join(ids, ", "))});
    }
    Offset offset = batch.base;
    for (const auto& record : batch.records) lister.add(record, std::exchange(offset, offset + 1));
  }
  return std::move(lister.changes);
}

ChangeList list_differences(const image::Image& own, const image::Image& remaining) {
  if (own.empty()) return {};
  std::set<std::string, std::less<>> kept;
  if (!remaining.empty()) image::snapshot_records(remaining, [&](BytesView value) { kept.emplace(as_text(value)); });
  ChangeLister lister(own, remaining);
  image::snapshot_records(own, [&](BytesView value) {
    if (kept.contains(as_text(value))) return;
    if (const auto record = image::decode_metadata_record(value)) lister.add(*record, std::nullopt);
  });
  return std::move(lister.changes);
}

std::string change_lines(const ChangeList& changes) {
  std::string text;
  for (const ListedChange& change : changes)
    text += change.offset ? fmt::format("  {}: {}\n", *change.offset, change.text) : fmt::format("  {}\n", change.text);
  return text;
}

}  // namespace castellan::quorum
