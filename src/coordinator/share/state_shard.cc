// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/share/state_shard.h"

#include <ranges>

namespace castellan::share {

Result<void> StateShard::check(const Call& call, const Stored* stored) const {
  constexpr auto invalid = ErrorCode::INVALID_REQUEST;
  const auto& [operation, key, state] = call;
  const bool of_leader = operation == Operation::read || operation == Operation::write;
  const bool has_state_epoch = operation == Operation::initialize || operation == Operation::write;
  if (key.group.size() > INT16_MAX) return fail(invalid, "The group id is longer than {} bytes.", INT16_MAX);
  if (key.partition < 0) return fail(invalid, "The partition {} is negative.", key.partition);
  if (of_leader && state.leader_epoch < 0) return fail(invalid, "The leader epoch {} is negative.", state.leader_epoch);
  if (has_state_epoch && state.state_epoch < 0)
    return fail(invalid, "The state epoch {} is negative.", state.state_epoch);
  if (of_leader && !stored)
    return fail(invalid, "The share partition is not initialized; it will be when a member of the group subscribes.");
  if (of_leader && state.leader_epoch < stored->leader_epoch_highest) {
    return fail(ErrorCode::FENCED_LEADER_EPOCH, "The leader epoch is {} by now, not {}.", stored->leader_epoch_highest,
                state.leader_epoch);
  }
  if (has_state_epoch && stored && state.state_epoch < stored->state.state_epoch) {
    return fail(ErrorCode::FENCED_STATE_EPOCH, "The state epoch is {} by now, not {}.", stored->state.state_epoch,
                state.state_epoch);
  }
  const auto* topic = configuration_.topics.topic(key.topic);
  if (!topic || !topic->partition(key.partition))
    return fail(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, "There is no partition {} of topic {}.", key.partition,
                key.topic);
  for (const StateBatch& batch : state.state_batches) {
    if (!batch.is_range())
      return fail(invalid, "{} to {} is no range of offsets.", batch.first_offset, batch.last_offset);
  }
  return {};
}

Result<State> StateShard::perform(WallTime now, const Call& call) {
  const auto& [operation, key, given] = call;
  const auto found = states_.find(key);
  const Stored* stored = found == states_.end() ? nullptr : &found->second;
  TRY_VOID(check(call, stored));
  switch (operation) {
    case Operation::initialize: {
      // A request of the stored epoch is a repeated one, and must not take back a leader's progress. But Apache Kafka
      // 4.4 also resets the offsets of an empty group several times in one epoch.
      if (stored && stored->state.state_epoch == given.state_epoch &&
          (!stored->is_unused || stored->state.start_offset == given.start_offset))
        break;
      const State state{.state_epoch = given.state_epoch,
                        .start_offset = given.start_offset,
                        .delivery_complete_count = given.start_offset == -1 ? -1 : 0};
      write(key, snapshot_record(key, {state, stored ? stored->epoch + 1 : 0, now, now}));
      states_.at(key).is_unused = true;
      break;
    }
    case Operation::read:
      // From here on the leaders before this one are fenced.
      if (given.leader_epoch != stored->leader_epoch_highest)
        update(now, key, *stored, {.leader_epoch = given.leader_epoch});
      return stored->state;
    case Operation::write: {
      State state = given;
      state.leader_epoch = stored->state.leader_epoch;
      update(now, key, *stored, std::move(state));
      break;
    }
    case Operation::remove:
      if (stored) write(key, tombstone_record(key));
      break;
    case Operation::read_summary:
      if (stored) return stored->state;
  }
  return State{};
}

void StateShard::update(WallTime now, const Key& key, const Stored& stored, State update) {
  const State& state = stored.state;
  // Writes may overtake one another, and progress is never taken back.
  auto progress = std::tie(update.start_offset, update.delivery_complete_count);
  if (const auto known = std::tie(state.start_offset, state.delivery_complete_count); progress < known)
    progress = known;
  if (stored.updates < configuration_.updates_per_snapshot) {
    update.state_batches = combine({}, update.state_batches, update.start_offset);
    write(key, update_record(key, stored.epoch, update));
  } else {
    update.state_epoch = state.state_epoch;
    update.state_batches = combine(state.state_batches, update.state_batches, update.start_offset);
    write(key, snapshot_record(key, {std::move(update), stored.epoch + 1, now, now}));
  }
  states_.at(key).is_unused = false;
}

void StateShard::write(Key key, runtime::Record record) {
  decltype(writes_)::Operation operation;
  const auto found = states_.find(key);
  operation.journal.push_back({std::move(key), found == states_.end() ? std::nullopt : std::optional(found->second)});
  const auto replayed = replay({.offset = high_watermark_, .key = record.key, .value = record.value}, states_);
  CHECK(replayed.has_value(), "{}", replayed.error().message);
  operation.records.push_back(std::move(record));
  writes_.add(std::move(operation), std::nullopt);
}

void StateShard::call(Now now, runtime::Token token, const Call& call) {
  writes_.add({}, Response{token, perform(now.wall, call)}, now.monotonic + configuration_.write_timeout);
  settle(now.monotonic);
}

void StateShard::on_topics_deleted(Now now, const std::set<TopicId>& topics) {
  for (auto next = states_.begin(); next != states_.end();) {
    const Key& key = (next++)->first;
    if (topics.contains(key.topic)) write(key, tombstone_record(key));
  }
  settle(now.monotonic);
}

// The old snapshot of an idle share partition keeps all that was written behind it from being pruned.
void StateShard::snapshot_cold(WallTime now) {
  const bool all_idle =
      std::ranges::all_of(states_, [](const auto& entry) { return entry.second.written != entry.second.created; });
  for (auto next = states_.begin(); next != states_.end();) {
    const auto& [key, stored] = *next++;
    if (now < stored.written + configuration_.cold_snapshot_interval) continue;
    if (!configuration_.topics.topic(key.topic)) {
      write(key, tombstone_record(key));  // deleted while this partition had no leader
    } else if (!all_idle) {
      write(key, snapshot_record(key, {stored.state, stored.epoch + 1, stored.created, now}));
    }
  }
}

void StateShard::finish_loading(Now now) {
  cold_due_ = now.monotonic + configuration_.cold_snapshot_interval;
  prune_due_ = now.monotonic + configuration_.prune_interval;
}

void StateShard::step(Now now, runtime::Tick) {
  if (prune_due_ <= now.monotonic) {
    prune_due_ = now.monotonic + configuration_.prune_interval;
    int64_t needed = high_watermark_;
    for (const auto& [key, stored] : states_) needed = std::min(needed, stored.snapshot_offset);
    if (needed > 0) writes_.add({}, Prune{needed}, prune_due_);
  }
  if (cold_due_ <= now.monotonic) {
    cold_due_ = now.monotonic + configuration_.cold_snapshot_interval;
    snapshot_cold(now.wall);
  }
  settle(now.monotonic);
}

void StateShard::step(Now now, const runtime::Appended& appended) {
  auto journal = writes_.on_appended(appended);
  for (auto& [key, before] : std::views::reverse(journal)) {
    states_.erase(key);
    if (before) states_.emplace(key, std::move(*before));
  }
  settle(now.monotonic);
}

void StateShard::step(Now now, runtime::CommittedUpTo committed) {
  high_watermark_ = std::max(high_watermark_, committed.offset);
  writes_.on_committed(committed.offset);
  settle(now.monotonic);
}

void StateShard::resign() {
  writes_.resign();
  settle({});
}

void StateShard::settle(MonotonicTime now) {
  while (auto settled = writes_.take_settled(now)) {
    if (settled->error != ErrorCode::NONE) {
      auto* response = std::get_if<Response>(&settled->outcome);
      if (!response) continue;
      response->state = fail(settled->error, "The share state is not committed: {}.", error_name(settled->error));
    }
    actions_.push_back(std::move(settled->outcome));
  }
}

std::vector<StateShard::Action> StateShard::take_actions() {
  if (auto append = writes_.hand_out()) actions_.emplace_back(std::move(*append));
  return std::exchange(actions_, {});
}

}  // namespace castellan::share
