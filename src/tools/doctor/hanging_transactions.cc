// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Transactions that stay open for longer than any timeout. Each leader gets at most three requests.

#include <set>

#include "client/admin/offsets.h"
#include "client/admin/transactions.h"
#include "protocol/wire/messages/describe_producers_request.h"
#include "protocol/wire/messages/list_offsets_request.h"
#include "protocol/wire/messages/list_offsets_response.h"
#include "tools/doctor/checks.h"
#include "tools/doctor/compatibility.h"

namespace castellan::cli::doctor {
namespace {

enum class OffsetKind : int8_t { high_watermark = 0, last_stable = 1 };  // IsolationLevel on the wire

// Omits the partitions that have an error.
client::admin::Offsets end_offsets(client::admin::Admin& admin, int32_t leader,
                                   const client::admin::Partitions& partitions, OffsetKind kind) {
  wire::ListOffsetsRequest request{
      .replica_id = -1, .isolation_level = std::to_underlying(kind), .timeout_ms = admin.timeout_ms()};
  for (const TopicPartition& partition : partitions) {
    client::admin::entry_for(request.topics, partition.topic)
        .partitions.push_back({.partition_index = partition.index, .timestamp = client::admin::time_latest});
  }
  const auto response =
      admin.ask<wire::ListOffsetsResponse>("listOffsets", client::admin::Route::node_once(leader), request);
  client::admin::Offsets offsets;
  if (!response) return offsets;
  for (const auto& topic : response->topics) {
    for (const auto& one : topic.partitions) {
      if (one.error_code == 0) offsets[{topic.name, one.partition_index}] = one.offset;
    }
  }
  return offsets;
}

// Returns the partition and the producer id of each open transaction whose last record is older than `oldest_ms`.
std::vector<std::pair<TopicPartition, int64_t>> find_old_transactions(client::admin::Admin& admin, int32_t leader,
                                                                      const client::admin::Partitions& partitions,
                                                                      int64_t oldest_ms) {
  // In this order, new records alone do not make a partition look open.
  const auto high_watermarks = end_offsets(admin, leader, partitions, OffsetKind::high_watermark);
  if (high_watermarks.empty()) return {};
  wire::DescribeProducersRequest request;
  for (const auto& [partition, stable] : end_offsets(admin, leader, partitions, OffsetKind::last_stable)) {
    const auto end = high_watermarks.find(partition);
    if (end != high_watermarks.end() && stable < end->second)
      client::admin::entry_for(request.topics, partition.topic).partition_indexes.push_back(partition.index);
  }
  if (request.topics.empty()) return {};
  const auto response =
      admin.ask<wire::DescribeProducersResponse>("describeProducers", client::admin::Route::node_once(leader), request);
  if (!response) return {};
  std::vector<std::pair<TopicPartition, int64_t>> found;
  for (const auto& topic : response->topics) {
    for (const auto& partition : topic.partitions) {
      for (const auto& producer : partition.active_producers) {
        if (producer.current_txn_start_offset >= 0 && producer.last_timestamp < oldest_ms)
          found.emplace_back(TopicPartition{topic.name, partition.partition_index}, producer.producer_id);
      }
    }
  }
  return found;
}

// A producer chooses the timestamps of its records, so only the coordinator knows when a transaction began.
bool began_since(client::admin::Admin& admin, const TopicPartition& partition, int64_t producer_id, int64_t oldest_ms) {
  const auto listed = list_transactions(admin, {.producer_id_filters = {producer_id}});
  if (!listed || listed->empty()) return false;
  const auto transaction = describe_transaction(admin, listed->front().id);
  return transaction && transaction->transaction_start_time_ms >= oldest_ms &&
         std::ranges::count(client::admin::partitions_of(*transaction), partition) > 0;
}

}  // namespace

void check_hanging_transactions(client::admin::Admin& admin, const client::admin::Topics& topics,
                                const UnreachableBrokers& unreachable, int64_t max_timeout_ms, Report& report) {
  std::map<int32_t, client::admin::Partitions> by_leader;
  for (const auto& [name, topic] : topics.by_name) {
    for (const auto& [index, partition] : topic.partitions) {
      if (partition.leader >= 0 && !unreachable.contains(partition.leader))
        by_leader[partition.leader].push_back({name, index});
    }
  }
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  const int64_t oldest_ms = std::chrono::duration_cast<std::chrono::milliseconds>(now).count() - max_timeout_ms;
  constexpr int64_t minute_ms = 60'000;
  for (const auto& [leader, partitions] : by_leader) {
    std::set<std::string> hanging;
    for (const auto& [partition, producer_id] : find_old_transactions(admin, leader, partitions, oldest_ms)) {
      if (!began_since(admin, partition, producer_id, oldest_ms)) hanging.insert(partition.text());
    }
    if (hanging.empty()) continue;
    report.warning(
        "hanging-transaction",
        "A transaction has been open for longer than transaction.max.timeout.ms, so consumers with "
        "read_committed wait in: " +
            some_of({hanging.begin(), hanging.end()}),
        fmt::format("Run kafka-transactions.sh --bootstrap-server ADDRESS find-hanging --broker-id {} "
                    "--max-transaction-timeout {}, and follow doc/operations/runbooks/hanging-transaction.md",
                    leader, max_timeout_ms / minute_ms));
  }
}

}  // namespace castellan::cli::doctor
