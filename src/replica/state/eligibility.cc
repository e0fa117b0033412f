// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/state/eligibility.h"

#include <algorithm>

#include "common/base/planted_fault.h"

namespace castellan::partition {

bool Eligibility::counts_as_complete() const {
  // Without the ELR feature, a leaderless partition keeps such a replica in its ISR.
  const bool isr_counts = leader == no_node && !is_recovering;
  return std::ranges::contains(elr, self) || (isr_counts && std::ranges::contains(isr, self));
}

bool Eligibility::others_have_records() const {
  return !isr.empty() && !std::ranges::contains(isr, self) && !std::ranges::contains(elr, self);
}

MissingFolder decide_missing_folder(const Eligibility& eligibility, bool is_remembered) {
  using enum Replica::Folder;
  const bool is_trusted = eligibility.replicas > 1 && eligibility.counts_as_complete();
  if (is_remembered && !is_folder_due(eligibility, lost)) return {lost, is_trusted};
  return {eligibility.leader == no_node ? deferred : recreated,
          is_trusted && !planted(Fault::lost_folder_stays_eligible)};
}

bool is_folder_due(const Eligibility& eligibility, Replica::Folder folder) {
  if (folder == Replica::Folder::deferred) return eligibility.leader != no_node;
  if (folder == Replica::Folder::ambiguous) {
    const bool is_kept_out = eligibility.has_resigned && !std::ranges::contains(eligibility.isr, eligibility.self);
    return eligibility.leader != no_node && (eligibility.others_have_records() || is_kept_out);
  }
  if (folder != Replica::Folder::lost) return false;
  // A controller of Apache Kafka may elect this replica before its resignation arrives, whatever the others have. Only
  // a comparison of the logs withdraws the resignation.
  const bool has_won_comparison = eligibility.leader == eligibility.self && eligibility.is_recovering &&
                                  eligibility.is_unassigned && !planted(Fault::elected_folder_not_created);
  return has_won_comparison || eligibility.others_have_records();
}

wire::LogReport report_log(const Replica& replica, const std::optional<LogOutline>& log) {
  using enum wire::LogCondition;
  using enum Replica::Folder;
  const bool has_new_folder = replica.folder() == lost || replica.folder() == deferred || replica.folder() == recreated;
  if (has_new_folder && (!log || log->end == 0)) return {.condition = replaced};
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
