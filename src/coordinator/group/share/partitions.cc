// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/group/share/partitions.h"

namespace castellan::group::share {

namespace {

void record_topics(Edit& edit, const SharedTopics& topics) {
  if (topics == edit.group().shared_topics) return;
  edit.write(GroupPart::SHARED_TOPICS, "", shared_topics_value(topics));
  edit.soft().metadata_revision = 0;  // what can be assigned has changed
}

// Gathers a change and what the group is to record of it.
class Intent {
 public:
  explicit Intent(Edit& edit) : edit_(edit), topics_(edit.group().shared_topics) {}

  void initialize(const Uuid& id, const std::string& name, int32_t partition, int64_t start_offset) {
    SharedTopic& topic = topics_[id];
    topic.name = name;
    topic.initializing.insert(partition);
    topic.deleting = false;
    change_.topics[id][partition].start_offset = start_offset;
  }

  void remove(const Uuid& id) {
    change_.deletes = true;
    if (change_.topics.contains(id)) return;
    const SharedTopic topic = *topics_.find(id);
    topics_.erase(id);
    const auto name = edit_.metadata.topic_name(id);
    // Which partitions an earlier attempt has left is not recorded.
    for (int32_t partition = 0, end = name ? edit_.metadata.partition_count(*name) : 0; partition < end; ++partition)
      if (topic.deleting || topic.initializing.contains(partition) || topic.initialized.contains(partition))
        change_.topics[id].try_emplace(partition);
    if (change_.topics.contains(id)) topics_.set(id, {topic.name, {}, {}, true});
  }

  ShareStateChange record() {
    record_topics(edit_, topics_);
    change_.group = edit_.group().id;
    change_.state_epoch = edit_.group().header.epoch;
    return std::move(change_);
  }

 private:
  Edit& edit_;
  SharedTopics topics_;
  ShareStateChange change_;
};

// Null when the topic is not part of the change, or all of it has succeeded.
const Error* first_failure(const ShareStateChange& done, const Uuid& id) {
  if (const auto topic = done.topics.find(id); topic != done.topics.end())
    for (const auto& [index, partition] : topic->second)
      if (partition.failure) return &*partition.failure;
  return nullptr;
}

// Tools print it.
Error unknown_partition() {
  return {ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, "This server does not host this topic-partition."};
}

}  // namespace

ShareStateChange begin_initializing(Edit& edit) {
  Intent intent(edit);
  for (const auto& [name, subscribers] : edit.group().index.topics) {
    const Uuid id = edit.metadata.topic_id(name);
    const int32_t partitions = edit.metadata.partition_count(name);
    const SharedTopic* known = edit.group().shared_topics.find(id);
    if (known && std::cmp_greater_equal(known->initialized.size(), partitions)) continue;
    // All of a partition that is added to a topic in use is new to the group. Else share.auto.offset.reset decides.
    const bool is_in_use = known && !known->initialized.empty();
    for (int32_t partition = 0; partition < partitions; ++partition)
      if (!is_in_use || !known->initialized.contains(partition))
        intent.initialize(id, name, partition, is_in_use ? 0 : -1);
  }
  return intent.record();
}

ShareStateChange begin_change(Edit& edit, const wire::AlterShareGroupOffsetsRequest& request,
                              wire::AlterShareGroupOffsetsResponse& response) {
  edit.next_epoch(edit.group().header);  // fences what the partitions' leaders remember
  Intent intent(edit);
  for (const auto& topic : request.topics) {
    auto& result = response.responses.emplace_back();
    result.topic_name = topic.topic_name;
    result.topic_id = edit.metadata.topic_id(topic.topic_name);
    for (const auto& partition : topic.partitions) {
      result.partitions.emplace_back().partition_index = partition.partition_index;
      if (edit.metadata.has_partition(topic.topic_name, partition.partition_index))
        intent.initialize(result.topic_id, topic.topic_name, partition.partition_index, partition.start_offset);
      else set_error(result.partitions.back(), unknown_partition());
    }
  }
  return intent.record();
}

ShareStateChange begin_change(Edit& edit, const wire::DeleteShareGroupOffsetsRequest& request,
                              wire::DeleteShareGroupOffsetsResponse& response) {
  Intent intent(edit);
  std::set<std::string_view> seen;
  for (const auto& topic : request.topics) {
    if (!seen.insert(topic.topic_name).second) continue;
    auto& result = response.responses.emplace_back();
    result.topic_name = topic.topic_name;
    const Uuid id = edit.metadata.topic_id(topic.topic_name);
    if (id.is_zero()) {
      set_error(result, unknown_partition());
    } else if (!edit.group().shared_topics.contains(id)) {
      set_error(result, {ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, "There is no offset information to delete."});
    } else {
      result.topic_id = id;
      intent.remove(id);
    }
  }
  return intent.record();
}

ShareStateChange begin_deleting_all(Edit& edit) {
  Intent intent(edit);
  for (const auto& topic : edit.group().shared_topics) intent.remove(topic.key);
  return intent.record();
}

void finish(Edit& edit, const ShareStateChange& done) {
  SharedTopics topics = edit.group().shared_topics;
  for (const auto& [id, partitions] : done.topics) {
    if (first_failure(done, id)) continue;
    if (done.deletes) topics.erase(id);
    SharedTopic* topic = topics.mutate(id);
    if (!topic) continue;
    for (const auto& [index, partition] : partitions) {
      topic->initializing.erase(index);
      topic->initialized.insert(index);
    }
  }
  record_topics(edit, topics);
}

bool report_failures(const ShareStateChange& done, ResponseBody& response) {
  std::map<Uuid, Error> failures;
  for (const auto& topic : done.topics)
    if (const Error* failure = first_failure(done, topic.first)) failures[topic.first] = *failure;
  if (failures.empty()) return false;
  if (auto* altered = std::get_if<wire::AlterShareGroupOffsetsResponse>(&response)) {
    for (auto& topic : altered->responses)
      for (auto& partition : topic.partitions)
        if (partition.error_code == 0 && failures.contains(topic.topic_id))
          set_error(partition, failures[topic.topic_id]);
  } else if (auto* deleted = std::get_if<wire::DeleteShareGroupOffsetsResponse>(&response)) {
    for (auto& topic : deleted->responses)
      if (failures.contains(topic.topic_id)) set_error(topic, failures[topic.topic_id]);
  } else {
    set_error(std::get<wire::DeleteGroupsResponse>(response).results.front(), failures.begin()->second);
  }
  return true;
}

void forget_topics(Edit& edit, std::span<const DeletedTopic> deleted) {
  SharedTopics topics = edit.group().shared_topics;
  for (const DeletedTopic& topic : deleted) topics.erase(topic.id);
  record_topics(edit, topics);
}

}  // namespace castellan::group::share
