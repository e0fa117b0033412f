// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/transaction/listing.h"

#include <re2/re2.h>

#include "common/base/re2_syntax.h"

namespace castellan::transaction {

wire::DescribeTransactionsResponse::TransactionState describe(const runtime::Shards<Shard>& shards, int32_t partition,
                                                              const std::string& id) {
  const Shard* shard = shards.active(partition);
  const Transaction* known = shard ? shard->committed(id) : nullptr;
  if (!known) {
    const auto error = id.empty() ? ErrorCode::INVALID_REQUEST
                       : shard    ? ErrorCode::TRANSACTIONAL_ID_NOT_FOUND
                                  : shards.refusal(partition);
    return {.error_code = static_cast<int16_t>(error), .transactional_id = id};
  }
  return {.transactional_id = id,
          .transaction_state = std::string(name_of(known->state)),
          .transaction_timeout_ms = known->timeout_ms,
          .transaction_start_time_ms = known->start_timestamp,
          .producer_id = known->producer.id,
          .producer_epoch = known->producer.epoch,
          .topics = by_topic<wire::DescribeTransactionsResponse::TopicData>(known->partitions)};
}

wire::ListTransactionsResponse list(const runtime::Shards<Shard>& shards, const wire::ListTransactionsRequest& request,
                                    WallTime now) {
  if (!shards.loading().empty()) return {.error_code = static_cast<int16_t>(ErrorCode::COORDINATOR_LOAD_IN_PROGRESS)};
  const RE2 pattern(in_re2_syntax(request.transactional_id_pattern.value_or("")), RE2::Quiet);
  if (!pattern.ok()) return {.error_code = static_cast<int16_t>(ErrorCode::INVALID_REGULAR_EXPRESSION)};
  wire::ListTransactionsResponse response;
  std::set<State> states;
  for (const auto& name : std::set(request.state_filters.begin(), request.state_filters.end())) {
    if (const auto state = state_named(name)) states.insert(*state);
    else response.unknown_state_filters.push_back(name);
  }
  const std::set producers(request.producer_id_filters.begin(), request.producer_id_filters.end());
  const auto wanted = [&](const std::string& id, const Transaction& known) {
    return (producers.empty() || producers.contains(known.producer.id)) &&
           (request.state_filters.empty() || states.contains(known.state)) &&
           (request.duration_filter < 0 ||
            saturating_subtract(now.milliseconds, known.start_timestamp) > request.duration_filter) &&
           (pattern.pattern().empty() || RE2::FullMatch(id, pattern));
  };
  for (const auto& [partition, shard] : shards.active()) {
    for (const auto& [id, latest] : shard->transactions()) {
      if (const auto* known = shard->committed(id); known && wanted(id, *known))
        response.transaction_states.push_back({id, known->producer.id, std::string(name_of(known->state))});
    }
  }
  return response;
}

}  // namespace castellan::transaction
