// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/log_comparison.h"

#include <algorithm>
#include <tuple>

#include "common/base/planted_fault.h"

namespace castellan::controller {

namespace {

class LogComparison {
 public:
  using State = Candidate::State;
  using Action = Verdict::Action;
  using enum State;

  enum class Ranked : uint8_t { all, electable };

  // `last_leader` has had every committed record. A member of the ELR can take that place.
  LogComparison(const Comparison& input, NodeId last_leader, Ranked ranked) : input_(input) {
    for (const Candidate& candidate : input.candidates) {
      if (candidate.id == last_leader) last_leader_ = &candidate;
      if (ranked == Ranked::electable && !candidate.is_electable) continue;
      if (candidate.state == reported) highest_epoch_ = std::max(highest_epoch_, candidate.log.end.last_epoch);
      if (is_emptied_in_previous_epoch(candidate)) highest_epoch_ = std::max(highest_epoch_, input.leader_epoch - 1);
    }
  }

  Verdict decide() const {
    const bool is_trusted = last_leader_ && (last_leader_->state == silent || planted(Fault::logs_not_compared));
    if (is_trusted && last_leader_->is_electable) return {Action::elect, last_leader_->id};
    return input_.mode == RecoveryMode::safe ? decide_safely() : decide_uncleanly();
  }

  // Returns the running member of the ELR with the best log. A log that lacks committed records is a prefix of a
  // complete one, so this member is complete if any of them is.
  const Candidate* find_best_member() const {
    return best_of([](const Candidate& each) {
      return each.is_in_unverified_elr && is_running_log(each) && !each.log.history.is_incomplete;
    });
  }

  // The member's log is complete unless its disk has lied, or is an old copy. A running log that extends it shows what
  // it would lack then, and is as safe to elect otherwise.
  Verdict decide_among_running() const {
    const auto extends_member = [this](const Candidate& each) { return is_running_log(each) && extends_last(each); };
    const auto keeps_committed = [&](const Candidate& each) {
      return extends_member(each) && std::ranges::all_of(input_.candidates, [&](const Candidate& other) {
               return !extends_member(other) || is_proven_to_cover(each, other.log.committed());
             });
    };
    const auto find_best = [&](auto is_available) {
      const Candidate* best =
          best_of([&](const Candidate& each) { return is_available(each) && keeps_committed(each); });
      return best ? best : best_of([&](const Candidate& each) { return is_available(each) && extends_member(each); });
    };
    const Candidate* electable = find_best([](const Candidate& each) { return each.is_electable; });
    if (!electable) return {Action::wait, last_leader_->id};
    // A broker that has stopped since its report may have shown that the running logs lack committed records.
    const Candidate* stopped = best_of([&](const Candidate& each) {
      return each.state == reported && each.is_down && !each.is_unregistered && extends_last(each) &&
             !is_proven_to_cover(*electable, each.log.whole());
    });
    if (stopped && stopped->log.history.high_watermark > electable->log.end.offset &&
        !planted(Fault::stopped_report_ignored))
      return {Action::wait, stopped->id};
    if (const Candidate* late = first({pending}); late && may_wait(timeouts_for_pending_report))
      return {Action::wait_until_timeout, late->id};
    if (stopped && may_wait(1)) return {Action::wait_until_timeout, stopped->id};
    const Candidate* best = find_best([](const Candidate& /*each*/) { return true; });
    for (const Candidate& each : input_.candidates) {
      const bool is_due = each.is_expected || each.is_restarting || (&each == best && best != electable);
      if (is_due && may_wait(1)) return {Action::wait_until_timeout, each.id};
    }
    const auto lacks_committed = [&](const Candidate& each) {
      return each.is_in_unverified_elr && each.state == reported &&
             each.log.end.offset < electable->log.history.high_watermark;
    };
    return {Action::elect, electable->id, true, std::ranges::any_of(input_.candidates, lacks_committed)};
  }

 private:
  static bool is_running_log(const Candidate& candidate) { return candidate.state == reported && !candidate.is_down; }

  bool may_wait(int timeouts) const {
    if (input_.mode == RecoveryMode::safe) return input_.waited < input_.timeout * timeouts;
    return input_.mode == RecoveryMode::unclean &&
           input_.waited < std::min<Duration>(input_.timeout, unclean_election_wait);
  }

  bool extends_last(const Candidate& candidate) const {
    if (&candidate == last_leader_) return true;
    const ReportedLog& last = last_leader_->log;
    // If all its records are deleted, a higher end offset may belong to an abandoned history.
    const auto& epochs = last.history.earlier_epochs;
    if (last.end.last_epoch < 0 && last.end.offset > 0 &&
        (epochs.empty() || candidate.log.end.last_epoch < epochs.back().epoch))
      return false;
    return is_proven_to_cover(candidate, last.whole()) && !differs_from_last_leader(candidate);
  }

