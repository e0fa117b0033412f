// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The plan of kafka-reassign-partitions, and its two side jobs: moves between directories (reassignment_directories.cc)
// and throttles (reassignment_throttles.cc).

#pragma once

#include "client/admin/topics.h"
#include "tools/admin/invocation.h"

namespace castellan::cli::admin {

struct Replica {
  int32_t broker = -1;
  Partition partition;

  std::string text() const { return fmt::format("{}-{}", partition.text(), broker); }
  friend auto operator<=>(const Replica&, const Replica&) = default;
};

using Assignment = std::map<Partition, Ids>;
using Directories = std::map<Replica, std::string>;

struct Plan {
  Assignment replicas;
  Directories directories = {};  // but for those that say "any"
  Partitions order = {};         // as in the file, with repetitions

  static Result<Plan> read(const std::string& path);
  Result<void> check_executable() const;
  Json json() const;
};

struct ReplicaPlace {
  std::string current;  // empty: it is in no live directory
  std::string future;   // empty: it does not move
};

Result<std::map<Replica, ReplicaPlace>> places_of(Admin& admin, const std::vector<Replica>& replicas);
// Waits --timeout for replicas that their brokers do not have yet.
Result<void> start_directory_moves(Invocation& run, Directories moves);
// Prints how they stand; true when all are over.
Result<bool> verify_directory_moves(Invocation& run, const Directories& moves);

// As --throttle and --replica-alter-log-dirs-throttle say; for what is `running` too.
Result<void> set_throttles(Invocation& run, const Plan& plan, const Assignment& current, const Reassignments& running);
Result<void> clear_throttles(Invocation& run, const Plan& plan);

// Errors of this code are printed without "Error: ".
inline constexpr ErrorCode plain_refusal = ErrorCode::OPERATION_NOT_ATTEMPTED;

}  // namespace castellan::cli::admin
