// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The metadata loop's part of the continuous mode (metadata/controller/balancer/balancer.h).

#include "metadata/quorum/metadata_loop.h"

namespace castellan::quorum {

void MetadataLoop::serve_balancer() {
  if (metrics_) metrics_->show(controller_->balancer().status());
  auto due = controller_->balancer().take_planning();
  if (!due) return;
  surroundings_.snapshots.post([this, planning = std::move(due)]() mutable {
    planning->run();
    // The image goes back to be freed, as a snapshot's does.
    surroundings_.metadata.post([this, planned = std::move(planning)] { controller_->balancer().on_planned(planned); });
  });
}

}  // namespace castellan::quorum
