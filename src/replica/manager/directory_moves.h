// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Moves partitions to another log directory while they are in use (AlterReplicaLogDirs, KIP-113): what is there is
// copied into a folder NAME.<id>-future, at the pace that replica.alter.log.dirs.io.max.bytes.per.second allows, and
// when both end at the same offset the new folder takes the place of the old one. A crash leaves the old one in its
// place.
//
//   const ErrorCode error = moves.begin(partition, "/disk2");
//   partitions.on_truncated = [&](auto& partition) { moves.on_truncated(partition); };
//
// Owner: Broker. One loop; reads and syncs are left to others.

#pragma once

#include <map>
#include <memory>
#include <string>

#include "common/base/byte_rate.h"
#include "replica/manager/partition.h"

namespace castellan::store {

struct Context;
class Partitions;

class DirectoryMoves {
 public:
  DirectoryMoves(Context& context, Partitions& partitions);

  // NONE when it moves there now, or is there already. Another move of the partition ends.
  ErrorCode begin(Partition& partition, const std::string& directory);
  // Its log was cut: so is the copy, before records come that would hide the difference.
  void on_truncated(Partition& partition);
  // The partition is gone, or offline. One that comes back begins its move again.
  void on_removed(const PartitionId& id);
  void on_reopened(Partition& partition);
  void stop();

  struct Move {
    std::string directory;  // where to
    std::unique_ptr<log::Log> log;
  };
  const std::map<PartitionId, std::unique_ptr<Move>>& all() const { return moves_; }

 private:
  Result<std::unique_ptr<Move>> make(Partition& partition, const std::string& directory);
  void copy(PartitionId id);
  // True when there was something to copy.
  Result<bool> copy_slice(Partition& partition, Move& move);
  void settle(PartitionId id);
  Result<void> swap(Partition& partition, Move& move);
  void fail_move(PartitionId id, const Error& error);
  void end(const PartitionId& id);
  void drop(std::unique_ptr<Move> move);
  Move* find(const PartitionId& id);

  Context& context_;
  Partitions& partitions_;
  ByteRate rate_;
  std::map<PartitionId, std::unique_ptr<Move>> moves_;
  std::map<PartitionId, std::string> interrupted_;  // and where they were going
  bool stopped_ = false;
};

}  // namespace castellan::store
