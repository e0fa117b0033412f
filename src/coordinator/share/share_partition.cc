// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/share/share_partition.h"

#include <algorithm>

#include "common/base/check.h"

namespace castellan::share {

namespace {

bool is_final(DeliveryState state) { return state == DeliveryState::acknowledged || state == DeliveryState::archived; }

}  // namespace

SharePartition::SharePartition(const State& state, Settings settings)
    : settings_(std::move(settings)),
      state_epoch_(state.state_epoch),
      leader_epoch_(state.leader_epoch),
      start_offset_(state.start_offset),
      end_offset_(state.start_offset) {
  CHECK(start_offset_ >= 0, "a share partition starts at {}", start_offset_);
  for (const StateBatch& batch : combine(state.state_batches, {}, start_offset_)) {
    extend_to(batch.first_offset);  // acquired from an earlier leader, and never heard of again
    extend_to(batch.last_offset + 1);
    Run& run = runs_.rbegin()->second;
    if (is_final(batch.delivery_state) || batch.delivery_state == DeliveryState::archiving)
      run.state = batch.delivery_state;
    run.delivery_count = std::clamp<int16_t>(batch.delivery_count, 0, INT16_MAX - 1);
    run.first_delivery_size = end_offset_ - batch.first_offset;
    run.rejected = run.delivery_count < settings_.delivery_limit;
  }
  advance_start();
}

void SharePartition::extend_to(int64_t end_offset) {
  if (end_offset > end_offset_) runs_[std::exchange(end_offset_, end_offset)].last_offset = end_offset - 1;
}

auto SharePartition::touching(int64_t first_offset, int64_t last_offset) const
    -> std::ranges::subrange<Runs::const_iterator> {
  auto first = runs_.lower_bound(first_offset);
  if (first != runs_.begin() && std::prev(first)->second.last_offset >= first_offset) --first;
  return {first, runs_.upper_bound(last_offset)};
}

auto SharePartition::cut(int64_t first_offset, int64_t last_offset) -> std::ranges::subrange<Runs::iterator> {
  if (first_offset > last_offset) return {runs_.end(), runs_.end()};
  for (const int64_t offset : {first_offset, last_offset + 1}) {
    if (offset <= start_offset_ || offset >= end_offset_) continue;
    Run& before = std::prev(runs_.lower_bound(offset))->second;
    runs_.try_emplace(offset, before);
    before.last_offset = offset - 1;
  }
  return {runs_.lower_bound(first_offset), runs_.upper_bound(last_offset)};
}

Result<void> SharePartition::check(std::string_view member, const Acknowledgement& acknowledgement) const {
  constexpr auto invalid = ErrorCode::INVALID_RECORD_STATE;
  const auto& [first_offset, last_offset, type] = acknowledgement;
  if (last_offset >= end_offset_)
    return fail(runs_.empty() ? invalid : ErrorCode::INVALID_REQUEST, "Offset {} has not been acquired.", last_offset);
  for (const auto& [first, run] : touching(first_offset, last_offset)) {
    if (run.rests_in(DeliveryState::acquired) && run.member == member) continue;
    return fail(invalid, "Member {} does not hold offset {}: it is acknowledged already, or its lock has run out.",
                member, std::max(first, first_offset));
  }
  if (type == AcknowledgeType::renew && !settings_.may_renew)
    return fail(invalid, "Locks cannot be renewed: the group has share.renew.acknowledge.enable=false.");
  return {};
}

Result<bool> SharePartition::acknowledge(MonotonicTime now, std::string_view member,
                                         std::span<const Acknowledgement> acknowledgements) {
  int64_t previous = INT64_MIN;
  for (const Acknowledgement& acknowledgement : acknowledgements) {
    if (acknowledgement.last_offset < start_offset_) continue;
    if (acknowledgement.first_offset <= previous)
      return fail(ErrorCode::INVALID_RECORD_STATE, "Offset {} is acknowledged twice.", previous);
    previous = acknowledgement.last_offset;
    TRY_VOID(check(member, acknowledgement));
  }
  bool waits = false;
  for (const auto& [first_offset, last_offset, type] : acknowledgements) {
    for (auto& [first, run] : cut(first_offset, last_offset)) {
      if (type == AcknowledgeType::renew) {
        run.locked_until = now + settings_.lock_duration;
      } else {
        end_delivery(run, type, true);
        waits = true;
      }
    }
  }
  return waits;
}

void SharePartition::end_delivery(Run& run, AcknowledgeType type, bool of_member) {
  auto to = settings_.dead_letter_topic.empty() ? DeliveryState::archived : DeliveryState::archiving;
  if (type == AcknowledgeType::gap) to = DeliveryState::archived;
  if (type == AcknowledgeType::accept) to = DeliveryState::acknowledged;
  if (type == AcknowledgeType::release && run.delivery_count < settings_.delivery_limit) to = DeliveryState::available;
  run.rejected = type == AcknowledgeType::reject;
  run.step = Step{.to = to, .of_member = of_member};
  unwritten_ = true;
}

void SharePartition::release(std::string_view member) {
  for (auto& [first, run] : runs_) {
    if (run.rests_in(DeliveryState::acquired) && run.member == member)
      end_delivery(run, AcknowledgeType::release, false);
  }
}

int64_t SharePartition::expire(MonotonicTime now) {
  int64_t expired = 0;
  for (auto& [first, run] : runs_) {
    if (!run.rests_in(DeliveryState::acquired) || run.locked_until > now) continue;
    end_delivery(run, AcknowledgeType::release, false);
    expired += run.last_offset - first + 1;
  }
  return expired;
}

MonotonicTime SharePartition::next_deadline() const {
  MonotonicTime earliest = MonotonicTime::never();
  for (const auto& [first, run] : runs_) {
    if (run.rests_in(DeliveryState::acquired)) earliest = std::min(earliest, run.locked_until);
  }
  return earliest;
}

void SharePartition::on_log_start(int64_t offset) {
  if (offset <= start_offset_) return;
  extend_to(offset);
  const auto gone = cut(start_offset_, offset - 1);
  runs_.erase(gone.begin(), gone.end());
  advance_start();
  unwritten_ = true;
}

std::vector<DeadLetters> SharePartition::dead_letters() const {
  std::vector<DeadLetters> letters;
  for (const auto& [first, run] : runs_) {
    if (run.rests_in(DeliveryState::archiving))
      letters.push_back({first, run.last_offset, run.delivery_count, run.rejected});
  }
  return letters;
}

void SharePartition::archive(const DeadLetters& letters) {
  archive(letters.first_offset, letters.last_offset, DeliveryState::archiving);
}

void SharePartition::archive(int64_t first_offset, int64_t last_offset, DeliveryState from) {
  for (auto& [first, run] : cut(first_offset, last_offset)) {
    if (!run.rests_in(from)) continue;
    run.step = Step{.to = DeliveryState::archived};
    unwritten_ = true;
  }
}

std::optional<State> SharePartition::take_write() {
  if (writing_ || !std::exchange(unwritten_, false)) return std::nullopt;
  writing_ = true;
  State state{.state_epoch = state_epoch_, .leader_epoch = leader_epoch_, .start_offset = start_offset_};
  int64_t complete = 0;
  for (auto& [first, run] : runs_) {
    if (is_final(run.step ? run.step->to : run.state)) complete += run.last_offset - first + 1;
    if (!run.step) continue;
    run.step->writing = true;
    state.state_batches.push_back({first, run.last_offset, run.step->to, run.delivery_count});
  }
  state.delivery_complete_count = static_cast<int32_t>(std::min<int64_t>(complete, INT32_MAX));
  return state;
}

void SharePartition::on_written(bool succeeded) {
  CHECK(writing_, "no write is under way");
  writing_ = false;
  // The start offset is owed still: a leader that finds none stored begins at the log's end, and skips records.
  unwritten_ |= !succeeded;
  for (auto& [first, run] : runs_) {
    if (!run.step || !run.step->writing) continue;
    if (succeeded || !run.step->of_member) run.state = run.step->to;
    run.step.reset();
  }
  advance_start();
}

void SharePartition::advance_start() {
  while (!runs_.empty() && is_final(runs_.begin()->second.state)) runs_.erase(runs_.begin());
  start_offset_ = runs_.empty() ? end_offset_ : runs_.begin()->first;
}

}  // namespace castellan::share
