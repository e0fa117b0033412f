// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The sizes, offsets and rates of all partitions, and the brokers' disks, collected in rounds:
//
//   ListOffsets (latest, earliest, earliest local) at each leader, and DescribeLogDirs at each broker
//
// What could not be asked stays unknown and is named in a note. A rate is the growth of the high watermark since a
// round that is a few seconds old.
//
// One loop, that of the contacts.

#pragma once

#include <set>

#include "common/base/topic_partition.h"
#include "server/web_ui/contacts.h"
#include "server/web_ui/facts.h"

namespace castellan::web_ui {

// Numbers are negative where they are not known.
struct Logs {
  struct Replica {
    NodeId broker;
    size_t directory = 0;  // Disk::position
    int64_t bytes = -1;
  };
  struct Partition {
    int64_t start = -1, end = -1;
    int64_t local_start = -1;  // at the leader of a tiered partition
    double records_per_second = -1;
    std::vector<Replica> replicas;  // those that their brokers have listed

    const Replica* replica(NodeId broker) const;  // null if it is not listed
    int64_t bytes_at(NodeId broker) const;
    int64_t bytes() const;  // the size of the largest replica
  };
  // Sums over the partitions where the number is known.
  struct Topic {
    int64_t bytes = -1, bytes_of_all_replicas = -1, records = -1;
    double records_per_second = -1;
    bool complete = true;  // each partition has a size and offsets
  };
  struct Disk {
    NodeId broker;
    std::string path;
    bool online = true;
    int64_t log_bytes = 0, total_bytes = -1, free_bytes = -1;
    size_t position = 0;  // among its broker's directories
  };
  // A replica that is being copied to another directory of its broker.
  struct Move {
    TopicPartition partition;
    NodeId broker;
    std::string path;
    int64_t copied_bytes = 0;
  };

  // Empty values for what the round has not seen.
  const Partition& partition(const TopicIdPartition& id) const;
  const Topic& topic(TopicId id) const;

  image::ImagePtr image;
  std::map<TopicIdPartition, Partition> partitions;
  std::map<TopicId, Topic> topics;
  std::vector<Disk> disks;  // offline ones first, then by broker and path
  std::vector<Move> moves;
  std::set<NodeId> incomplete;  // brokers that did not respond to one of the requests
  std::set<std::string> notes;  // sentences
  MonotonicTime begun;
};

bool is_tiered(const image::Image& image, const image::Topic& topic);

class LogSurvey {
 public:
  explicit LogSurvey(Contacts& brokers) : brokers_(brokers) {}

  // Begins a round when one is due: a second after the last, and later where there is much to ask.
  void tick(const Facts& facts, MonotonicTime now);
  // Returns the result of the last complete round. It is empty, and has no image, before the first.
  const Logs& found() const { return *found_; }

 private:
  template <class Response, class Request, class Take>
  void ask(NodeId broker, Request request, int16_t highest_version, Take take);
  void ask_offsets(int64_t timestamp, int64_t Logs::Partition::* field);
  void ask_directories(NodeId broker);
  template <class Directory>
  void take_directory(NodeId broker, size_t position, const Directory& directory);
  // Adds a note where there is an error.
  bool is_refused(NodeId broker, std::string_view what, int16_t error);
  // Null for a partition that is newer than the round.
  Logs::Partition* partition_named(const std::string& topic, int32_t index);
  void close_one();
  void finish();

  Contacts& brokers_;
  Logs round_;
  size_t open_ = 0;  // requests, and the step that is still sending
  bool denied_ = false;
  std::shared_ptr<const Logs> found_ = std::make_shared<Logs>();
  std::shared_ptr<const Logs> older_ = found_, newer_ = found_;  // rates are measured from older_
  MonotonicTime now_, next_round_;
};

}  // namespace castellan::web_ui
