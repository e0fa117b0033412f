// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The bytes that members of a classic group hand each other through the coordinator, with the user data of Java's
// sticky assignors. Pure. Errors: INVALID_REQUEST for bytes that are not such a message.

#pragma once

#include "client/records/assignors.h"
#include "common/base/bytes.h"
#include "common/base/result.h"

namespace castellan::client::records {

// `held`: what the member reads while it joins; `subscription.owned` is what it was given last.
Bytes encode_subscription(Assignor assignor, const Subscription& subscription, const Partitions& held,
                          const std::string& rack);
Result<Subscription> decode_subscription(Assignor assignor, BytesView bytes);
Bytes encode_assignment(const Partitions& partitions);
Result<Partitions> decode_assignment(BytesView bytes);

}  // namespace castellan::client::records
