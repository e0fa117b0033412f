// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Decides which topics of the catalog are deleted, so that their remote segments may go.
//
// A topic that the image lacks may also be new, or may have been lost with the end of the metadata log. The bucket may
// then have its only copy. So this needs evidence: the topic was in an earlier image of this process, or this node's
// metadata log has its RemoveTopicRecord.
//
// Owner: RemoteLogManager. Reactor 0.

#pragma once

#include "broker/tier/services.h"

namespace castellan::tier {

class DeletedTopics {
 public:
  explicit DeletedTopics(Services& services) : services_(services) {}

  // For a partition of the catalog. Without evidence it may begin a search, and a later call has the result.
  bool is_deleted(const TopicIdPartition& id);
  // It drops what it knows of all other topics.
  void keep_only(const std::set<TopicId>& topics);

 private:
  struct Topic {
    bool has_existed = false;
    int searches = 0;
    MonotonicTime next_search{INT64_MIN};
  };

  void search();
  void on_searched(const std::set<TopicIdPartition>& searched, const std::set<TopicIdPartition>& deleted);

  Services& services_;
  std::map<TopicId, Topic> topics_;
  std::set<TopicIdPartition> unsearched_;
  bool is_searching_ = false;
};

}  // namespace castellan::tier
