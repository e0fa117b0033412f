// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/balance/mover.h"

#include "common/base/parse_number.h"

namespace castellan::cli::balancer {

namespace {

constexpr std::chrono::seconds measurement_interval{3};

Ids added_by(const Survey& survey, const balance::Move& move) {
  return balance::without(move.replicas, survey.model.partitions[move.partition].replicas);
}

// The topics of a survey of a cluster, and the partitions of each, are sorted.
const balance::Partition* find_partition(const Survey& survey, const Partition& key) {
  const auto key_of = [&](const balance::Partition& one) { return survey.key_of(one); };
  const auto found = std::ranges::lower_bound(survey.model.partitions, key, {}, key_of);
  return found != survey.model.partitions.end() && key_of(*found) == key ? &*found : nullptr;
}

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
  TRY(const std::set<Partition> marked, throttles_.marked_among(survey.running));
  for (const Partition& key : marked) {
    const balance::Partition* partition = find_partition(survey, key);
    const Reassignment& running = survey.running.at(key);
    // A drain has cancelled those that add a replica to its brokers, if it could.
    if (!partition || balance::has_any(running.adding, session_.brokers)) continue;
    own_[key] = {{key.topic, key.index, balance::without(running.replicas, running.adding), running.adding,
                  partition->leader, partition->bytes_per_second},
                 partition->bytes};
  }
  return own_.empty() ? Result<void>{} : update_throttles();
}

Result<void> Mover::update_throttles() {
  std::vector<ThrottledMove> moves;
  for (const auto& [key, own] : own_) {
    if (!own.throttled.receivers.empty()) moves.push_back(own.throttled);
  }
  return throttles_.cover(moves);
}

// Producers may begin to write faster at any time, and the throttle must follow.
Result<void> Mover::measure_writes() {
  std::map<int32_t, Partitions> by_leader;
  for (const auto& [key, own] : own_) by_leader[own.throttled.leader].push_back(key);
  for (const auto& [leader, keys] : by_leader) {
    const auto directories = describe_log_dirs(session_.admin(), leader, keys).value_or(std::vector<LogDir>());
    const auto now = std::chrono::steady_clock::now();
    for (const LogDir& directory : directories) {
      for (const auto& [key, size] : directory.replicas) {
        if (!own_.contains(key)) continue;
        OwnMove& own = own_.at(key);
        const auto growth = static_cast<double>(std::max<int64_t>(size - std::exchange(own.bytes, size), 0));
        if (const auto before = std::exchange(own.measured_at, now)) {
          own.throttled.bytes_per_second =
              static_cast<int64_t>(growth / std::chrono::duration<double>(now - *before).count());
        }
      }
    }
  }
  next_measurement_ = client::Deadline::in(measurement_interval);
  return update_throttles();
}

Result<std::vector<balance::Move>> Mover::next_wave(const Reassignments& running, const Partitions& awaited) {
  const balance::Model& model = survey_->model;
  TRY(const Ids live, running_brokers(session_.admin()));
  std::set<int32_t> waited_for;
  const auto are_live = [&](const Ids& brokers) {
    const Ids fenced = balance::without(brokers, live);
    waited_for.insert(fenced.begin(), fenced.end());
    return fenced.empty();
  };
  std::vector<balance::Transfer> transfers;
  for (const auto& [key, reassignment] : running) {
    const balance::Partition* partition = find_partition(*survey_, key);
    // Nothing is sent to a fenced broker, so it must not use up the sender's limit.
    const Ids receivers = balance::without(reassignment.adding, balance::without(reassignment.adding, live));
    if (!receivers.empty()) transfers.push_back({partition ? partition->leader : -1, receivers});
    if (own_.contains(key) || std::ranges::binary_search(awaited, key))
      are_live(balance::without(reassignment.replicas, reassignment.removing));
  }
  is_copying_ = !transfers.empty();
  // A broker that has failed since the survey needs the others' capacity to catch up.
  Ids ran_at_survey;
  for (const balance::Broker& broker : model.brokers) {
    if (broker.accepts_replicas()) ran_at_survey.push_back(broker.id);
  }
  auto wave = schedule_->take_wave(transfers, [&](const balance::Move& move) {
    return are_live(move.rule <= balance::Rule::replication_factor ? added_by(*survey_, move) : ran_at_survey);
  });
  waited_for_.assign(waited_for.begin(), waited_for.end());
  return wave;
}

Result<void> Mover::start(const std::vector<balance::Move>& wave) {
  Partitions keys;
  for (const balance::Move& move : wave) keys.push_back(survey_->key_of(survey_->model.partitions[move.partition]));
  TRY(const Topics topics, some_topics(session_.admin(), topics_of(keys)));
  ReassignmentTargets targets;
  bool changes_factor = false;
  for (size_t at = 0; at < wave.size(); ++at) {
    const balance::Move& move = wave[at];
    const balance::Partition& partition = survey_->model.partitions[move.partition];
    const PartitionState* now = topics.find(keys[at]);
    const bool has_lost_a_replica = now && move.rule >= balance::Rule::spread && now->isr.size() < now->replicas.size();
    if (!now || now->replicas != partition.replicas || now->leader < 0 || has_lost_a_replica) {
      schedule_->on_abandoned(move);
      continue;
    }
    own_[keys[at]] = {{keys[at].topic, keys[at].index, partition.replicas, added_by(*survey_, move), now->leader,
                       partition.bytes_per_second},
                      partition.bytes,
                      move};
    targets[keys[at]] = move.replicas;
    changes_factor |= move.rule == balance::Rule::replication_factor;
  }
  // The throttles precede the reassignments in the metadata log, so no broker copies without them.
  TRY_VOID(update_throttles());
  TRY(const auto refused, alter_reassignments(session_.admin(), targets, changes_factor));
  for (const auto& [key, replicas] : targets) {
    const balance::Move move = own_.at(key).move.value_or(balance::Move());
    if (!refused.contains(key)) {
      ++started_;
      started_bytes_ += copied_bytes(survey_->model, move);
      continue;
    }
    const Error& error = refused.at(key);
    // Only a running broker shows its cordon.
    const char* advice =
        error.code == ErrorCode::INVALID_REPLICA_ASSIGNMENT ? " If that broker is down, drain it too." : "";
    session_.say_once(fmt::format("The controller refuses to move {}: {}{}", key.text(), error.message, advice));
    schedule_->on_abandoned(move);
    own_.erase(key);
  }
  return {};
}

void Mover::show_progress(const Reassignments& running) {
  std::map<int32_t, Partitions> by_receiver;
  int64_t left = schedule_->waiting_bytes();
  for (const auto& [key, own] : own_) {
    left += own.bytes * std::ssize(own.throttled.receivers);
    for (const int32_t id : balance::without(own.throttled.receivers, waited_for_)) by_receiver[id].push_back(key);
  }
  for (const auto& [id, keys] : by_receiver) {
    for (const LogDir& directory : describe_log_dirs(session_.admin(), id, keys).value_or(std::vector<LogDir>())) {
      for (const auto& [key, copied] : directory.replicas)
        left -= own_.contains(key) ? std::min(copied, own_.at(key).bytes) : 0;
    }
  }
  session_.show_progress(fmt::format("Moves: {} running, {} waiting. {}.", running.size(), schedule_->waiting().size(),
                                     estimate_.text(left)));
}

Result<void> Mover::run(const Survey& survey, std::vector<balance::Move> moves, const Partitions& awaited) {
  survey_ = &survey;
  schedule_.emplace(survey.model, session_.settings, std::move(moves));
  estimate_ = {};
  for (;;) {
    TRY(const Reassignments running, list_reassignments(session_.admin()));
    const size_t ended = std::erase_if(own_, [&](const auto& own) {
      if (running.contains(own.first)) return false;
      if (own.second.move) schedule_->on_finished(*own.second.move);
      return true;
    });
    const bool awaits = std::ranges::any_of(awaited, [&](const Partition& key) { return running.contains(key); });
    if (own_.empty() && !awaits && schedule_->waiting().empty()) return {};
    TRY_VOID(session_.check_may_continue("Run the command again to continue."));
    TRY(const auto wave, next_wave(running, awaited));
    if (!wave.empty()) {
      TRY_VOID(start(wave));
      continue;
    }
    // The moves that are left need room that skipped moves would have made.
    if (own_.empty() && !awaits && !is_copying_ && waited_for_.empty()) return {};
    if (next_measurement_.over()) TRY_VOID(measure_writes());
    if (ended > 0) TRY_VOID(update_throttles());
    for (const int32_t id : waited_for_) {
      session_.say_once(
          fmt::format("Moves may wait for broker {}, which is fenced. If it will not return, press Ctrl-C.", id));
    }
    if (session_.is_progress_due()) show_progress(running);
    TRY_VOID(session_.pause("Run the command again to continue."));
  }
}

Result<void> Mover::end() {
  const auto cancelled = [this]() -> Result<void> {
    if (own_.empty() || session_.is_for_chart) return {};
    TRY(Reassignments running, list_reassignments(session_.admin()));
    std::erase_if(running, [this](const auto& move) { return !own_.contains(move.first); });
    own_.clear();
    return cancel_reassignments(session_, running);
  }();
  const auto removed = throttles_.remove_unneeded();
  return cancelled ? removed : cancelled;
}

// Without an in-sync replica the controller would elect an unclean leader, if the topic allows that.
Result<void> cancel_reassignments(Session& session, const Reassignments& reassignments) {
  constexpr const char* min_isr = "min.insync.replicas";
  Partitions keys;
  for (const auto& [key, reassignment] : reassignments) keys.push_back(key);
  TRY(const Topics topics, some_topics(session.admin(), topics_of(keys)));
  TRY(TopicSettings settings, describe_topic_settings(session.admin(), topics_of(keys), {min_isr}));
  ReassignmentTargets targets;
  Names kept;
  for (const auto& [key, move] : reassignments) {
    const PartitionState* now = topics.find(key);
    const Ids isr = now ? now->isr : Ids();
    const size_t needed = parse_number<size_t>(settings[key.topic][min_isr]).value_or(1);
    if (balance::is_safe_to_cancel(move.replicas, move.adding, isr, needed)) targets[key] = std::nullopt;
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
