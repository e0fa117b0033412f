// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// An empty file in the folder of a replica that has lost records, until that replica is in the ISR again.
//
// The checkpoints show a loss only once, because they are lowered to the log end. Without the mark, the next process
// would report a complete log, and the controller would stop waiting for the other replicas.
//
// Reactor 0.

#pragma once

#include <string>

namespace castellan::store {

struct Context;
class Partition;

bool has_loss_mark(const Context& context, const std::string& folder);
// The partition has a log. A failure is only logged, because the replica must serve in order to catch up.
void set_loss_mark(Context& context, Partition& partition, bool is_marked);

}  // namespace castellan::store
