// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// All that is known of a cluster while somebody looks at the page (doc/operations/web-page.md). One for all viewers:
// what other nodes are asked goes by ticks, and a viewer receives what is known without waiting for any of them.
//
//   watch.tick(facts, now);                      // every Watch::period
//   state_json(watch, query, now);
//
// One loop, the channels'. They must not call back after this is destroyed.

#pragma once

#include "server/web_ui/group_survey.h"
#include "server/web_ui/log_survey.h"
#include "server/web_ui/problems.h"
#include "server/web_ui/records/record_reads.h"
#include "server/web_ui/topic_health.h"

namespace castellan::web_ui {

// The replicas of the metadata log as its leader describes them.
struct QuorumProgress {
  struct Replica {
    int64_t end = -1;
    int64_t lag = -1;
    int64_t fetched_ms_ago = -1;  // negative, like the others: not known
  };
  std::map<NodeId, Replica> replicas;
  std::set<NodeId> voters;
  std::string note;  // why they are not known
};

class Watch {
 public:
  static constexpr std::chrono::milliseconds period{250};

  Watch(io::Channel& to_controllers, io::Channel& to_brokers) : controllers_(to_controllers), brokers_(to_brokers) {}
  Watch(const Watch&) = delete;
  Watch& operator=(const Watch&) = delete;

  void tick(Facts facts, MonotonicTime now);

  // After the first tick.
  const Facts& facts() const { return facts_; }
  const TopicHealth& topics() const { return topics_; }
  const std::optional<Groups>& groups() const { return survey_.found(); }
  const Logs& logs() const { return log_survey_.found(); }
  const Problems& problems() const { return problems_; }
  const QuorumProgress& quorum() const { return quorum_; }
  RecordReads& records() { return records_; }
  // The worse of its two listeners'. A broker that this node cannot ask is judged by its fetches of the metadata.
  Standing standing(NodeId node) const;

 private:
  void ask_quorum(MonotonicTime now);

  Facts facts_;
  Contacts controllers_, brokers_;
  GroupSurvey survey_{brokers_};
  LogSurvey log_survey_{brokers_};
  RecordReads records_{brokers_};
  TopicHealth topics_;
  MonotonicTime next_count_;
  Problems problems_;
  MonotonicTime next_diagnosis_;
  QuorumProgress quorum_;
  MonotonicTime next_description_;
};

}  // namespace castellan::web_ui
