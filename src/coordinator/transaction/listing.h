// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What operators see of transactions (KIP-664): the committed state. Pure functions; errors are in the responses.

#pragma once

#include "coordinator/runtime/shards.h"
#include "coordinator/transaction/shard.h"
#include "protocol/wire/messages/describe_transactions_response.h"
#include "protocol/wire/messages/list_transactions_request.h"
#include "protocol/wire/messages/list_transactions_response.h"

namespace castellan::transaction {

// `partition`: the one that the id belongs to.
wire::DescribeTransactionsResponse::TransactionState describe(const runtime::Shards<Shard>& shards, int32_t partition,
                                                              const std::string& id);
wire::ListTransactionsResponse list(const runtime::Shards<Shard>& shards, const wire::ListTransactionsRequest& request,
                                    WallTime now);

}  // namespace castellan::transaction
