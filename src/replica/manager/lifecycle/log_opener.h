// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Gives a replica its log. It gathers what the log directories have of the replica (find_replica.h), lets
// partition::decide_open decide, and then opens the folder, creates one, or keeps the replica offline.
//
// It also notices what was lost while the broker was down. If the controller counts on such a replica, a starting
// broker registers again as after a crash (KIP-966). In a running broker the replica resigns or stays offline.
//
// Owner: ReplicaManager. Reactor 0. After an error the replica is offline, and LogReopener repeats the attempt.

#pragma once

#include "replica/manager/directories/find_replica.h"
#include "replica/manager/replica_manager.h"

namespace castellan::store {

class LogOpener {
 public:
  LogOpener(Context& context, ReplicaManager& partitions)
      : context_(context), partitions_(partitions), logs_(partitions.logs()) {}

  // `old`: the partition was in the metadata before this process started, so its records may lie somewhere.
  void open_or_create(Partition& partition, const image::Partition& metadata, bool old);
  // Decides again about a replica's folder if the new metadata requires that. Returns whether it has got a log.
  bool review_folder(Partition& partition, const image::Partition& metadata);
  // Stores the state records_lost if `log` has lost its end. After an error the log must not serve, because that would
  // lower the checkpoints which show the loss.
  Result<void> note_loss(Partition& partition, const image::Partition& metadata, const log::Log& log);
  // Hands an open log to the partition. `is_clean`: it was opened as a clean shutdown has left it.
  void serve(Partition& partition, std::unique_ptr<log::Log> log, LogDirectories::Directory& directory, bool is_clean);
  // Returns why this broker cannot serve a topic with these settings.
  std::optional<std::string> why_not_served(const Partition& partition) const;

  // Each replica of the first image has had its first attempt.
  void finish_start();
  bool has_started() const { return phase_ == Phase::running; }
  bool take_eligible_in_error() { return std::exchange(eligible_in_error_, false); }

 private:
  enum class Phase : uint8_t { starting, running };

  log::OpenOptions open_options(const LogDirectories::Directory& directory, const Partition& partition,
                                const image::Partition& metadata) const;
  Result<void> try_open_or_create(Partition& partition, const image::Partition& metadata, bool old);
  bool was_seen_before(const Partition& partition, const image::Partition& metadata, bool old) const;
  Result<void> act(Partition& partition, const image::Partition& metadata, partition::OpenDecision decision,
                   FoundReplica found);
  Result<void> open(Partition& partition, FoundReplica found, const image::Partition& metadata);
  // Creates the log in `first`, or in another directory if that one fails.
  Result<void> create(Partition& partition, LogDirectories::Directory& first);
  // Keeps the replica offline until its partition has a leader. It will then get a folder in `directory`.
  void await_leader(Partition& partition, LogDirectories::Directory& directory);
  void set_state(Partition& partition, const image::Partition& metadata, FolderState state);
  void note_state(const image::Partition& metadata, FolderState state);
  void place(Partition& partition, LogDirectories::Directory& directory);
  // Keeps the replica offline. Returns success, because another attempt would not help.
  Result<void> refuse(Partition& partition, std::string reason);

  Context& context_;
  ReplicaManager& partitions_;
  LogManager& logs_;
  Phase phase_ = Phase::starting;
  bool eligible_in_error_ = false;  // The controller takes a replica for complete that has lost records.
};

}  // namespace castellan::store
