// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A fetcher's requests for one partition, which is not fetched until the response has come.

#include "replica/fetcher/fetcher.h"
#include "replica/manager/lifecycle/resignations.h"
#include "replica/manager/replica_manager.h"

namespace castellan::fetcher {

std::function<Partition*()> Fetcher::while_unchanged(Partition& partition) {
  return [this, id = partition.id(), asked = position_of(partition)]() -> Partition* {
    auto* follower = still_followed(id, asked.leader_epoch);
    if (!follower || ends_as_in(*follower, asked)) return follower;
    fetch_again(*follower);
    return nullptr;
  };
}

void Fetcher::learn_epoch_starts(Partition& partition, EpochGap gap) {
  stop_asking(partition.id());
  const auto on_starts = [this, gap](Partition& follower, Result<std::vector<log::EpochEntry>> starts) {
    Followed& entry = *followed(follower.id());
    if (!starts) return pause(follower.id(), entry, starts.error());
    entry.gap = gap;
    entry.epoch_starts = std::move(*starts);
    fetch_again(follower);
  };
  ask_epoch_starts(leaders_, completions_, partition, gap, while_unchanged(partition), on_starts);
}

// A new leader's high watermark can be below committed records of earlier epochs.
bool Fetcher::may_lack_committed(const Partition& partition) {
  return partition.replica().is_incomplete() && last_fetched_epoch(partition) < partition.leader_epoch();
}

// A response without records proves nothing, because it may have been full, or the leader may throttle.
// ListOffsets would need the right to describe the topic, which a broker can lack.
void Fetcher::compare_with_leaders_end(Partition& partition) {
  stop_asking(partition.id());
  const auto on_end = [this, same = while_unchanged(partition)](const Result<log::EpochEndOffset>& end) {
    Partition* follower = same();
    if (!follower) return;
    if (!end) return pause(follower->id(), *followed(follower->id()), end.error());
    if (end->epoch == follower->leader_epoch() && follower->log()->log_end_offset() >= end->end_offset)
      partitions_.resignations().on_caught_up(*follower, false);
    fetch_again(*follower);
  };
  leaders_.end_of_epoch(partition, partition.leader_epoch(), completions_.bind(on_end));
}

void Fetcher::ask_offset(Partition& partition, LeaderClient::Position position,
                         std::function<void(Partition&, int64_t)> done) {
  const auto on_offset = [this, same = while_unchanged(partition),
                          done = std::move(done)](const Result<int64_t>& offset) {
    Partition* follower = same();
    if (!follower) return;
    if (offset) done(*follower, *offset);
    else pause(follower->id(), *followed(follower->id()), offset.error());
  };
  leaders_.list_offset(partition, position, completions_.bind(on_offset));
}

}  // namespace castellan::fetcher
