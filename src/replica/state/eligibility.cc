// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/state/eligibility.h"

#include <algorithm>

#include "common/base/default_copies.h"
#include "common/base/planted_fault.h"

namespace castellan::partition {

namespace {

// Returns whether an empty log in the stray's place would let its offsets be given out again.
bool needs_stray(const Eligibility& eligibility, const FolderFacts& facts) {
  if (eligibility.replicas == 1) return true;
  if (eligibility.leader != no_node) return eligibility.leader == eligibility.self;
  // The comparison would take the last leader's log for lost, and elect a replica that had left the ISR.
  // A recovery of the quorum forgets which replica that was.
  const auto last = eligibility.isr.empty() ? eligibility.last_known_elr : eligibility.isr;
  const bool may_have_led_last = last.empty() ? eligibility.elr.empty() : std::ranges::contains(last, eligibility.self);
  return may_have_led_last && facts.stray_may_be_latest;
}

}  // namespace

bool Eligibility::counts_as_complete() const {
  // Without the ELR feature, a leaderless partition keeps such a replica in its ISR.
  const bool isr_counts = leader == no_node && !is_recovering;
  return std::ranges::contains(elr, self) || (isr_counts && std::ranges::contains(isr, self));
}

bool Eligibility::others_have_records() const {
  return !isr.empty() && !std::ranges::contains(isr, self) && !std::ranges::contains(elr, self);
}

OpenDecision decide_open(const Eligibility& eligibility, const FolderFacts& facts) {
  using enum OpenDecision::Action;
  if (facts.hides_stray && needs_stray(eligibility, facts)) return {wait, FolderState::stray};
  if (has_live_folder(facts.state)) return {open, facts.state};
  if (facts.state == FolderState::absent && facts.is_new) return {create, *next(facts.state, FolderEvent::created)};
  if (!is_folder_due(eligibility, facts.state)) return {wait, facts.state};
  return {create, *next(facts.state, FolderEvent::created_again)};
}

bool is_folder_due(const Eligibility& eligibility, FolderState state) {
  // Until the election, the absence shows the loss at each start. Unlike a mark, it needs no space and no sync.
  if (state == FolderState::absent) return eligibility.leader != no_node;
  if (state == FolderState::stray) return eligibility.leader != no_node && eligibility.leader != eligibility.self;
  if (state != FolderState::lost) return false;
  // A controller of Apache Kafka may elect this replica before its resignation arrives, whatever the others have. Only
  // a comparison of the logs withdraws the resignation.
  const bool has_won_comparison = eligibility.leader == eligibility.self && eligibility.is_recovering &&
                                  eligibility.is_unassigned && !planted(Fault::elected_folder_not_created);
  return has_won_comparison || eligibility.others_have_records();
}

bool must_register_as_crashed(const Eligibility& eligibility, FolderState state) {
  if (state != FolderState::lost && planted(Fault::lost_folder_stays_eligible)) return false;
  return may_lack_records(state) && eligibility.replicas > 1 && eligibility.counts_as_complete();
}

bool is_in_sync(const Eligibility& eligibility, std::optional<int32_t> min_insync_replicas,
                bool has_maybe_committed_records) {
  if (eligibility.leader == no_node || !std::ranges::contains(eligibility.isr, eligibility.self)) return false;
  const size_t needed = std::min<size_t>(min_isr_for(min_insync_replicas, eligibility.replicas), eligibility.replicas);
  return !has_maybe_committed_records || eligibility.isr.size() >= needed;
}

wire::LogReport report_log(const Replica& replica, const std::optional<LogOutline>& log) {
  using enum wire::LogCondition;
  const bool has_no_folder = replica.folder() == FolderState::absent || replica.folder() == FolderState::lost;
  if (has_no_folder || (replica.folder() == FolderState::records_lost && log && log->end == 0))
    return {.condition = replaced};
  if (!log) return {.condition = offline};
  wire::LogReport report{.condition = log->is_damaged ? damaged : intact,
                         .end = {.offset = log->end},
                         .history = {replica.has_lost_records(), std::min(log->high_watermark, log->end)}};
  const auto epochs_below = [&](int64_t offset) {
    return std::ranges::lower_bound(log->epochs, offset, {}, &wire::EpochStart::offset) - log->epochs.begin();
  };
  // An epoch without records does not count: the log may have lost them.
  const ptrdiff_t last = epochs_below(log->end) - 1;
  if (log->start >= log->end && log->end > 0 && !log->epochs.empty())
    report.history.earlier_epochs = {log->epochs.back()};
  if (log->start >= log->end || last < 0) return report;
  // These show the controller that an earlier election has given up the committed records.
  constexpr ptrdiff_t committed_epochs = 20;
  const ptrdiff_t first = std::max<ptrdiff_t>({0, epochs_below(report.history.high_watermark) - committed_epochs,
                                               last - ptrdiff_t{wire::LogHistory::max_epochs}});
  report.end.last_epoch = log->epochs[last].epoch;
  report.end.last_epoch_start = log->epochs[last].offset;
  report.history.earlier_epochs = std::vector(log->epochs.begin() + first, log->epochs.begin() + last);
  return report;
}

}  // namespace castellan::partition
