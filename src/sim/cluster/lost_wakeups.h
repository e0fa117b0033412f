// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Finds a follower's Fetch that has waited its whole time and gets no records, although the leader has had them.
#pragma once

#include "broker/broker.h"
#include "sim/cluster/environment.h"

namespace castellan::sim::cluster {

// At the moment of the response. The reactor must not have been suspended since it last read the partitions.
void check_fetch_was_woken(Environment& environment, broker::Broker& broker, broker::Request& request, Duration waited,
                           BytesView response);

}  // namespace castellan::sim::cluster
