// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Replicas that move between the directories of one broker.

#include <thread>

#include "protocol/wire/messages/alter_replica_log_dirs_request.h"
#include "protocol/wire/messages/alter_replica_log_dirs_response.h"
#include "protocol/wire/messages/describe_log_dirs_request.h"
#include "protocol/wire/messages/describe_log_dirs_response.h"
#include "tools/admin/reassignment_plan.h"

namespace castellan::cli::admin {
namespace {

// False when the broker does not have the replica yet.
Result<bool> ask_for_move(Admin& admin, const Replica& replica, const std::string& path) {
  wire::AlterReplicaLogDirsRequest request;
  request.dirs.push_back({path});
  request.dirs.front().topics.push_back({replica.partition.topic, {replica.partition.index}});
  TRY(const auto response,
      admin.ask<wire::AlterReplicaLogDirsResponse>("alterReplicaLogDirs", Route::node(replica.broker), request));
  const auto code = response.results.empty() ? ErrorCode::UNKNOWN_SERVER_ERROR
                                             : static_cast<ErrorCode>(first_code(response.results.front().partitions));
  if (code == ErrorCode::NONE || code == ErrorCode::REPLICA_NOT_AVAILABLE) return code == ErrorCode::NONE;
  return client::failure(code);
}

std::string move_state(const Replica& replica, const ReplicaPlace& place, const std::string& target) {
  const std::string partition = replica.partition.text();
  if (place.current.empty()) {
    return fmt::format(
        "Partition {} is not found in any live log dir on broker {}. There is likely an offline log directory on the "
        "broker.",
        partition, replica.broker);
  }
  if (place.future == target) return fmt::format("Reassignment of replica {} is still in progress.", replica.text());
  if (!place.future.empty())
    return fmt::format("Partition {} on broker {} is being moved to log dir {} instead of {}.", partition,
                       replica.broker, place.future, target);
  if (place.current == target) return fmt::format("Reassignment of replica {} completed successfully.", replica.text());
  return fmt::format("Partition {} on broker {} is not being moved from log dir {} to {}.", partition, replica.broker,
                     place.current, target);
}

}  // namespace

Result<std::map<Replica, ReplicaPlace>> places_of(Admin& admin, const std::vector<Replica>& replicas) {
  std::map<Replica, ReplicaPlace> places;
  Ids brokers;
  for (const Replica& replica : replicas) {
    places[replica];
    if (!contains(brokers, replica.broker)) brokers.push_back(replica.broker);
  }
  for (const int32_t broker : brokers) {
    TRY(const auto response, admin.ask<wire::DescribeLogDirsResponse>("describeReplicaLogDirs", Route::node(broker),
                                                                      wire::DescribeLogDirsRequest{std::nullopt}));
    TRY_VOID(outcome(response.error_code));
    for (const auto& directory : response.results) {
      for (const auto& topic : directory.topics) {
        for (const auto& one : topic.partitions) {
          const auto found = places.find({broker, {topic.name, one.partition_index}});
          if (found != places.end())
            (one.is_future_key ? found->second.future : found->second.current) = directory.log_dir;
        }
      }
    }
  }
  return places;
}

Result<void> start_directory_moves(Invocation& run, Directories moves) {
  TRY(const int64_t timeout, run.given.long_number("timeout", 10'000));
  const auto deadline = client::Deadline::in(std::chrono::milliseconds(std::clamp<int64_t>(timeout, 0, INT32_MAX)));
  for (;;) {
    Names waiting;
    for (const Replica& replica : keys_in(moves)) {
      const auto started = ask_for_move(run.admin(), replica, moves[replica]);
      if (!started)
        return mistake("Failed to alter dir for {}\nCaused by: {}", replica.text(), run.text_of(started.error()));
      if (!*started) {
        waiting.push_back(replica.text());
        continue;
      }
      run.print("Successfully started moving log directory to {} for replica {} with broker {} \n", moves[replica],
                replica.partition.text(), replica.broker);
      moves.erase(replica);
    }
    if (waiting.empty()) return {};
    if (deadline.over())
      return fail(plain_refusal, "Timed out before log directory move{} could be started for: {}",
                  plural(waiting.size()), joined(waiting));
    run.progress.show(fmt::format("Waiting for {} new replica{}", waiting.size(), plural(waiting.size())));
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
}

Result<bool> verify_directory_moves(Invocation& run, const Directories& moves) {
  TRY(const auto places, places_of(run.admin(), keys_in(moves)));
  Names lines;
  bool over = true;
  for (const auto& [replica, place] : places) {
    const std::string& target = moves.at(replica);
    lines.push_back(move_state(replica, place, target));
    over = over && !place.current.empty() && place.future.empty();
    run.row(json_of(replica.partition)
                .set("broker", replica.broker)
                .set("logDir", place.current)
                .set("target", target)
                .set("state", !place.future.empty()     ? "moving"
                              : place.current == target ? "completed"
                                                        : "different"));
  }
  run.print("{}\n", joined(lines, "\n"));
  return over;
}

}  // namespace castellan::cli::admin
