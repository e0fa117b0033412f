// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/balance/mover.h"

namespace castellan::cli::balancer {

namespace {

// The disks and throttles are read this often, and whenever a reassignment has ended.
constexpr std::chrono::seconds step_interval{1};
constexpr std::chrono::seconds stall_warning_time{30};
constexpr std::chrono::minutes max_stall_time{5};
constexpr std::string_view how_to_continue = "Run the command again to continue.";

}  // namespace

std::string Estimate::text(int64_t bytes_left, std::chrono::steady_clock::time_point now) {
  if (!bytes_at_first_) std::tie(begun_, bytes_at_first_) = std::pair(now, bytes_left);
  const int64_t done = bytes_at_first_.value_or(0) - bytes_left;
  if (done <= 0) return size_text(bytes_left) + " left";
  const double seconds =
      std::chrono::duration<double>(now - begun_).count() * static_cast<double>(bytes_left) / static_cast<double>(done);
  const std::string time = seconds < 120    ? fmt::format("{:.0f} s", seconds)
                           : seconds < 7200 ? fmt::format("{:.0f} min", seconds / 60)
                                            : fmt::format("{:.1f} h", seconds / 3600);
  return fmt::format("{} left, about {}", size_text(bytes_left), time);
}

Result<void> Mover::adopt(const Survey& survey) {
  if (survey.running.empty()) return {};
  TRY(const Reassignments running, running_reassignments(session_.admin()));
  TRY(balance::Observation observation, observe_moves(session_.admin(), running));
  own_.adopt(observation);
  return throttles_.cover(own_.throttled(), observation, Throttles::Occasion::start);
}

void Mover::avoid_failed_receivers(Survey& survey) const {
  for (uint32_t at = 0; !failed_receivers_.empty() && at < survey.model.partitions.size(); ++at) {
    const auto failed = failed_receivers_.find(survey.key_of(survey.model.partitions[at]));
    if (failed != failed_receivers_.end()) survey.model.avoided[at] = failed->second;
  }
}

Result<void> Mover::follow(const balance::Observation& observation, MonotonicTime now) {
  using Outcome = balance::OwnMoves::Ended::Outcome;
  for (const ThrottledMove& move : own_.throttled()) {
    for (const int32_t id : move.receivers) new_replicas_.emplace(Partition{move.topic, move.index}, id);
  }
  Partitions gone = own_.partitions();
  std::erase_if(gone, [&](const Partition& key) { return observation.reassignments.contains(key); });
  TRY(const ObservedPartitions states, observe_partitions(session_.admin(), gone));
  const auto replicas_of = [&](const Partition& key) { return states.at(key).replicas; };
  Names cancelled;
  for (const auto& [key, result, move] : own_.follow(observation, replicas_of, now)) {
    if (result == Outcome::cancelled) cancelled.push_back(key.text());
    if (result == Outcome::changed) session_.say(key.text() + ": Someone else has changed or deleted the partition.");
    if (!move) continue;
    if (result != Outcome::finished) {
      schedule_->on_abandoned(*move);
      continue;
    }
    schedule_->on_finished(*move);
    ++finished_;
    copied_bytes_ += balance::copied_bytes(survey_->model, *move);
  }
  if (cancelled.empty()) return {};
  return fail(refusal, "{}: Another command or the controller has cancelled the move, so this command stops. {}",
              balance::first_names(cancelled), how_to_continue);
}

Result<void> Mover::stop(const std::vector<balance::Obstacle>& obstacles, const balance::Observation& observation) {
  ObservedPartitions stopped;
  for (const balance::Obstacle& obstacle : obstacles) {
    failed_receivers_[obstacle.partition].push_back(obstacle.broker);
    session_.say(failures_.emplace_back(fmt::format("{}: The move must stop, because {}.", obstacle.partition.text(),
                                                    obstacle.reason(session_.settings))));
    stopped.insert(*observation.reassignments.find(obstacle.partition));
  }
  TRY_VOID(cancel_reassignments(session_, stopped));
  for (const auto& [key, partition] : stopped) {
    if (const auto move = own_.remove(key)) schedule_->on_abandoned(*move);
  }
  return {};
}

Result<void> Mover::start(const std::vector<balance::Move>& wave, const balance::Executor& executor,
                          const balance::Observation& observation) {
  Partitions keys;
  for (const balance::Move& move : wave) keys.push_back(survey_->key_of(survey_->model.partitions[move.partition]));
  TRY(const ObservedPartitions states, observe_partitions(session_.admin(), keys));
  ReassignmentTargets targets;
  bool changes_factor = false;
  for (size_t at = 0; at < wave.size(); ++at) {
    const balance::Move& move = wave[at];
    if (!executor.may_start(survey_->model, move, states.at(keys[at]))) {
      schedule_->on_abandoned(move);
      continue;
    }
    own_.add(survey_->model, move);
    targets[keys[at]] = move.replicas;
    changes_factor |= move.rule == balance::Rule::replication_factor;
  }
  // The throttles precede the reassignments in the metadata log, so no broker copies without them.
  TRY_VOID(throttles_.cover(own_.throttled(), observation, Throttles::Occasion::start));
  TRY(const auto refused, alter_reassignments(session_.admin(), targets, changes_factor));
  for (const auto& [key, error] : refused) {
    // Only a running broker shows its cordon.
    const char* advice =
        error.code == ErrorCode::INVALID_REPLICA_ASSIGNMENT ? " If that broker is down, drain it too." : "";
    session_.say_once(fmt::format("The controller refuses to move {}: {}{}", key.text(), error.message, advice));
    if (const auto move = own_.remove(key)) schedule_->on_abandoned(*move);
  }
  next_step_ = client::Deadline::in({});
  return {};
}

void Mover::report_waits(const balance::Executor& executor, const balance::Observation& observation,
                         const Partitions& awaited) {
  using Kind = balance::Obstacle::Kind;
  Ids fenced = executor.awaited_brokers();
  for (const auto& [key, move] : observation.reassignments) {
    if (!own_.owns(key, move) && !std::ranges::binary_search(awaited, key)) continue;
    std::ranges::copy_if(move.target(), std::back_inserter(fenced),
                         [&](int32_t id) { return !observation.brokers.contains(id); });
  }
  for (const int32_t id : fenced)
    session_.say_once(
        fmt::format("Moves may wait for broker {}, which is fenced. If it will not return, press Ctrl-C.", id));
  for (const balance::Obstacle& obstacle : executor.obstacles()) {
    if (obstacle.is_harmful() || obstacle.kind == Kind::no_leader || obstacle.kind == Kind::remote_storage)
      session_.say_once(fmt::format("{}: The reassignment is stuck, because {}.", obstacle.partition.text(),
                                    obstacle.reason(session_.settings)));
  }
  if (executor.awaits_deletions()) session_.say_once("Moves wait until a broker has removed its deleted replicas.");
  if (own_.empty() && executor.is_copying())
    session_.say_once(
        "This command waits for reassignments that it has not started. They keep their own throttle. "
        "`castellan balance status` lists them, and `castellan balance cancel` ends all of them.");
}

Result<void> Mover::check_progress(size_t running, MonotonicTime now) {
  const Duration stalled = own_.stalled_for(now);
  if (stalled < stall_warning_time) {
    if (!session_.is_progress_due()) return {};
    std::string line = fmt::format("Moves: {} running, {} waiting.", running, schedule_->waiting().size());
    // The estimate does not cover the moves of other owners.
    if (!own_.empty() || !schedule_->waiting().empty())
      line += fmt::format(" {}.", estimate_.text(own_.missing_bytes() + schedule_->waiting_bytes()));
    session_.show_progress(line);
    return {};
  }
  Names names;
  for (const Partition& key : own_.partitions()) names.push_back(key.text());
  const std::string line =
      fmt::format("{}: Nothing was copied for {} s. Check the logs of the leader and the receiver.",
                  balance::first_names(names), stalled / std::chrono::seconds(1));
  if (stalled >= max_stall_time) return refuse_for({line});
  if (session_.is_progress_due()) session_.show_progress(line);
  return {};
}

Result<bool> Mover::step(const Reassignments& running, const Partitions& awaited) {
  TRY(balance::Observation observation, observe_moves(session_.admin(), running));
  const MonotonicTime now{Duration(std::chrono::steady_clock::now().time_since_epoch()).count()};
  TRY_VOID(follow(observation, now));
  next_step_ = client::Deadline::in(own_.is_in_doubt() ? std::chrono::seconds(0) : step_interval);
  if (const auto obstacles = own_.to_stop(observation, session_.settings, now); !obstacles.empty()) {
    TRY_VOID(stop(obstacles, observation));
    return true;
  }
  balance::Executor executor(observation, session_.settings);
  if (const auto wave = own_.is_in_doubt() ? std::vector<balance::Move>() : executor.take_wave(*schedule_);
      !wave.empty()) {
    TRY_VOID(start(wave, executor, observation));
    return true;
  }
  TRY_VOID(throttles_.cover(own_.throttled(), observation, Throttles::Occasion::check));
  const bool awaits = std::ranges::any_of(awaited, [&](const Partition& key) { return running.contains(key); });
  const bool may_start_later =
      executor.is_copying() || executor.awaits_deletions() || !executor.awaited_brokers().empty();
  if (own_.empty() && !awaits && (schedule_->waiting().empty() || !may_start_later)) return false;
  report_waits(executor, observation, awaited);
  TRY_VOID(check_progress(running.size(), now));
  return true;
}

Result<void> Mover::run(const Survey& survey, std::vector<balance::Move> moves, const Partitions& awaited) {
  survey_ = &survey;
  schedule_ = std::make_unique<balance::Schedule>(survey.model, session_.settings, std::move(moves));
  estimate_ = {};
  for (size_t count = SIZE_MAX;;) {
    TRY_VOID(session_.check_may_continue(how_to_continue));
    TRY(const Reassignments running, running_reassignments(session_.admin()));
    if (std::exchange(count, running.size()) != running.size() || next_step_.over()) {
      TRY(const bool has_work, step(running, awaited));
      if (!has_work) return {};
    }
    TRY_VOID(session_.pause(how_to_continue));
  }
}

Result<void> Mover::end() {
  const auto cancelled = [this]() -> Result<void> {
    if (own_.empty() || session_.is_for_chart) return {};
    TRY(const Reassignments running, running_reassignments(session_.admin()));
    TRY(ObservedPartitions moves, observe_reassignments(session_.admin(), running));
    std::erase_if(moves, [this](const auto& move) { return !own_.owns(move.first, move.second); });
    return cancel_reassignments(session_, moves);
  }();
  const auto removed = throttles_.remove_unneeded();
  return cancelled ? removed : cancelled;
}

// Without an in-sync replica the controller would elect an unclean leader, if the topic allows that.
Result<void> cancel_reassignments(Session& session, const ObservedPartitions& reassignments) {
  TRY(const ObservedPartitions confirmed, confirm_old_replicas(session.admin(), reassignments));
  ReassignmentTargets targets;
  Names kept;
  for (const auto& [key, move] : confirmed) {
    if (balance::is_safe_to_cancel(move.replicas, move.adding, move.isr, move.min_isr)) targets[key] = std::nullopt;
    else kept.push_back(key.text());
  }
  TRY(const auto refused, alter_reassignments(session.admin(), targets, true));
  Names lines;
  for (const auto& [key, error] : refused) {
    if (error.code != ErrorCode::NO_REASSIGNMENT_IN_PROGRESS && error.code != ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
      lines.push_back(fmt::format("{} is not cancelled: {}", key.text(), error.message));
  }
  if (!kept.empty()) {
    lines.push_back(fmt::format("{}: The reassignment continues, because too few of the old replicas are in sync.",
                                balance::first_names(kept)));
  }
  if (targets.size() > refused.size())
    session.say(fmt::format("Cancelled reassignments: {}.", targets.size() - refused.size()));
  return refuse_for(lines);
}

}  // namespace castellan::cli::balancer
