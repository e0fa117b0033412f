// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/metadata_changes.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "common/base/planted_fault.h"
#include "common/config/alter.h"
#include "common/config/log_word.h"
#include "metadata/image/metadata_batch.h"
#include "metadata/raft/control_records.h"
#include "protocol/record/reader.h"

namespace castellan::quorum {
namespace {

constexpr size_t listed_changes_max = 20;

template <class... Types>
bool is_any_of(const image::MetadataRecord& record) {
  return (std::holds_alternative<Types>(record.message) || ...);
}

// Each process registers again, and its heartbeats decide on its fencing. What that does to a partition is a
// PartitionChangeRecord, which counts.
bool is_renewed_by_nodes(const image::MetadataRecord& record) {
  return is_any_of<wire::RegisterBrokerRecord, wire::BrokerRegistrationChangeRecord, wire::FenceBrokerRecord,
                   wire::UnfenceBrokerRecord, wire::RegisterControllerRecord>(record);
}

bool is_unsafe_to_lose(const image::MetadataRecord& record) {
  if (const auto* whole = std::get_if<wire::PartitionRecord>(&record.message)) return whole->partition_epoch > 0;
  const auto* change = std::get_if<wire::PartitionChangeRecord>(&record.message);
  if (!change) return is_any_of<wire::ProducerIdsRecord>(record);
  return change->leader != wire::PartitionChangeRecord{}.leader || change->isr || change->replicas;
}

std::string setting_text(const wire::ConfigRecord& setting) {
  const config::ResourceType type{setting.resource_type};
  const std::string value =
      setting.value ? config::log_word(config::loggable_value(type, setting.name, *setting.value)) : "(deleted)";
  return fmt::format("{}={} of {}", config::log_word(setting.name), value, config::log_word(setting.resource_name));
}

std::string subject_of(const image::MetadataRecord& record) {
  if (const auto* topic = std::get_if<wire::TopicRecord>(&record.message)) return config::log_word(topic->name);
  if (const auto* removal = std::get_if<wire::RemoveTopicRecord>(&record.message))
    return fmt::format("{}", removal->topic_id);
  if (const auto* level = std::get_if<wire::FeatureLevelRecord>(&record.message)) return config::log_word(level->name);
  if (const auto* setting = std::get_if<wire::ConfigRecord>(&record.message)) return setting_text(*setting);
  return {};
}

bool is_no_op_batch(const record::BatchView& batch) {
  static const Bytes no_op = image::encode_metadata_record({.version = 0, .message = wire::NoOpRecord{}});
  if (batch.is_control()) return false;
  record::RecordReader reader(batch);
  for (record::Record record;;) {
    const auto more = reader.next(record);
    if (!more || !*more) return more.has_value();
    if (!std::ranges::equal(record.value.value_or(BytesView()), no_op)) return false;
  }
}

}  // namespace

bool has_only_no_ops(BytesView batches) {
  record::BatchScanner scanner(batches);
  while (const auto batch = scanner.next().value_or(std::nullopt)) {
    if (!is_no_op_batch(*batch)) return false;
  }
  return scanner.position() == batches.size();
}

bool changes_metadata(const image::MetadataRecord& record) {
  const bool is_no_op = is_any_of<wire::NoOpRecord>(record) && !planted(Fault::no_op_tail_refused);
  return !is_no_op && !is_renewed_by_nodes(record);
}

NodeId unfenced_broker(const image::MetadataRecord& record) {
  if (const auto* unfencing = std::get_if<wire::UnfenceBrokerRecord>(&record.message)) return NodeId{unfencing->id};
  const auto* change = std::get_if<wire::BrokerRegistrationChangeRecord>(&record.message);
  return change && change->fenced == -1 ? NodeId{change->broker_id} : no_node;
}

Result<void> MetadataChanges::add(const record::BatchView& batch) {
  if (batch.is_control()) {
    TRY(const auto control, raft::decode_control_batch(batch));
    if (control.kraft_version) note({.type = "KRaftVersionRecord", .offset = control.kraft_version_offset->value});
    if (control.voters) note({.type = "VotersRecord", .offset = control.voters_offset->value});
    return {};
  }
  return image::visit_metadata_batch(batch, [&](const image::MetadataRecord& decoded, Offset offset) {
    if (!changes_metadata(decoded)) return;
    needs_recovery_ |= is_unsafe_to_lose(decoded);
    note({.type = std::string(image::record_name(decoded)), .subject = subject_of(decoded), .offset = offset.value});
  });
}

void MetadataChanges::note(Run change) {
  if (unlisted_ == 0 && !runs_.empty() && runs_.back().type == change.type && runs_.back().subject == change.subject) {
    ++runs_.back().count;
  } else if (runs_.size() < listed_changes_max) {
    runs_.push_back(std::move(change));
  } else {
    ++unlisted_;
  }
}

std::string MetadataChanges::text() const {
  std::vector<std::string> parts;
  for (const Run& run : runs_) {
    const std::string subject = run.subject.empty() ? "" : " " + run.subject;
    parts.push_back(run.count == 1 ? fmt::format("{}{} at {}", run.type, subject, run.offset)
                                   : fmt::format("{} {}s{} from {}", run.count, run.type, subject, run.offset));
  }
  if (unlisted_ > 0) parts.push_back(fmt::format("and {} more", unlisted_));
  return fmt::format("{}", fmt::join(parts, ", "));
}

}  // namespace castellan::quorum