  // The last leader had every committed record. Without its log, any other replica may have the only copy.
  Verdict decide_safely() const {
    if (last_leader_ && last_leader_->state != reported && last_leader_->state != replaced)
      return {Action::wait, last_leader_->id};
    const Candidate* best =
        best_of([](const Candidate& each) { return each.state == reported || each.state == replaced; });
    if (!has_last_leaders_log()) {
      const bool times_out = planted(Fault::timeout_without_last_leader) && best && has_records(*best);
      if (const Candidate* unknown = first({pending, absent}); unknown && !times_out)
        return {Action::wait, unknown->id};
      if (const Candidate* unknown = first({silent})) {
        if (!last_leader_ && !first({replaced})) return {Action::wait, unknown->id};  // It may have led last.
        if ((best && has_records(*best)) || std::ranges::count(input_.candidates, silent, &Candidate::state) > 1)
          return {Action::wait_for_operator, unknown->id};
        best = unknown;
      }
    }
    if (!best) return {};
    if (!best->is_electable) return {Action::wait, best->id};
    if (const Candidate* late = first({pending}); late && input_.waited < input_.timeout * timeouts_for_pending_report)
      return {Action::wait_until_timeout, late->id};
    if (const Candidate* away = first_that_may_return(); away && input_.waited < input_.timeout)
      return {Action::wait_until_timeout, away->id};
    for (const Candidate& other : input_.candidates) {
      if (has_records(other) && !is_proven_to_cover(*best, records_to_keep(other)))
        return {Action::wait_for_operator, other.id};
    }
    if (differs_from_last_leader(*best)) return {Action::wait_for_operator, last_leader_->id};
    return {Action::elect, best->id};
  }

  Verdict decide_uncleanly() const {
    const Candidate* best = best_of([](const Candidate& each) { return each.is_electable; });
    if (!best) return {};
    const Duration limit =
        best->state == replaced ? input_.timeout : std::min<Duration>(input_.timeout, unclean_election_wait);
    if (input_.mode == RecoveryMode::forced || input_.waited >= limit) return {Action::elect, best->id};
    if (const Candidate* late = first({pending})) return {Action::wait_until_timeout, late->id};
    if (best->state == silent) return {Action::elect, best->id};  // as Apache Kafka does
    if (const Candidate* away = first_that_may_return()) return {Action::wait_until_timeout, away->id};
    const LogComparison of_all(input_, input_.last_leader, Ranked::all);
    const Candidate* best_of_all = of_all.best_of([](const Candidate& each) { return !each.is_unregistered; });
    if (!best_of_all->is_electable) return {Action::wait_until_timeout, best_of_all->id};
    return {Action::elect, best->id};
  }

  bool has_records(const Candidate& candidate) const {
    return candidate.state == reported && candidate.log.end.offset > 0 && !is_emptied_and_outdated(candidate);
  }

  // An unclean election may have abandoned this log, so its end offset does not show that later records are deleted.
  bool is_emptied_and_outdated(const Candidate& candidate) const {
    return !candidate.log.history.earlier_epochs.empty() && may_be_emptied_before(candidate, highest_epoch_);
  }

  // The last leader began its epoch at or before this log's end, so no older record behind that end is committed.
  // A higher watermark shows that its election had given up records, which this one can still keep.
  bool is_emptied_in_previous_epoch(const Candidate& candidate) const {
    const auto& epochs = candidate.log.history.earlier_epochs;
    return candidate.log.end.last_epoch < 0 && !candidate.log.history.is_incomplete && !epochs.empty() &&
           epochs.back().epoch == input_.leader_epoch - 1 && epochs.back().offset <= candidate.log.end.offset &&
           std::ranges::none_of(
               input_.candidates,
               [&](const Candidate& other) { return other.log.history.high_watermark > candidate.log.end.offset; });
  }

  // A copy of an emptied log has no epoch.
  bool may_be_emptied_before(const Candidate& candidate, int32_t epoch) const {
    const auto& epochs = candidate.log.history.earlier_epochs;
    return &candidate != last_leader_ && candidate.log.end.last_epoch < 0 && candidate.log.end.offset > 0 &&
           (epochs.empty() ? -1 : epochs.back().epoch) < epoch;
  }

  bool has_last_leaders_log() const {
    return last_leader_ && last_leader_->state == reported && !last_leader_->log.history.is_incomplete;
  }

  Coverage coverage(const Candidate& candidate, const LogPrefix& prefix) const {
    const bool has_deleted_epoch = prefix.last_epoch >= 0 && is_emptied_in_previous_epoch(candidate);
    const int32_t epoch = has_deleted_epoch ? input_.leader_epoch - 1 : candidate.log.end.last_epoch;
    // Only the last leader wrote in the previous epoch, and it had all committed records of the earlier ones.
    if (epoch == input_.leader_epoch - 1 && epoch > prefix.last_epoch) return Coverage::covers;
    return may_be_emptied_before(candidate, prefix.last_epoch) ? Coverage::unknown : candidate.log.coverage_of(prefix);
  }

