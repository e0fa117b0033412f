// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/fetcher/boundary_checks.h"

#include <spdlog/spdlog.h>

#include "protocol/record/batch.h"
#include "replica/manager/context.h"
#include "replica/manager/replica_manager.h"

namespace castellan::replication {

namespace {

constexpr std::chrono::milliseconds boundary_request_backoff{100};
// A leader sends nothing while it throttles this replica, and nothing where compaction has left nothing.
constexpr int max_empty_responses = 10;

}  // namespace

template <class Step>
auto BoundaryChecks::while_running(const CheckPtr& check, Step step) {
  return [this, weak = std::weak_ptr(check), step](const auto&... arguments) {
    const auto same = weak.lock();
    if (auto* partition = same ? partitions_.still_with(same->log) : nullptr) step(same, *partition, arguments...);
  };
}

bool BoundaryChecks::start(store::Partition& partition) {
  if (checks_.contains(partition.id())) return true;
  const log::Log& log = *partition.log();
  const auto& boundaries = log.unconfirmed_boundaries();
  if (boundaries.empty()) return false;
  // A leader may be adding a replica to the ISR that has fetched before.
  const auto& metadata = partition.metadata();
  if (partition.has_served || image::contains(metadata.isr(), context_.node_id) ||
      image::contains(metadata.elr(), context_.node_id)) {
    keep_log(partition);
    return false;
  }
  // From the last batch before the boundary. The leader checks the earlier ones by their epoch.
  const int64_t offset = std::max(boundaries.front().end_offset - 1, log.log_start_offset());
  const auto check = std::make_shared<Check>(Check{
      .log = partition.log_id(),
      .offset = offset,
      .last_epoch = log.leader_epochs().epoch_for_offset(offset - 1).value_or(-1),
  });
  checks_[partition.id()] = check;
  fetch(check, partition);
  return true;
}

void BoundaryChecks::keep_log(store::Partition& partition) {
  if (partition.log()->unconfirmed_boundaries().empty()) return;
  if (partition.metadata().replicas().size() < 2) partition.log()->confirm_boundaries();
  else partition.log()->report_unconfirmed_gaps();
  partitions_.note_damage(partition);
}

void BoundaryChecks::fetch(const CheckPtr& check, store::Partition& partition) {
  leaders_.fetch_at(partition, check->offset, check->last_epoch,
                    while_running(check, std::bind_front(&BoundaryChecks::on_response, this)));
}

void BoundaryChecks::fetch_later(const CheckPtr& check) {
  context_.deadlines.add(context_.now().monotonic + boundary_request_backoff,
                         while_running(check, std::bind_front(&BoundaryChecks::fetch, this)));
}

void BoundaryChecks::on_response(const CheckPtr& check, store::Partition& partition,
                                 const Result<LeaderClient::PartitionData>& data) {
  if (!data) {
    if (data.error().code == ErrorCode::CORRUPT_MESSAGE) return finish(check, partition, Outcome::leader_incomplete);
    if (data.error().code == ErrorCode::OFFSET_OUT_OF_RANGE) return skip_to_leaders_start(check, partition);
    return fetch_later(check);
  }
  const int64_t asked = check->offset;
  const Outcome outcome = compare(*check, partition, *data);
  if (outcome != Outcome::continues) return finish(check, partition, outcome);
  check->empty_responses = check->offset == asked ? check->empty_responses + 1 : 0;
  // The last batch may be the first uncommitted one. The offset before it is true whatever the comparison finds.
  const auto& boundaries = partition.log()->unconfirmed_boundaries();
  if (check->offset != asked && boundaries.front().last_batch_crc && check->offset == boundaries.front().end_offset)
    return fetch(check, partition);
  const bool nothing_comes = check->empty_responses >= max_empty_responses && partition.log()->config().cleanup_compact;
  // A leader that has restarted may report its checkpoint's high watermark, so later records may be acknowledged too.
  const auto is_gap = [](const log::SegmentBoundary& boundary) { return boundary.end_offset < boundary.next_base; };
  const bool may_differ = check->differs_from || std::ranges::any_of(boundaries, is_gap);
  if (nothing_comes || (check->offset >= data->high_watermark && may_differ))
    return finish(check, partition, Outcome::leader_incomplete);
  if (check->offset >= data->high_watermark) {
    check->differs_from = check->offset;  // the rest is not committed, and cannot be compared
    return finish(check, partition, Outcome::compared);
  }
  if (check->offset == asked) fetch_later(check);
  else fetch(check, partition);
}

// The logs diverge, or the leader has deleted these offsets. In both cases nobody confirms them.
void BoundaryChecks::skip_to_leaders_start(const CheckPtr& check, store::Partition& partition) {
  check->differs_from = check->differs_from.value_or(check->offset);
  const auto go_on = [this](const CheckPtr& same, store::Partition& follower, const Result<int64_t>& start) {
    if (!start) return fetch_later(same);
    if (*start <= same->offset || *start >= follower.log()->log_end_offset())
      return finish(same, follower, Outcome::compared);
    same->offset = *start;
    same->last_epoch = -1;
    fetch(same, follower);
  };
  leaders_.list_offset(partition, LeaderClient::Position::earliest, while_running(check, go_on));
}

BoundaryChecks::Outcome BoundaryChecks::compare(Check& check, const store::Partition& partition,
                                                const LeaderClient::PartitionData& data) {
  const log::Log& log = *partition.log();
  const auto& boundaries = log.unconfirmed_boundaries();
  if (boundaries.empty()) return Outcome::compared;
  const int64_t last_boundary = boundaries.back().next_base;
  for (record::BatchScanner scanner(data.records.view);;) {
    const auto next = scanner.next();
    if (!next || (*next && !(*next)->crc_valid())) return Outcome::leader_incomplete;
    if (!*next) return Outcome::continues;
    const record::BatchView& batch = **next;
    // Reads pass over missing offsets. Only those that this replica lacks too are no loss.
    // Nothing before the first boundary is truncated.
    const int64_t skipped_start = std::max(check.offset, boundaries.front().end_offset);
    const int64_t skipped_end = std::min(batch.base_offset(), log.log_end_offset());
    const auto lacks_them_too = [&](const log::SegmentBoundary& boundary) {
      return boundary.end_offset <= skipped_start && skipped_end <= boundary.next_base;
    };
    check.leader_has_gap |= skipped_end > skipped_start && std::ranges::none_of(boundaries, lacks_them_too);
    if (batch.base_offset() >= log.log_end_offset()) return Outcome::compared;
    const auto gap = std::ranges::find_if(boundaries, [&](const log::SegmentBoundary& boundary) {
      return std::max(boundary.end_offset, batch.base_offset()) < std::min(boundary.next_base, batch.next_offset());
    });
    const int64_t first = std::max(batch.base_offset(), check.offset);
    if (gap != boundaries.end()) {
      check.differs_from = check.differs_from.value_or(std::max(gap->end_offset, log.log_start_offset()));
      // The leader has this replica's last batch at a lower offset, so a truncation loses nothing.
      check.has_stale_batches = gap->last_batch_crc == batch.crc();
      if (check.has_stale_batches) return Outcome::compared;
    } else if (first <= last_boundary && log.leader_epochs().epoch_for_offset(first) != batch.leader_epoch()) {
      check.differs_from = check.differs_from.value_or(first);
      check.has_stale_batches = true;
      return Outcome::compared;
    }
    check.offset = std::max(check.offset, batch.next_offset());
    check.last_epoch = batch.leader_epoch();
    if (check.offset >= log.log_end_offset() || (!check.differs_from && check.offset > last_boundary))
      return Outcome::compared;
  }
}

void BoundaryChecks::truncate(store::Partition& partition, int64_t offset) {
  spdlog::warn("{} may be incomplete from offset {} on: it is fetched again from broker {}", partition.name(), offset,
               partition.leader());
  if (const auto truncated = partitions_.truncate(partition, offset); !truncated)
    partitions_.on_storage_error(partition, truncated.error());
  else if (!partition.offline()) partition.log()->confirm_boundaries();
  partitions_.update_resignation(partition);
}

void BoundaryChecks::finish(const CheckPtr& check, store::Partition& partition, Outcome outcome) {
  checks_.erase(partition.id());
  if (outcome == Outcome::leader_incomplete || (check->leader_has_gap && !check->has_stale_batches)) {
    keep_log(partition);
  } else if (!check->differs_from) {
    partition.log()->confirm_boundaries();
  } else {
    truncate(partition, *check->differs_from);
  }
  on_ended(partition);
}

}  // namespace castellan::replication
