// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Moves partitions to another log directory while they are in use (AlterReplicaLogDirs, KIP-113): what is there is
// copied into a folder NAME.<id>-future, at the pace that replica.alter.log.dirs.io.max.bytes.per.second allows, and
// when both end at the same offset the new folder takes the place of the old one. The loop waits for no sync:
//
//   copy -> flush -> close, store the checkpoints -> rename to NAME, with log::incomplete_copy_mark -> sync that name
//        -> copy the rest -> rename the old folder and serve the copy -> sync that name, remove the mark
//
// A crash before the old folder is renamed leaves it in use.
//
//   const ErrorCode error = moves.begin(partition, "/disk2");
//
// Owner: Broker. One loop; reads and syncs are left to others.

#pragma once

#include <map>
#include <memory>
#include <string>

#include "common/base/byte_rate.h"
#include "replica/manager/partitions/partition.h"
#include "system/io/completions.h"

namespace castellan::store {

struct Context;
class ReplicaManager;

class DirectoryMoves {
 public:
  DirectoryMoves(Context& context, ReplicaManager& partitions);

  // Starts a move, and ends any other one of the partition. Returns NONE if it moves there now, or is there already.
  ErrorCode begin(Partition& partition, const std::string& directory);
  // Truncates the copy like the log, before records come that would hide the difference.
  void on_truncated(Partition& partition);
  // Ends the move of a partition that is gone or offline. One that comes back begins its move again.
  void on_removed(const TopicIdPartition& id);
  void on_reopened(Partition& partition);
  // Sets the rate that applies while replica.alter.log.dirs.io.max.bytes.per.second is not set.
  void set_default_rate(int64_t bytes_per_second) { default_rate_ = bytes_per_second; }
  void stop();

  struct Move {
    enum class Stage : uint8_t {
      future,   // the folder is NAME.<id>-future
      closed,   // the same, and `log` takes no changes
      opening,  // the folder is NAME, and `log` is still the closed one
      renamed,  // the folder is NAME, and still marked as a copy
    };
    TopicIdPartition id;
    log::TopicPartition name;
    std::string directory;  // where to
    std::string future_folder;
    std::unique_ptr<log::Log> log;
    Stage stage = Stage::future;
    bool waits_for_repair = false;
    int64_t truncated_to = INT64_MAX;  // the original, while the copy was closed
    int64_t stored_log_start = -1;     // in the checkpoint of `directory`
  };
  const std::map<TopicIdPartition, std::shared_ptr<Move>>& all() const { return moves_; }

 private:
  // A step of a move whose partition is online. An error ends the move, unless the disk is only late:
  // then the step is repeated.
  using Step = Result<void> (DirectoryMoves::*)(Partition&, Move&);
  using Continuation = std::function<void(const Result<void>& before)>;

  Result<std::shared_ptr<Move>> make(Partition& partition, const std::string& directory);
  // Runs `step` when it is called, unless the move has ended or what came before has failed.
  Continuation then(const Move& move, Step step);
  void on_step_failed(const Move& move, Step step, const Error& error);
  // A late disk has interrupted a change of the copy, so the move begins again with a new folder.
  void restart(const Move& move, const Error& error);
  bool is_throttled(const Move& move);
  Result<void> copy(Partition& partition, Move& move);
  // Returns true when more is left to copy.
  Result<bool> copy_slice(Partition& partition, Move& move);
  Result<void> restart_copy(log::Log& copy, log::Log& original);
  static Result<void> truncate_copy(log::Log& copy, int64_t offset);
  void fail_move(TopicIdPartition id, const Error& error);
  void end(const TopicIdPartition& id);
  Move* find(const TopicIdPartition& id);

  // --- directory_moves_swap.cc
  void run_flush(Move& move, log::FlushTask task, Continuation done);
  // Returns false when the copy cannot keep up within one turn of the loop.
  Result<bool> catch_up(Partition& partition, Move& move);
  Result<void> close_copy(Partition& partition, Move& move);
  Result<void> store_checkpoints(Partition& partition, Move& move);
  Result<void> rename_copy(Partition& partition, Move& move);
  Result<void> open_copy(Partition& partition, Move& move);
  Result<void> swap_when_ready(Partition& partition, Move& move);
  Result<void> swap(Partition& partition, Move& move);
  void undo_rename(Move& move);

  Context& context_;
  ReplicaManager& partitions_;
  ByteRate rate_;
  int64_t default_rate_ = INT64_MAX;
  std::map<TopicIdPartition, std::shared_ptr<Move>> moves_;
  std::map<TopicIdPartition, std::string> interrupted_;  // and where they were going
  io::Completions completions_;
};

}  // namespace castellan::store
