// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The journals of a broker's log directories (doc/internals/protocols/journal.md). It reads them at the start, gives
// them their threads, and reports to the loop what they have written.
//
// A partition's entries may be in any journal, because a move or an operator changes its directory. So all functions
// but `of` concern all journals.
//
// Owner: LogManager. Reactor 0, except where a function says otherwise. An error of a journal's disk goes to on_failed.

#pragma once

#include <deque>
#include <set>

#include "common/metrics/metric.h"
#include "log/journal/journal.h"
#include "replica/manager/directories/log_directories.h"
#include "replica/manager/partitions/partition.h"

namespace castellan::store {

class Journals {
 public:
  Journals(Context& context, LogDirectories& directories) : context_(context), directories_(directories) {}

  // Reads the journal of each online directory. A directory whose journal cannot be read goes offline. A lack of
  // descriptors is an error instead.
  Result<void> open();
  // Returns what the previous process has recorded, if it crashed and each directory has an intact journal.
  const std::optional<wire::SyncedRun>& previous_run() const { return previous_run_; }
  // Returns null for a directory that was offline at the start. Any reactor.
  log::Journal* of(std::string_view directory);

  bool has_entries(const TopicIdPartition& id) const;
  // Returns whether `directory` was not shut down cleanly, and has entries of the partition. Before its first open, the
  // partition's folder is then as a crash has left it, wherever an operator has moved it.
  bool has_entries_of_crash(const TopicIdPartition& id, const LogDirectories::Directory& directory) const;
  // Lets an open of the partition's log replay its entries.
  void add_entries_to(log::OpenOptions& options, const Partition& partition) const;
  // Returns a function for any thread. It reads the entries of that directory first.
  log::ReadEntries reader(const TopicIdPartition& id, std::string_view directory) const;
  void cut(const TopicIdPartition& id, int64_t offset);
  void release(const TopicIdPartition& id, int64_t offset);
  // Gives a stray the entries of its partition, except those that belong to a replica's folder. During the start the
  // loop waits for the disk. After an error the journal keeps them for the next start.
  void copy_to_stray(const std::string& folder, int32_t index);
  // Drops the entries of the partitions that the metadata does not give to this broker. Their strays have them.
  void finish_start();

  void store_run(const std::optional<wire::SyncedRun>& run);
  bool is_run_stored() const;

  void stop();

  std::function<void(const std::string& directory, std::span<const log::JournalReceipt>)> on_written;
  std::function<void(std::span<const log::JournalReceipt>)> on_not_written;
  std::function<void()> on_header_stored;
  std::function<void(LogDirectories::Directory& directory, const Error& error)> on_failed;

 private:
  struct OpenJournal {
    LogDirectories::Directory* directory = nullptr;
    std::unique_ptr<log::Journal> journal;
    bool is_damaged = false;
    bool is_resume_due = false;
  };

  Result<std::optional<wire::SyncedRun>> open(LogDirectories::Directory& directory);
  log::JournalLimits limits_for(const std::string& directory) const;
  log::Journal::Listener listener_for(OpenJournal& open);
  void fail(OpenJournal& open, const Error& error);
  std::vector<log::Journal*> online() const;
  bool is_assigned(const TopicIdPartition& id) const;
  void on_copied(const TopicIdPartition& id, const std::string& folder, const Result<void>& copied);

  Context& context_;
  LogDirectories& directories_;
  std::deque<OpenJournal> journals_;  // It does not change after open().
  std::optional<wire::SyncedRun> previous_run_;
  std::set<TopicIdPartition> not_copied_;  // Their strays lack their entries.
  bool has_started_ = false;
};

}  // namespace castellan::store
