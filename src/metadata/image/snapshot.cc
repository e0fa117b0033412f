// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/image/snapshot.h"

#include <algorithm>

#include "metadata/image/endpoints.h"
#include "metadata/image/partition_record_bytes.h"
#include "protocol/wire/writer.h"

namespace castellan::image {

namespace {

template <class Number, class Id>
void assign(std::vector<Number>& numbers, const std::vector<Id>& ids) {
  numbers.resize(ids.size());
  std::ranges::transform(ids, numbers.begin(), &Id::value);
}

std::vector<Uuid> plain(const std::vector<DirectoryId>& directories) {
  std::vector<Uuid> ids;
  assign(ids, directories);
  return ids;
}

template <class To>
std::vector<To> features_as(const SupportedFeatures& from) {
  std::vector<To> to;
  for (const auto& [name, range] : from) {
    To& out = to.emplace_back();
    out.name = name;
    out.min_supported_version = range.min;
    out.max_supported_version = range.max;
  }
  return to;
}

class Snapshot {
 public:
  Snapshot(const Image& image, const RecordSink& sink) : image_(image), sink_(sink), version_(image.features.version_or_minimum()) {}

  std::vector<std::string> write() {
    features();
    cluster();
    topics();
    configs();
    client_quotas();
    if (image_.next_producer_id >= 0) {
      wire::ProducerIdsRecord record;
      record.broker_id = -1;
      record.next_producer_id = image_.next_producer_id;
      put(std::move(record));
    }
    acls();
    scram();
    delegation_tokens();
    return std::move(losses_);
  }

 private:
  void put(const MetadataRecord& record) {
    writer_.clear();
    encode_metadata_record(record, writer_);
    sink_(writer_.written());
  }
  void put(wire::AnyMetadataRecord message) { put(MetadataRecord{.version = 0, .message = std::move(message)}); }
  void lose(std::string what) {
    losses_.push_back(fmt::format("metadata.version {} cannot hold {}", version_.name(), what));
  }

  void features() {
    if (image_.features.metadata_version) put_feature(metadata_version_feature, version_.level());  // first: readers need it for the rest
    for (const auto& [name, level] : image_.features.levels) put_feature(name, level);
  }

  void put_feature(std::string_view name, int16_t level) {
    wire::FeatureLevelRecord record;
    record.name = name;
    record.feature_level = level;
    put(std::move(record));
  }

  void cluster() {
    for (const auto& [id, broker] : image_.cluster.brokers) {
      put(broker_record(broker, version_));
      if (broker.cordoned_log_dirs && !version_.cordoned_log_dirs_supported()) lose(fmt::format("the cordoned log directories of broker {}", id));
      if (!broker.log_dirs.empty() && !version_.directory_assignment_supported()) lose(fmt::format("the log directories of broker {}", id));
      if (broker.is_migrating_zk_broker && !version_.migration_supported()) lose(fmt::format("that broker {} is migrating", id));
    }
    for (const auto& [id, controller] : image_.cluster.controllers) {
      if (version_.controller_registration_supported()) put(controller_record(controller));
      else lose(fmt::format("the registration of controller {}", id));
    }
  }

  void topics() {
    PartitionRecordBytes partition_record(version_, image_.features.elr_enabled());
    // Topics lie anywhere in memory, and waiting for them was half of the work: each is asked for, step by step, while those before it are written.
    constexpr int steps = 4, topics_per_step = 2;
    std::array<PersistentMap<TopicId, Topic>::Iterator, steps> ahead;
    for (int step = 0; step < steps; ++step) {
      ahead[step] = image_.topics.by_id.begin();
      for (int i = 0; i < (steps - step) * topics_per_step && ahead[step] != std::default_sentinel; ++i) ++ahead[step];
    }
    for (const auto& [id, topic] : image_.topics.by_id) {
      for (int step = 0; step < steps; ++step) {
        if (ahead[step] == std::default_sentinel) continue;
        ahead[step]->value.partitions.prefetch(step);
        ++ahead[step];
      }
      wire::TopicRecord record;
      record.name = topic.name;
      record.topic_id = id.value;
      put(std::move(record));
      for (const auto& [index, partition] : topic.partitions) {
        sink_(partition_record.of({id, index}, partition));
        if (!version_.directory_assignment_supported() && partition.directories() != std::vector(partition.replicas().size(), directory_migrating)) {
          lose(fmt::format("the directories of {}-{}", topic.name, index));
        }
      }
    }
  }

  void configs() {
    for (const auto& [resource, settings] : image_.configs.resources) {
      for (const auto& [name, value] : *settings.map) {
        wire::ConfigRecord record;
        record.resource_type = resource.type;
        record.resource_name = resource.name;
        record.name = name;
        record.value = value;
        put(std::move(record));
      }
    }
  }

  void client_quotas() {
    for (const auto& [entity, quotas] : image_.client_quotas) {
      for (const auto& [key, value] : quotas) {
        wire::ClientQuotaRecord record;
        for (const auto& [type, name] : entity) {
          auto& part = record.entity.emplace_back();
          part.entity_type = type;
          part.entity_name = name;
        }
        record.key = key;
        record.value = value;
        put(std::move(record));
      }
    }
  }

