// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Finds the topics that the options of the topics tool select. Errors come from mistake().

#pragma once

#include "client/admin/topics.h"
#include "tools/admin/invocation.h"

namespace castellan::cli::admin {

// Returns sorted names. An `id` that is not zero overrides --topic.
//
// --topic is a regular expression, so in Apache Kafka's tool orders.v1 also selects orders-v1. Under the tool's own
// name, an action that changes topics takes a valid topic name as that name alone, whether or not the topic exists.
// Under any name, such an action selects an internal topic only by its literal name.
Result<Names> chosen_topics(Invocation& run, const Topics& all, const Uuid& id);

}  // namespace castellan::cli::admin
