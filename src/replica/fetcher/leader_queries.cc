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

template <class Done>
auto Fetcher::query_callback(Partition& partition, Done done) {
  return completions_.bind([this, same = while_unchanged(partition), done = std::move(done)](const auto& result) {
    Partition* follower = same();
    if (!follower) return;
    if (result) done(*follower, *result);
    else pause(follower->id(), *followed(follower->id()), result.error());
  });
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
  const auto on_end = [this](Partition& follower, const log::EpochEndOffset& end) {
    if (end.epoch == follower.leader_epoch() && follower.log()->log_end_offset() >= end.end_offset)
      partitions_.resignations().on_caught_up(follower, false);
    fetch_again(follower);
  };
  leaders_.end_of_epoch(partition, partition.leader_epoch(), query_callback(partition, on_end));
}

void Fetcher::ask_offset(Partition& partition, LeaderClient::Position position,
                         std::function<void(Partition&, int64_t)> done) {
  leaders_.list_offset(partition, position, query_callback(partition, std::move(done)));
}

}  // namespace castellan::fetcher
