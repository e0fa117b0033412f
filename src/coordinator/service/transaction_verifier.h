// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A leader takes the first records of a transaction only when its coordinator knows of the partition: else no marker
// would ever follow them (KIP-890). With transaction version 2 asking is what adds the partition.
//
//   verifier.verify(claim, [](const Verdicts& verdicts) { append those that have none, here and now });
//
// A marker that comes while the coordinator is asked invalidates the response.
//
// Owner: broker/. One loop.

#pragma once

#include "coordinator/service/outbox.h"
#include "coordinator/service/peers.h"
#include "coordinator/transaction/transaction.h"
#include "replica/manager/partitions/partition.h"

namespace castellan::metrics {
class Counter;
class Registry;
}  // namespace castellan::metrics
namespace castellan::store {
class ReplicaManager;
}

namespace castellan::coordinator {

class Runtime;

// A producer says that its records belong to its transaction.
struct Claim {
  std::string id;
  transaction::Producer producer;
  bool adds = false;             // the client leaves it to the leader to add partitions
  bool knows_abortable = false;  // it understands TRANSACTION_ABORTABLE
  std::map<TopicIdPartition, int32_t> first_sequences;
};

// The partitions that must not take the records, and why; NETWORK_EXCEPTION when the coordinator did not respond.
using Verdicts = std::map<TopicIdPartition, ErrorCode>;

class TransactionVerifier {
 public:
  using Done = std::function<void(const Verdicts& verdicts)>;

  TransactionVerifier(store::Context& context, store::ReplicaManager& partitions, Peers& peers,
                      const Runtime& transactions, metrics::Registry& registry);

  // The transaction has records in that log already: more need no verification.
  static bool is_open(const store::Partition& partition, transaction::Producer producer);
  // `done` is called once, now or later. Its verdicts hold only until it returns.
  void verify(Claim claim, Done done);
  // Before a marker of that transaction version is written.
  void on_marker(const TopicIdPartition& partition, transaction::Producer producer, int8_t version);

 private:
  // From the first verification of a producer on a partition until its marker.
  struct Guard {
    uint64_t serial = 0;
    int32_t leader_epoch = -1;
    int16_t producer_epoch = -1;
    int32_t lowest_sequence = 0;
    MonotonicTime used;
  };
  struct PendingVerification {
    Claim claim;
    Done done;
    MonotonicTime repeated_until;
    std::map<TopicIdPartition, Guard> guards;  // as they were
    transaction::TopicPartitions asked;

    const std::string& key() const { return claim.id; }
  };
  struct Verdict {
    std::map<TopicPartition, ErrorCode> errors;
    ErrorCode of_others = ErrorCode::NETWORK_EXCEPTION;
  };

  void begin(PendingVerification verification);
  const Guard& guard(const store::Partition& partition, transaction::Producer producer, int32_t sequence);
  void ask(NodeId broker, std::vector<PendingVerification> verifications);
  void finish(PendingVerification verification, const Verdict& verdict);
  ErrorCode judge(const PendingVerification& verification, const TopicIdPartition& id, const Verdict& verdict);

  store::Context& context_;
  store::ReplicaManager& partitions_;
  Peers& peers_;
  const Runtime& transactions_;
  metrics::Counter& failures_;
  Outbox<PendingVerification> outbox_;
  std::map<std::pair<int64_t, TopicIdPartition>, Guard> guards_;
  size_t guards_before_sweep_ = 0;
  uint64_t last_serial_ = 0;
};

}  // namespace castellan::coordinator
