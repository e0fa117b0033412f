// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The metadata records of a plan. The first active controller appends the bootstrap records to its empty log.

#include "common/config/alter.h"
#include "log/metadata_snapshot.h"
#include "metadata/image/metadata_record.h"
#include "metadata/image/metadata_version.h"
#include "protocol/wire/record_frame.h"
#include "tools/restore/plan.h"

namespace castellan::cli::restore {
namespace {

// The restored broker is the whole ISR. The other replicas start their logs from the remote tier.
wire::PartitionRecord restored_partition(const Plan& plan, const Plan::Topic& topic, int32_t index, size_t rotation,
                                         image::MetadataVersion version) {
  wire::PartitionRecord record;
  record.topic_id = topic.id.value;
  record.partition_id = index;
  for (size_t i = 0; i < plan.brokers.size(); ++i)
    record.replicas.push_back(plan.brokers[(rotation + i) % plan.brokers.size()]);
  record.isr.push_back(plan.restored_broker);
  record.leader = no_node.value;
  record.leader_epoch = topic.leader_epoch;
  record.partition_epoch = 0;
  if (version.directory_assignment_supported())
    record.directories.assign(plan.brokers.size(), directory_unassigned.value);
  return record;
}

image::MetadataRecords records_of_plan(const Plan& plan, image::MetadataVersion version) {
  image::MetadataRecords records;
  records.push_back(
      {0, wire::ProducerIdsRecord{.broker_id = plan.restored_broker, .next_producer_id = plan.next_producer_id}});
  size_t rotation = 0;
  for (const Plan::Topic& topic : plan.topics) {
    records.push_back({0, wire::TopicRecord{.name = topic.name, .topic_id = topic.id.value}});
    for (const auto& [key, value] : topic.configs) {
      records.push_back({0, wire::ConfigRecord{.resource_type = static_cast<int8_t>(config::ResourceType::TOPIC),
                                               .resource_name = topic.name,
                                               .name = key,
                                               .value = value}});
    }
    for (int32_t index = 0; index < topic.partitions; ++index)
      records.push_back(
          {version.partition_record_version(), restored_partition(plan, topic, index, rotation++, version)});
  }
  return records;
}

// It refuses a snapshot that has topics already.
Result<image::MetadataVersion> formatted_version(std::span<const Bytes> batches, const std::string& folder) {
  int16_t level = 0;
  for (const Bytes& bytes : batches) {
    const record::BatchView batch(bytes);
    if (batch.is_control()) continue;
    record::RecordReader reader(batch);
    for (record::Record record;;) {
      TRY(const bool has_more, reader.next(record));
      if (!has_more) break;
      TRY(const auto decoded, image::decode_metadata_record(record.value.value_or(BytesView{})));
      if (std::holds_alternative<wire::TopicRecord>(decoded.message))
        return fail(ErrorCode::INVALID_REQUEST, "{} has restored topics already; format it again for another plan",
                    folder);
      const auto* feature = std::get_if<wire::FeatureLevelRecord>(&decoded.message);
      if (feature != nullptr && feature->name == image::metadata_version_feature) level = feature->feature_level;
    }
  }
  if (level == 0)
    return fail(ErrorCode::INVALID_REQUEST, "{} has no metadata.version; format it with this release", folder);
  return image::MetadataVersion::from_level(level);
}

}  // namespace

Result<void> add_to_bootstrap_snapshot(const Plan& plan, const std::string& folder, Environment& environment) {
  constexpr size_t batch_bytes = 1 << 20;
  TRY(const auto reader, log::SnapshotReader::open(environment.files, folder, log::bootstrap_snapshot));
  std::vector<Bytes> batches;
  for (;;) {
    TRY(const auto batch, reader->next());
    if (!batch) break;
    batches.push_back(to_bytes(batch->bytes()));
  }
  TRY(const auto version, formatted_version(batches, folder));
  int64_t offset = record::BatchView(batches.back()).base_offset();
  batches.pop_back();  // That was the footer.

  const int64_t now = environment.clock.wall().milliseconds;
  const image::MetadataRecords records = records_of_plan(plan, version);
  for (auto next = records.begin(); next != records.end();) {
    record::BatchBuilder builder({.base_offset = offset, .leader_epoch = 0});
    for (; next != records.end() && builder.size() < batch_bytes; ++next, ++offset) {
      TRY(const Bytes value, wire::encode_metadata_record(next->message, next->version));
      builder.append(now, std::nullopt, BytesView(value));
    }
    batches.push_back(builder.finish());
  }
  batches.push_back(log::snapshot_footer_batch(log::bootstrap_snapshot, offset, now));

  TRY(const auto writer, log::SnapshotWriter::create(environment.files, folder, log::bootstrap_snapshot));
  uint64_t size = 0;
  for (const Bytes& batch : batches) size += batch.size();
  if (size > io::small_file_limit)
    return fail(ErrorCode::INVALID_REQUEST,
                "the plan has more partitions than a controller reads; restore fewer topics");
  for (const Bytes& batch : batches) TRY_VOID(writer->append(batch));
  return writer->freeze();
}

}  // namespace castellan::cli::restore
