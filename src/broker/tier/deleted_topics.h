// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Decides which topics of the catalog are deleted, and whether this broker deletes their remote segments.
//
// As in Apache Kafka, a partition's last leader does that. It may be down or give up, so the leader of the metadata
// partition takes over when no segment has gone between two passes. That broker may lack the evidence, so after ten
// such passes every broker that has it takes over.
//
// A topic that the image lacks may also be new, or may have been lost with the end of the metadata log. The bucket may
// then have its only copy. So this needs evidence: the topic was in an earlier image of this process, this node's
// metadata log has its RemoveTopicRecord, or the catalog records the deletion.
//
// Owner: RemoteLogManager. Reactor 0.

#pragma once

#include "broker/tier/services.h"

namespace castellan::tier {

class DeletedTopics {
 public:
  explicit DeletedTopics(Services& services) : services_(services) {}

  // Remembers the topics that the image no longer has. A topic's first catalog record can come after its deletion.
  void on_image();
  // The partition has a new record in the catalog.
  void on_changed(const TopicIdPartition& id);
  // This broker led the partition until its replica was removed.
  void on_leader_removed(const TopicIdPartition& id);
  // Once per pass. It asks for a visit of each partition that this broker deletes.
  void run_pass();
  bool is_deleted_here(const TopicIdPartition& id) const { return deleted_here_.contains(id); }

 private:
  struct Topic {
    bool has_existed = false;
    int searches = 0;
    MonotonicTime next_search{INT64_MIN};
    std::optional<MonotonicTime> empty_since;  // It has had no remote segment since that pass.
  };

  struct Progress {
    size_t segments = 0;  // at the last pass
    int stalled_passes = 0;
  };

  // Without evidence it may begin a search, and a later call has the result.
  bool is_deleted(const TopicIdPartition& id);
  void load(const TopicIdPartition& id);
  void search();
  void on_searched(const std::set<TopicIdPartition>& searched, const std::set<TopicId>& deleted);

  Services& services_;
  PersistentMap<TopicId, image::Topic> image_topics_;  // at the last on_image
  std::map<TopicId, Topic> topics_;
  std::set<TopicIdPartition> deleted_here_;
  std::map<TopicIdPartition, Progress> progress_;  // of deleted partitions
  std::set<TopicIdPartition> loading_;
  std::set<TopicIdPartition> unsearched_;
  bool is_searching_ = false;
};

}  // namespace castellan::tier
