// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A broker's copy of __remote_log_metadata (doc/internals/formats/remote-log-metadata.md). It follows the committed
// records of all partitions from their leaders, which may be this broker or Apache Kafka's, and it writes new records.
//
//   topic.catch_up(partition, [&] { decide(topic.catalog().of(partition)); });
//   topic.publish(segment, [&](Result<void> result) { ... });
//
// If the topic is deleted or loses committed records, the catalog forgets what the topic no longer has. The affected
// partitions are then not loaded until the topic has been read again.
//
// The catalog has only a summary of a partition whose replicas are on other brokers. catch_up() loads its segments by a
// replay of its metadata partition.
//
// Reactor 0, unless a function says otherwise. No callback runs inside the call that passes it, under the mutex, or
// after stop().

#pragma once

#include <shared_mutex>

#include "broker/tier/lineage_records.h"
#include "broker/tier/metadata_reader.h"
#include "broker/tier/metadata_writer.h"
#include "protocol/wire/messages/create_topics_request.h"
#include "remote/catalog/catalog.h"

namespace castellan::tier {

struct MetadataTopicSettings {
  int32_t partitions = 50;
  int16_t replication_factor = 3;
  int32_t min_isr = 2;
  int64_t retention_ms = -1;
};

// The settings with which the topic is created.
std::map<std::string, std::string> metadata_topic_configs(const MetadataTopicSettings& settings);

class MetadataTopic : private MetadataReader::Listener {
 public:
  using CreateTopic = std::function<void(wire::CreateTopicsRequest::CreatableTopic)>;
  MetadataTopic(store::Context& context, coordinator::Peers& peers, MetadataTopicSettings settings,
                CreateTopic create_topic);

  // It creates the topic when enough brokers are unfenced, and tries again until the topic exists.
  void start();
  void on_image();
  void stop();

  // It runs after that partition's segments have changed, once for several records.
  std::function<void(const TopicIdPartition&)> on_changed;

  // Calls `done` once the catalog has every record of that partition that is committed now. It keeps trying through
  // leader changes, and has no timeout. Many calls share one request.
  void catch_up(const TopicIdPartition& partition, std::function<void()> done);
  // Its metadata partition has been read to its end, and it is no summary. Any reactor, with or without lock(). The
  // result describes catalog() only for a caller that already holds lock(), or runs on reactor 0.
  bool is_loaded(const TopicIdPartition& partition) const;
  // Its metadata partition has been read to its end. It may be a summary.
  bool has_read(const TopicIdPartition& partition) const;
  bool has_read_all() const { return !loaded_.empty() && !std::ranges::contains(loaded_, false); }
  // After a success the record is committed, and the catalog has applied it or dropped it as an invalid transition.
  // It retries for 30 s. After an error the record may still be committed later.
  void publish(const catalog::RemoteSegment& segment, io::Done<> done, const catalog::Headers& headers = {});
  void publish_lineage(const LineageRecord& record, io::Done<> done);
  // Returns null until the metadata partition of these records has been read.
  const LineageRecords* lineages() const { return has_read(lineage_partition()) ? &lineages_ : nullptr; }
  // Publishes whether another cluster continues that lineage, unless the topic already says so. An error is not
  // reported, and the next call tries again.
  void record_lineage(const Uuid& lineage, bool is_foreign);
  // It keeps only a summary of the partitions that have left this broker, unless they are still in use.
  void unload(const std::function<bool(const TopicIdPartition&)>& is_in_use);
  // The index of that partition's metadata partition. It is 0 while the topic does not exist.
  int32_t index_of(const TopicIdPartition& partition) const;
  // This broker leads that partition's metadata partition.
  bool leads_metadata_of(const TopicIdPartition& partition) const;

  const catalog::Catalog& catalog() const { return catalog_; }
  // The other reactors hold this while they use catalog(). They take no partition lock meanwhile.
  std::shared_lock<std::shared_mutex> lock() const { return std::shared_lock(catalog_mutex_); }

 private:
  // The callers of catch_up() that wait for the segments of a summary.
  using Loads = std::multimap<TopicIdPartition, std::function<void()>>;

  // The records of lineages name this partition. No broker keeps its segments, so other programs skip them.
  TopicIdPartition lineage_partition() const { return {leaders_.topic_id(), 0}; }
  void create_if_missing();
  bool needs_segments(const TopicIdPartition& partition) const;
  void start_loads();
  void finish_loads(const std::vector<TopicIdPartition>& partitions);

  // MetadataReader::Listener
  Result<void> on_record(const record::Record& record, bool is_replayed) override;
  void on_loaded(int32_t index) override;
  void on_lost(std::optional<int32_t> index) override;
  void after_records() override;

  store::Context& context_;
  const MetadataTopicSettings settings_;
  CreateTopic create_topic_;
  MetadataLeaders leaders_;
  MetadataReader reader_;
  MetadataWriter writer_;
  std::optional<Deadlines::Id> next_creation_;
  int failed_creations_ = 0;
  std::set<TopicIdPartition> changed_;  // on_changed has not run for these yet
  Loads waiting_loads_;
  Loads running_loads_;
  LineageRecords lineages_;

  mutable std::shared_mutex catalog_mutex_;
  catalog::Catalog catalog_;
  mutable std::mutex loaded_mutex_;
  std::vector<bool> loaded_;               // by metadata partition
  std::set<TopicIdPartition> incomplete_;  // summaries, and those that are being loaded
};

}  // namespace castellan::tier
