// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A leader of a tiered partition that may lack uploaded records *awaits its archive*: it serves nothing until
// broker/tier has let it continue behind the remote segments. It would otherwise give their offsets to new records.
//
// The folder is not whole meanwhile, so the wait survives a restart. awaits_archive is in partitions/partition.h.
//
// Reactor 0.

#pragma once

namespace castellan::image {
class Partition;
}

namespace castellan::store {

struct Context;
class Partition;

// It precedes the application of that metadata, and returns whether the replica then waits. The partition has a log.
bool begin_archive_wait(Context& context, Partition& partition, const image::Partition& metadata);
void end_archive_wait(Context& context, Partition& partition);

}  // namespace castellan::store
