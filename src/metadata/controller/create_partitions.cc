// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include <map>

#include "metadata/controller/new_partitions.h"
#include "metadata/controller/replication_factor.h"
#include "metadata/controller/topic_policy.h"
#include "metadata/controller/topics.h"
#include "metadata/image/snapshot.h"
#include "protocol/wire/messages/create_partitions_request.h"
#include "protocol/wire/messages/create_partitions_response.h"

namespace castellan::controller {

namespace {

using GrowingTopic = wire::CreatePartitionsRequest::CreatePartitionsTopic;

Result<std::vector<PartitionState>> manual_partitions(const Context& context, const GrowingTopic& topic, int32_t first_index, size_t replication_factor) {
  std::vector<PartitionState> partitions;
  for (const auto& assignment : *topic.assignments) {
    TRY_VOID(validate_assignment(context, assignment.broker_ids, replication_factor));
    auto state = new_partition(context, node_ids(assignment.broker_ids));
    if (!state) {
      return fail(ErrorCode::INVALID_REPLICA_ASSIGNMENT,
                  "All brokers specified in the manual partition assignment for partition {} are fenced or in controlled shutdown.",
                  first_index + static_cast<int32_t>(partitions.size()));
    }
    partitions.push_back(std::move(*state));
  }
  return partitions;
}

// A broker that cannot create a partition's folder takes its log directory offline. A new topic has too few partitions for that.
Result<void> check_folder_name(const GrowingTopic& topic) {
  constexpr size_t max_file_name_bytes = 255;
  const size_t bytes = fmt::formatted_size("{}-{}", topic.name, topic.count - 1);
  if (bytes <= max_file_name_bytes) return {};
  return fail(ErrorCode::INVALID_PARTITIONS, "The folder name of partition {} would have {} characters, and the limit is {}. Use fewer partitions, or a topic with a shorter name.",
              topic.count - 1, bytes, max_file_name_bytes);
}

// A partition that is being reassigned counts with the replicas that it will keep.
size_t target_replication_factor(const image::Topic& topic, const GrowingTopic& growing) {
  std::vector<size_t> factors;
  for (const auto& [index, partition] : topic.partitions) factors.push_back(partition.replicas().size() - partition.removing().size());
  // An operator's assignment may follow any of the partitions.
  const size_t given = growing.assignments && !growing.assignments->empty() ? growing.assignments->front().broker_ids.size() : 0;
  if (std::ranges::contains(factors, given)) return given;
  return usual_replication_factor(std::move(factors));
}

Result<MetadataRecords> add_partitions(const Context& context, const GrowingTopic& topic) {
  const image::Topic* found = context.image.topics.by_name(topic.name);
  if (found == nullptr) return unexpected(error_of(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION));
  const auto current = static_cast<int32_t>(found->partitions.size());
  if (topic.count == current) return fail(ErrorCode::INVALID_PARTITIONS, "Topic already has {} partition(s).", current);
  if (topic.count < current) {
    return fail(ErrorCode::INVALID_PARTITIONS, "The topic {} currently has {} partition(s); {} would not be an increase.", topic.name, current, topic.count);
  }
  TRY_VOID(check_folder_name(topic));
  TRY_VOID(topic_policy(context).check_partitions(topic.name, current, topic.count));
  const int32_t additional = topic.count - current;
  if (topic.assignments && topic.assignments->size() != static_cast<size_t>(additional)) {
    return fail(ErrorCode::INVALID_REPLICA_ASSIGNMENT, "Attempted to add {} additional partition(s), but only {} assignment(s) were specified.", additional,
                topic.assignments->size());
  }
  if (additional > static_cast<int32_t>(records_per_request_max)) {
    return fail(ErrorCode::POLICY_VIOLATION, "Excessively large number of partitions per request.");
  }
  if (current == 0) return fail(ErrorCode::UNKNOWN_SERVER_ERROR, "Topic {} has no partitions in the metadata, so none can be added", topic.name);
  const size_t replication_factor = target_replication_factor(*found, topic);
  TRY(const auto partitions, topic.assignments ? manual_partitions(context, topic, current, replication_factor)
                                               : place_partitions(context, additional, static_cast<int16_t>(replication_factor)));
  TRY_VOID(context.charge_mutations(partitions.size()));
  MetadataRecords records;
  for (size_t i = 0; i < partitions.size(); ++i) {
    records.push_back(image::partition_record({found->id, current + static_cast<int32_t>(i)}, partitions[i], context.metadata_version(), context.elr_enabled()));
  }
  return records;
}

}  // namespace

ControllerResult create_partitions(const Context& context, const wire::CreatePartitionsRequest& request) {
  ControllerResult result{.atomic = true, .validate_only = request.validate_only};
  wire::CreatePartitionsResponse response;
  const auto answer = [&](const std::string& name, const Error& error) {
    auto& out = response.results.emplace_back();
    out.name = name;
    out.error_code = number(error.code);
    if (error.code != ErrorCode::NONE) out.error_message = error.message;
  };
  std::map<std::string, int> times;
  for (const GrowingTopic& topic : request.topics) ++times[topic.name];
  for (const auto& [name, count] : times) {
    if (count > 1) answer(name, {ErrorCode::INVALID_REQUEST, "Duplicate topic name."});
  }
  for (const GrowingTopic& topic : request.topics) {
    if (result.records.size() > records_per_request_max) break;  // the whole request is refused
    if (times[topic.name] > 1) continue;
    if (!context.allowed(AclOperation::ALTER, AclResourceType::TOPIC, topic.name)) {
      answer(topic.name, error_of(ErrorCode::TOPIC_AUTHORIZATION_FAILED));
      continue;
    }
    auto records = add_partitions(context, topic);
    if (!records) {
      answer(topic.name, records.error());
      continue;
    }
    std::ranges::move(*records, std::back_inserter(result.records));
    answer(topic.name, {ErrorCode::NONE, {}});
  }
  response.throttle_time_ms = context.throttle_ms();
  result.reply = Reply::of(std::move(response));
  return result;
}

}  // namespace castellan::controller