  void acls() {
    for (const auto& [id, acl] : image_.acls) {
      wire::AccessControlEntryRecord record;
      record.id = id;
      record.resource_type = acl.resource_type;
      record.resource_name = acl.resource_name;
      record.pattern_type = acl.pattern_type;
      record.principal = acl.principal;
      record.host = acl.host;
      record.operation = acl.operation;
      record.permission_type = acl.permission_type;
      put(std::move(record));
    }
  }

  void scram() {
    if (!version_.scram_supported() && !image_.scram.empty()) return lose("SCRAM credentials");
    for (const auto& [user, credential] : image_.scram) {
      wire::UserScramCredentialRecord record;
      record.name = user.name;
      record.mechanism = user.mechanism;
      record.salt = credential.salt;
      record.stored_key = credential.stored_key;
      record.server_key = credential.server_key;
      record.iterations = credential.iterations;
      put(std::move(record));
    }
  }

  void delegation_tokens() {
    if (!version_.delegation_tokens_supported() && !image_.delegation_tokens.empty()) return lose("delegation tokens");
    for (const auto& [id, token] : image_.delegation_tokens) {
      wire::DelegationTokenRecord record;
      record.owner = token.owner;
      record.requester = token.requester;
      record.renewers = token.renewers;
      record.issue_timestamp = token.issued.milliseconds;
      record.max_timestamp = token.max.milliseconds;
      record.expiration_timestamp = token.expires.milliseconds;
      record.token_id = id;
      put(std::move(record));
    }
  }

  const Image& image_;
  const RecordSink& sink_;
  const MetadataVersion version_;
  wire::Writer writer_;
  std::vector<std::string> losses_;
};

}  // namespace

std::vector<std::string> snapshot_records(const Image& image, const RecordSink& sink) { return Snapshot(image, sink).write(); }

MetadataRecord partition_record(const PartitionKey& key, const PartitionState& state, MetadataVersion version, bool elr_enabled) {
  MetadataRecord record;
  set_partition_record(record, key, state, version, elr_enabled);
  return record;
}

void set_partition_record(MetadataRecord& into, const PartitionKey& key, const PartitionState& state, MetadataVersion version, bool elr_enabled) {
  into.version = version.partition_record_version();
  auto* there = std::get_if<wire::PartitionRecord>(&into.message);
  wire::PartitionRecord& record = there != nullptr ? *there : into.message.emplace<wire::PartitionRecord>();
  record.partition_id = key.partition;
  record.topic_id = key.topic.value;
  assign(record.replicas, state.replicas);
  assign(record.isr, state.isr);
  assign(record.removing_replicas, state.removing);
  assign(record.adding_replicas, state.adding);
  record.leader = state.leader.value;
  record.leader_recovery_state = static_cast<int8_t>(state.recovery);
  record.leader_epoch = state.leader_epoch.value;
  record.partition_epoch = state.partition_epoch;
  record.directories.clear();
  if (version.directory_assignment_supported()) {
    assign(record.directories, state.directories);
    if (record.directories.empty()) record.directories.resize(state.replicas.size(), directory_migrating.value);
  }
  const bool with_elr = elr_enabled && version.elr_supported();
  record.eligible_leader_replicas.reset();
  record.last_known_elr.reset();
  if (with_elr && !state.elr.empty()) assign(record.eligible_leader_replicas.emplace(), state.elr);
  if (with_elr && !state.last_known_elr.empty()) assign(record.last_known_elr.emplace(), state.last_known_elr);
  record.unknown_tagged_fields.clear();
}

MetadataRecord broker_record(const BrokerRegistration& broker, MetadataVersion version) {
  wire::RegisterBrokerRecord record;
  record.broker_id = broker.id.value;
  record.is_migrating_zk_broker = broker.is_migrating_zk_broker && version.migration_supported();
  record.incarnation_id = broker.incarnation_id.value;
  record.broker_epoch = broker.epoch.value;
  record.end_points = endpoints_as<wire::RegisterBrokerRecord::BrokerEndpoint>(broker.endpoints);
  record.features = features_as<wire::RegisterBrokerRecord::BrokerFeature>(broker.features);
  record.rack = broker.rack;
  record.fenced = broker.fenced;
  record.in_controlled_shutdown = broker.in_controlled_shutdown;
  if (version.directory_assignment_supported()) record.log_dirs = plain(broker.log_dirs);
  if (version.cordoned_log_dirs_supported() && broker.cordoned_log_dirs) record.cordoned_log_dirs = plain(*broker.cordoned_log_dirs);
  return {.version = version.register_broker_record_version(), .message = std::move(record)};
}

MetadataRecord controller_record(const ControllerRegistration& controller) {
  wire::RegisterControllerRecord record;
  record.controller_id = controller.id.value;
  record.incarnation_id = controller.incarnation_id.value;
  record.zk_migration_ready = controller.zk_migration_ready;
  record.end_points = endpoints_as<wire::RegisterControllerRecord::ControllerEndpoint>(controller.endpoints);
  record.features = features_as<wire::RegisterControllerRecord::ControllerFeature>(controller.features);
  return {.version = 0, .message = std::move(record)};
}

}  // namespace castellan::image