  // A report without a history may get its proof from another replica's.
  bool is_proven_to_cover(const Candidate& candidate, const LogPrefix& prefix) const {
    return std::ranges::any_of(input_.candidates, [&](const Candidate& link) {
      return coverage(candidate, link.log.whole()) == Coverage::covers && coverage(link, prefix) == Coverage::covers;
    });
  }

  // Beyond the last leader's log, a record can be committed only if that replica had not synced it. Such records stop
  // an election only where a high watermark shows that they are committed.
  LogPrefix records_to_keep(const Candidate& candidate) const {
    if (!has_last_leaders_log() || &candidate == last_leader_) return candidate.log.whole();
    return coverage(candidate, last_leader_->log.whole()) == Coverage::covers ? candidate.log.committed() : LogPrefix{};
  }

  bool diverges_from_last_leader(const Candidate& candidate) const {
    return last_leader_ && coverage(candidate, last_leader_->log.whole()) == Coverage::contradicts;
  }

  // A high watermark proves nothing against the last leader's log: an earlier election may have given up the records
  // below it. The last leader may also be the outdated one, if it has an old copy. No report tells these cases apart.
  bool differs_from_last_leader(const Candidate& candidate) const {
    if (!last_leader_ || !has_records(*last_leader_) || planted(Fault::only_last_epoch_compared)) return false;
    const LogPrefix last = last_leader_->log.whole();
    const int32_t epoch = candidate.log.end.last_epoch;
    if (last.last_epoch < 0 || epoch <= last.last_epoch || epoch == input_.leader_epoch - 1) return false;
    // A log that ends earlier has its last epoch at the offsets where the last leader has an older one.
    return candidate.log.epoch_at(std::min(last.end, candidate.log.end.offset) - 1).value_or(last.last_epoch) !=
           last.last_epoch;
  }

  // A higher rank wins.
  auto rank(const Candidate& candidate) const {
    enum Tier { no_folder, empty, unknown, divergent, records };
    Tier tier = candidate.state == replaced ? no_folder : candidate.state == reported ? empty : unknown;
    if (has_records(candidate)) tier = diverges_from_last_leader(candidate) ? divergent : records;
    // Retention has deleted all records of a log that has an end offset and no epoch. Only its offset counts.
    const int32_t epoch = candidate.log.end.last_epoch < 0 ? highest_epoch_ : candidate.log.end.last_epoch;
    return std::tuple(tier, epoch, candidate.log.end.offset, !may_be_emptied_before(candidate, epoch),
                      candidate.is_electable, !candidate.is_damaged, &candidate == last_leader_);
  }

  // The first of equals wins, which is the preferred replica.
  template <class Filter>
  const Candidate* best_of(Filter counts) const {
    const Candidate* best = nullptr;
    for (const Candidate& candidate : input_.candidates) {
      if (counts(candidate) && (!best || rank(*best) < rank(candidate))) best = &candidate;
    }
    return best;
  }

  const Candidate* first(std::initializer_list<State> states) const {
    const auto found = std::ranges::find_first_of(input_.candidates, states, {}, &Candidate::state);
    return found == input_.candidates.end() ? nullptr : &*found;
  }

  const Candidate* first_that_may_return() const {
    const auto found = std::ranges::find_if(input_.candidates, [](const Candidate& each) {
      return (each.state == absent && !each.is_unregistered) || each.is_restarting;
    });
    return found == input_.candidates.end() ? nullptr : &*found;
  }

  const Comparison& input_;
  const Candidate* last_leader_ = nullptr;
  int32_t highest_epoch_ = -1;
};

}  // namespace

Verdict compare_logs(const Comparison& comparison) {
  using enum LogComparison::Ranked;
  const auto& candidates = comparison.candidates;
  if (const auto member = std::ranges::find_if(candidates, &Candidate::is_in_unverified_elr);
      member != candidates.end()) {
    // A broker that cannot report leaves the ELR when it crashes.
    for (const Candidate& each : candidates) {
      if (each.is_in_unverified_elr && each.state == Candidate::State::silent && each.is_electable)
        return {Verdict::Action::elect, each.id, true};
    }
    const Candidate* best = LogComparison(comparison, no_node, all).find_best_member();
    const Verdict verdict = best ? LogComparison(comparison, best->id, all).decide_among_running()
                                 : Verdict{Verdict::Action::wait, member->id};
    if (verdict.action != Verdict::Action::wait || comparison.mode == RecoveryMode::safe) return verdict;
  }
  // An unclean election does not wait long for a fenced log, so that log must not reorder those that can win.
  return LogComparison(comparison, comparison.last_leader, comparison.mode == RecoveryMode::safe ? all : electable)
      .decide();
}

}  // namespace castellan::controller
