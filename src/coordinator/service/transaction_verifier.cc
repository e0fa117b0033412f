// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/service/transaction_verifier.h"

#include "common/base/planted_fault.h"
#include "common/metrics/table.h"
#include "coordinator/service/runtime.h"
#include "protocol/wire/messages/add_partitions_to_txn_request.h"
#include "protocol/wire/messages/add_partitions_to_txn_response.h"
#include "replica/manager/context.h"
#include "replica/manager/replica_manager.h"
#include "replica/manager/topic_names.h"

namespace castellan::coordinator {

namespace {

// What the partition can say without the coordinator.
std::optional<ErrorCode> own_verdict(const Partition* partition, transaction::Producer producer) {
  if (!partition) return ErrorCode::NOT_LEADER_OR_FOLLOWER;
  if (const auto error = partition->check_leader(-1); error != ErrorCode::NONE) return error;
  const auto* known = partition->log()->producers().find(producer.id);
  if (known && producer.epoch < known->epoch) return ErrorCode::INVALID_PRODUCER_EPOCH;
  if (TransactionVerifier::is_open(*partition, producer)) return ErrorCode::NONE;
  return std::nullopt;
}

ErrorCode for_producer(ErrorCode error, const Claim& claim) {
  switch (error) {
    case ErrorCode::PRODUCER_FENCED: return ErrorCode::INVALID_PRODUCER_EPOCH;
    case ErrorCode::CLUSTER_AUTHORIZATION_FAILED: return ErrorCode::INVALID_TXN_STATE;
    case ErrorCode::TRANSACTION_ABORTABLE: return claim.knows_abortable ? error : ErrorCode::INVALID_TXN_STATE;
    // The coordinator has not heard of another of the partitions yet: a reason to try again, which this code is not.
    case ErrorCode::OPERATION_NOT_ATTEMPTED: return ErrorCode::COORDINATOR_NOT_AVAILABLE;
    default: return error;
  }
}

// A replaced coordinator would still confirm a transaction that its successor has ended. `marker_epoch` is the
// coordinator epoch of the producer's last marker. With transaction version 2, that marker fences the producer epoch.
NodeId find_coordinator(store::Context& context, int32_t index, const Claim& claim, int32_t marker_epoch) {
  const auto* partition = context.image().topics.partition(store::transactions_topic, index);
  if (!partition) return no_node;
  if (claim.adds || marker_epoch <= partition->leader_epoch().value) return partition->leader();
  context.lines.warn(
      fmt::format("producer {} must retry: its last marker has coordinator epoch {}, but this broker's metadata has "
                  "epoch {} for {}-{}",
                  claim.producer.id, marker_epoch, partition->leader_epoch().value, store::transactions_topic, index));
  return no_node;
}

}  // namespace

TransactionVerifier::TransactionVerifier(store::Context& context, store::ReplicaManager& partitions, Peers& peers,
                                         const Runtime& transactions, metrics::Registry& registry)
    : context_(context),
      partitions_(partitions),
      peers_(peers),
      transactions_(transactions),
      failures_(registry.counter(metric::kafka_server_addpartitionstotxnmanager_verificationfailurerate_total)),
      outbox_(context.loop, std::bind_front(&TransactionVerifier::ask, this)) {}

bool TransactionVerifier::is_open(const Partition& partition, transaction::Producer producer) {
  const auto* known = partition.offline() ? nullptr : partition.log()->producers().find(producer.id);
  return known && known->current_transaction_first_offset >= 0 &&
         (known->epoch == producer.epoch || planted(Fault::open_in_any_epoch));
}

void TransactionVerifier::on_marker(const TopicIdPartition& partition, transaction::Producer producer, int8_t version) {
  const auto found = guards_.find({producer.id, partition});
  if (found == guards_.end()) return;
  // Such a marker has the epoch of the transaction after its own, which may be asking already.
  if (version >= transaction::version_with_epoch_bump && found->second.producer_epoch == producer.epoch) return;
  guards_.erase(found);
}

void TransactionVerifier::verify(Claim claim, Done done) {
  const auto& server = context_.server();
  if (!claim.adds &&
      (!server.values.boolean("transaction.partition.verification.enable") || planted(Fault::verification_skipped)))
    return done({});
  const auto until = context_.now().monotonic + server.milliseconds("add.partitions.to.txn.retry.backoff.max.ms");
  begin({std::move(claim), std::move(done), until});
}

void TransactionVerifier::begin(PendingVerification verification) {
  verification.asked.clear();
  verification.guards.clear();
  int32_t marker_epoch = -1;
  for (const auto& [id, sequence] : verification.claim.first_sequences) {
    const Partition* partition = partitions_.hosted(id);
    if (own_verdict(partition, verification.claim.producer)) continue;
    verification.guards[id] = guard(*partition, verification.claim.producer, sequence);
    verification.asked.insert({partition->topic(), id.index});
    if (const auto* known = partition->log()->producers().find(verification.claim.producer.id))
      marker_epoch = std::max(marker_epoch, known->coordinator_epoch);
  }
  const NodeId coordinator =
      find_coordinator(context_, transactions_.partition_for(verification.claim.id), verification.claim, marker_epoch);
  if (verification.asked.empty() || coordinator == no_node)
    return finish(std::move(verification), {.of_others = ErrorCode::COORDINATOR_NOT_AVAILABLE});
  outbox_.add(coordinator, std::move(verification));
}

const TransactionVerifier::Guard& TransactionVerifier::guard(const Partition& partition, transaction::Producer producer,
                                                             int32_t sequence) {
  const MonotonicTime now = context_.now().monotonic;
  if (guards_.size() >= guards_before_sweep_) {  // no marker comes for those that were refused
    const auto longest = context_.server().milliseconds("transaction.max.timeout.ms");
    std::erase_if(guards_, [&](const auto& entry) { return entry.second.used + longest < now; });
    guards_before_sweep_ = 2 * guards_.size() + 1000;
  }
  Guard& guard = guards_[{producer.id, partition.id()}];
  // Markers that came by replication meanwhile were not seen here.
  if (guard.leader_epoch != partition.leader_epoch()) guard = {++last_serial_, partition.leader_epoch()};
  if (producer.epoch > guard.producer_epoch ||
      (producer.epoch == guard.producer_epoch && sequence < guard.lowest_sequence)) {
    guard.producer_epoch = producer.epoch;
    guard.lowest_sequence = sequence;
  }
  guard.used = now;
  return guard;
}

void TransactionVerifier::ask(NodeId broker, std::vector<PendingVerification> verifications) {
  using Request = wire::AddPartitionsToTxnRequest;
  using Response = wire::AddPartitionsToTxnResponse;
  Request request;
  for (const PendingVerification& verification : verifications) {
    request.transactions.push_back(
        {.transactional_id = verification.claim.id,
         .producer_id = verification.claim.producer.id,
         .producer_epoch = verification.claim.producer.epoch,
         .verify_only = !verification.claim.adds,
         .topics = transaction::by_topic<Request::AddPartitionsToTxnTopic>(verification.asked)});
  }
  auto handle_response = [this, broker, verifications = std::move(verifications)](Result<Response> given) mutable {
    outbox_.on_response(broker);
    const Response response = std::move(given).value_or(Response{});
    std::map<std::string, Verdict> by_id;
    for (const auto& result : response.results_by_transaction)
      for (const auto& topic : result.topic_results)
        for (const auto& partition : topic.results_by_partition)
          by_id[result.transactional_id].errors[{topic.name, partition.partition_index}] =
              static_cast<ErrorCode>(partition.partition_error_code);
    for (PendingVerification& verification : verifications) {
      Verdict& verdict = by_id[verification.key()];
      if (response.error_code != 0) verdict = {.of_others = static_cast<ErrorCode>(response.error_code)};
      if (planted(Fault::silence_verifies)) verdict.of_others = ErrorCode::NONE;
      finish(std::move(verification), verdict);
    }
  };
  peers_.ask<Response>(broker, std::move(request), std::move(handle_response));
}

void TransactionVerifier::finish(PendingVerification verification, const Verdict& verdict) {
  Verdicts verdicts;
  bool too_early = false;
  for (const auto& [id, sequence] : verification.claim.first_sequences) {
    const ErrorCode error = judge(verification, id, verdict);
    if (error != ErrorCode::NONE) verdicts[id] = error;
    too_early |= error == ErrorCode::CONCURRENT_TRANSACTIONS;
  }
  if (const auto now = context_.now().monotonic;
      too_early && verification.claim.adds && now < verification.repeated_until) {
    context_.deadlines.add(
        now + context_.server().milliseconds("add.partitions.to.txn.retry.backoff.ms"),
        [this, verification = std::move(verification)]() mutable { begin(std::move(verification)); });
    return;
  }
  failures_.add(verdicts.size());
  verification.done(verdicts);
}

ErrorCode TransactionVerifier::judge(const PendingVerification& verification, const TopicIdPartition& id,
                                     const Verdict& verdict) {
  const Claim& claim = verification.claim;
  const Partition* partition = partitions_.hosted(id);
  if (const auto own = own_verdict(partition, claim.producer)) return *own;
  // It was open, or led by another, when the others were asked about. The next attempt asks.
  const auto then = verification.guards.find(id);
  if (then == verification.guards.end()) return ErrorCode::CONCURRENT_TRANSACTIONS;
  if (then->second.leader_epoch != partition->leader_epoch()) return ErrorCode::NOT_LEADER_OR_FOLLOWER;
  const auto said = verdict.errors.find({partition->topic(), id.index});
  if (const auto error = said == verdict.errors.end() ? verdict.of_others : said->second; error != ErrorCode::NONE)
    return for_producer(error, claim);
  const auto now = guards_.find({claim.producer.id, id});
  if (now == guards_.end() || now->second.serial != then->second.serial) return ErrorCode::CONCURRENT_TRANSACTIONS;
  // The log takes any sequence of a producer that it does not know: a batch must not pass one that was refused here.
  const int32_t expected = claim.adds ? 0 : now->second.lowest_sequence;
  if (!partition->log()->producers().find(claim.producer.id) && claim.first_sequences.at(id) > expected)
    return ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER;
  return ErrorCode::NONE;
}

}  // namespace castellan::coordinator
