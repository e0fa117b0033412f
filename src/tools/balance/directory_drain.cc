// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// `drain --log-dir`: moves the replicas of one log directory to the broker's other directories (KIP-113).

#include <ostream>

#include "protocol/wire/messages/alter_replica_log_dirs_request.h"
#include "protocol/wire/messages/alter_replica_log_dirs_response.h"
#include "tools/balance/commands.h"
#include "tools/balance/cordons.h"
#include "tools/balance/mover.h"

namespace castellan::cli::balancer {

namespace {

struct DirectoryMove {
  Partition partition;
  int64_t bytes = 0;
  std::string to;
};

struct DirectoryPlan {
  std::vector<DirectoryMove> waiting;  // the largest first
  size_t running = 0;
  int64_t bytes_left = 0;
};

// Each replica goes to the directory that has the most room left.
Result<DirectoryPlan> plan_directory(Session& session, int32_t broker, const std::string& path) {
  TRY(const auto directories, describe_log_dirs(session.admin(), broker));
  TRY(const LogDir* drained, find_log_dir(directories, broker, path));
  if (!drained->is_online)
    return fail(refusal, "{} is offline, so it cannot be copied. See doc/operations/runbooks/failed-disk.md.", path);
  DirectoryPlan plan{.bytes_left = drained->bytes()};
  std::map<Partition, int64_t> unplaced = drained->replicas;
  std::map<std::string, int64_t> room;
  for (const LogDir& directory : directories) {
    if (&directory == drained) continue;
    int64_t used = directory.bytes();
    int64_t capacity = used + directory.free_bytes;
    for (const auto& [key, copied] : directory.future_replicas) {
      const auto moving = unplaced.extract(key);
      used += moving ? moving.mapped() : copied;
      capacity += copied;
      plan.running += moving ? 1 : 0;
      plan.bytes_left -= moving ? std::min(copied, moving.mapped()) : 0;
    }
    const balance::Broker disk{.capacity = directory.free_bytes < 0 ? balance::Broker::unknown_capacity : capacity};
    if (directory.accepts_replicas()) room[directory.path] = disk.disk_limit(session.settings) - used;
  }
  if (room.empty())
    return fail(refusal, "Broker {} has no other directory that accepts replicas. Drain the whole broker.", broker);
  // A copy into the directory ends soon, and is moved out again.
  plan.running += drained->future_replicas.size();
  for (const auto& [key, bytes] : unplaced) plan.waiting.push_back({key, bytes});
  std::ranges::stable_sort(plan.waiting, std::greater{}, &DirectoryMove::bytes);
  Names too_large;
  for (DirectoryMove& move : plan.waiting) {
    const auto roomiest = std::ranges::max_element(room, {}, [](const auto& one) { return one.second; });
    if (roomiest->second < move.bytes) too_large.push_back(move.partition.text());
    else roomiest->second -= move.bytes;
    move.to = roomiest->first;
  }
  if (too_large.empty()) return plan;
  return fail(refusal, "{}: No other disk of broker {} has room below its limit of {} %. Drain the whole broker.",
              balance::first_names(too_large), broker, session.settings.disk_limit_percent);
}

Result<void> start_directory_move(Admin& admin, int32_t broker, const DirectoryMove& move) {
  wire::AlterReplicaLogDirsRequest request;
  request.dirs.push_back({move.to});
  request.dirs.front().topics.push_back({move.partition.topic, {move.partition.index}});
  TRY(const auto response,
      admin.ask<wire::AlterReplicaLogDirsResponse>("alterReplicaLogDirs", Route::node(broker), request));
  for (const auto& topic : response.results) {
    const auto started = outcome(first_code(topic.partitions));
    // The replica may have been deleted or reassigned a moment ago.
    if (started || started.error().code == ErrorCode::REPLICA_NOT_AVAILABLE) continue;
    return fail(started.error().code, "{} cannot move to {}: {}", move.partition.text(), move.to,
                started.error().message);
  }
  return {};
}

void print_directory_plan(Session& session, const DirectoryPlan& plan) {
  Json moves = Json::array();
  for (const DirectoryMove& move : plan.waiting) {
    Json entry = Json::object().set("topic", move.partition.topic).set("partition", move.partition.index);
    moves.add(entry.set("log_dir", move.to).set("bytes", move.bytes));
    if (!session.prints_json())
      session.say(fmt::format("{}: to {} ({})", move.partition.text(), move.to, size_text(move.bytes)));
  }
  if (session.prints_json()) session.environment.out << Json::object().set("moves", moves).text() << "\n";
  session.has_printed_json = true;
}

Result<void> move_replicas_off(Session& session, int32_t broker, const std::string& path) {
  for (Estimate estimate;;) {
    TRY(const DirectoryPlan plan, plan_directory(session, broker, path));
    if (plan.waiting.empty() && plan.running == 0) return {};
    size_t running = plan.running;
    for (const DirectoryMove& move : plan.waiting) {
      if (std::cmp_greater_equal(running++, session.settings.max_moves_per_broker)) break;
      TRY_VOID(start_directory_move(session.admin(), broker, move));
    }
    if (session.is_progress_due()) {
      session.show_progress(
          fmt::format("Replicas: {}. {}.", plan.running + plan.waiting.size(), estimate.text(plan.bytes_left)));
    }
    // A broker refuses the move back into a cordoned directory, which would cancel a copy.
    TRY_VOID(session.pause("The copies that have begun end by themselves. Run the command again to continue."));
  }
}

}  // namespace

Result<void> drain_directory(Session& session, int32_t broker, const std::string& path) {
  balance::Model model;
  TRY(model.brokers, describe_brokers(session.admin()));
  TRY_VOID(check_brokers_exist({broker}, model));
  TRY(const DirectoryPlan plan, plan_directory(session, broker, path));
  if (session.is_dry_run()) {
    print_directory_plan(session, plan);
    return {};
  }
  catch_interrupts();
  TRY_VOID(cordon(session, broker, path));
  Throttles throttles(session);
  TRY_VOID(throttles.limit_directory_moves(broker));
  const auto moved = move_replicas_off(session, broker, path);
  const auto ended = throttles.end_directory_limit(broker);
  TRY_VOID(moved);
  TRY_VOID(ended);
  session.say(fmt::format("{} of broker {} has no replicas.", path, broker));
  return throttles.remove_unneeded();
}

}  // namespace castellan::cli::balancer
