// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/admin/transaction_repair.h"

#include "client/admin/topics.h"
#include "client/admin/transactions.h"
#include "protocol/wire/messages/list_transactions_response.h"
#include "tools/admin/full_view.h"

namespace castellan::cli::admin {

namespace {

const std::string transaction_state_topic = "__transaction_state";

Result<std::set<int32_t>> coordinator_partitions_of(Admin& admin, int32_t broker) {
  TRY(Topics topics, some_topics(admin, {transaction_state_topic}, Route::node(broker)));
  std::set<int32_t> led;
  for (const auto& [index, state] : topics.by_name[transaction_state_topic].partitions) {
    if (state.leader == broker) led.insert(index);
  }
  return led;
}

// A broker that does not lead its partition yet lists no transaction and no error. So each partition counts only if its
// leader says before and after the listing that it leads. An open transaction that was missed here would be aborted,
// although its commit may have begun.
Result<std::vector<TransactionListing>> list_all_transactions(Admin& admin, const Topic& state) {
  constexpr std::string_view call = "listTransactions";
  const auto deadline = client::Deadline::in(admin.options().timeout);
  while (true) {
    std::vector<TransactionListing> listed;
    std::set<int32_t> covered;
    TRY(const Ids brokers, admin.node_ids());
    for (const int32_t broker : brokers) {
      TRY(const auto before, coordinator_partitions_of(admin, broker));
      TRY(const auto response, admin.ask<wire::ListTransactionsResponse>(call, Route::node(broker),
                                                                         wire::ListTransactionsRequest{}, top_code));
      TRY_VOID(outcome(response.error_code));
      TRY(const auto after, coordinator_partitions_of(admin, broker));
      if (before == after) covered.insert_range(before);
      for (const auto& one : response.transaction_states)
        listed.push_back({one.transactional_id, broker, one.producer_id, one.transaction_state});
    }
    if (covered.size() == state.partitions.size()) return listed;
    const Error why{ErrorCode::LEADER_NOT_AVAILABLE, "a partition of " + transaction_state_topic + " has no leader"};
    TRY_VOID(admin.pause(call, why, deadline));
  }
}

// Returns the highest epoch of each producer id.
Result<std::map<int64_t, int32_t>> abort_open_transactions(Invocation& run, const Topics& topics) {
  std::map<int64_t, int32_t> epochs;
  for (const std::string& name : topics.names) {
    for (const Partition& partition : topics.partitions_of(name)) {
      run.progress.show(partition.text());
      TRY(auto producers, describe_producers(run.admin(), partition, std::nullopt));
      for (ProducerState& producer : producers) {
        epochs[producer.producer_id] = std::max(epochs[producer.producer_id], producer.producer_epoch);
        if (producer.current_txn_start_offset < 0) continue;
        run.print("Aborting the transaction at offset {} of {}\n", producer.current_txn_start_offset, partition.text());
        producer.coordinator_epoch = std::max(producer.coordinator_epoch, 0);
        TRY_VOID(abort_transaction(run.admin(), partition, producer));
      }
    }
  }
  return epochs;
}

// Otherwise a partition would reject the producer, or take its new records for duplicates.
Result<void> raise_epoch(Admin& admin, const std::string& id, const std::map<int64_t, int32_t>& epochs) {
  while (true) {
    TRY(const TransactionState state, describe_transaction(admin, id));
    const auto highest = epochs.find(state.producer_id);
    if (highest == epochs.end() || state.producer_epoch >= highest->second) return {};
    TRY_VOID(fence_producer(admin, id));
  }
}

}  // namespace

Result<void> repair_transactions(Invocation& run) {
  Admin& admin = run.admin();
  TRY_VOID(require_full_view(admin, security::AclResourceType::TOPIC));
  TRY(const Topics topics, all_topics(admin));
  std::vector<TransactionListing> listed;
  if (const auto state = topics.by_name.find(transaction_state_topic); state != topics.by_name.end()) {
    TRY_VOID(require_full_view(admin, security::AclResourceType::TRANSACTIONAL_ID));
    TRY(listed, list_all_transactions(admin, state->second));
  }
  if (!run.has("yes")) {
    return mistake(
        "This would fence the producers of {} transactional ids, and abort every open transaction. Stop all "
        "producers, and add --yes.",
        listed.size());
  }
  on_interrupt_say("Run the command again before a producer starts.");
  // The coordinator completes a commit that has begun, and aborts any other transaction.
  for (const TransactionListing& one : listed) TRY_VOID(fence_producer(admin, one.id));
  TRY(const auto epochs, abort_open_transactions(run, topics));
  for (const TransactionListing& one : listed) TRY_VOID(raise_epoch(admin, one.id, epochs));
  run.print("No transaction is open, and the producers of {} transactional ids can start.\n", listed.size());
  return {};
}

}  // namespace castellan::cli::admin
