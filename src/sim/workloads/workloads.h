// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// All clients of one run of the whole cluster, as its plan has them. One thread.

#pragma once

#include "sim/transactions/workload.h"
#include "sim/workloads/admin.h"
#include "sim/workloads/async_committer.h"
#include "sim/workloads/group_member.h"
#include "sim/workloads/pipelining_producer.h"
#include "sim/workloads/record_clients.h"
#include "sim/workloads/share_consumer.h"
#include "sim/workloads/short_producers.h"

namespace castellan::sim::cluster {

class Workloads {
  std::deque<RecordLedger> ledgers_;

 public:
  Workloads(Environment& environment, const MetadataSource& metadata, Prng random);

  // When the planned topics exist.
  void start();
  RecordLedger& ledger(std::string_view topic, int32_t index);
  // Lets the pipelining producer write to each partition now.
  void send_pipelined_batches() { pipelining_.value().send_to_all(); }

  // After the storm, in this order. The texts name a client that is not that far yet, and are empty if there is none.
  void expect_progress();
  std::string lacks_progress() const;
  void finish();
  std::string unfinished() const;
  void check_offsets();
  // Writes to the tiered topics again, until the next call of finish().
  void resume_writes();

  Clients clients;
  Admin admin{clients, ledgers_};
  ShortProducers short_producers{clients};
  std::unique_ptr<TransactionWorkload> transactions;

 private:
  void start_groups();
  std::string wrong_assignment(const std::string& group) const;

  std::deque<ClientConnection> connections_;
  std::optional<RecordLedger> unclean_ledger_;  // It only names the partition.
  std::deque<Producer> producers_;
  std::optional<PipeliningProducer> pipelining_;
  std::optional<AsyncCommitter> committer_;
  std::deque<Consumer> consumers_;
  std::vector<std::unique_ptr<GroupMember>> members_;
  std::unique_ptr<ShareConsumer> share_consumer_;
  // At the time of expect_progress.
  std::vector<int> acknowledged_;
  int pipelined_ = 0;
  int async_commits_ = 0;
  int commits_ = 0;
  int share_acknowledgements_ = 0;
};

}  // namespace castellan::sim::cluster
