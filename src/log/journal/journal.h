// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The journal of one log directory (doc/internals/protocols/journal.md). It puts the small appends of many partitions
// on disk with one write, and keeps them until their own logs are flushed.
//
//   if (journal.add(entry, source)) journal.start_writing();      // later: Listener::on_written
//   ... the log is flushed ...
//   journal.release(partition, log.recovery_point());
//
// It makes its files when entries need them, up to a limit. Without room it refuses entries.
//
// Owner: store::Journals. Any thread. Its workers have stopped before it is destroyed. After a failed write it
// refuses entries and keeps its queue, until resume() has written that.

#pragma once

#include <deque>
#include <mutex>

#include "log/journal/reader.h"
#include "log/journal/replay.h"
#include "system/io/aligned_bytes.h"
#include "system/io/clock.h"
#include "system/io/loop.h"

namespace castellan::log {

struct JournalLimits {
  uint64_t file_bytes = 0;
  size_t files = 0;

  // Divides that many bytes into files. Too few bytes give no file.
  static JournalLimits of(uint64_t bytes);
  uint64_t bytes() const { return file_bytes * files; }
};

// The caller's name for a log between two truncations. Receipts return it.
struct JournalSource {
  uint64_t log_number = 0;
  uint64_t truncations = 0;

  friend bool operator==(const JournalSource&, const JournalSource&) = default;
};

// Adjacent entries of one partition in one group.
struct JournalReceipt {
  TopicIdPartition partition;
  JournalSource source;
  int64_t first_offset = 0;
  int64_t end_offset = 0;
  size_t bytes = 0;  // of their batches
};

class Journal {
 public:
  // These run on the workers, without the journal's lock.
  struct Listener {
    std::function<void(std::vector<JournalReceipt> receipts, uint64_t bytes, Duration took)> on_written;
    // The receipts are those of all queued entries.
    std::function<void(std::vector<JournalReceipt> receipts, const Error& error)> on_write_failed;
    std::function<void()> on_header_stored;
    // The header or a new file was not written. Nothing of that kind is tried before resume().
    std::function<void(const Error& error)> on_upkeep_failed;
  };
  // The references outlive the journal.
  struct Surroundings {
    io::FileSystem& files;
    const io::Clock& clock;
    io::Workers& writer;
    io::Workers& upkeep;  // writes the header and new files, which must not delay a group
    Listener listener;
  };
  struct Usage {
    uint64_t end = 0;           // the bytes of all groups so far
    uint64_t needed_bytes = 0;  // from the tail to the end
    uint64_t max_bytes = 0;
  };

  // A journal that is new gets `new_id`.
  Journal(Surroundings surroundings, std::string directory, JournalLimits limits, StoredJournal stored,
          uint64_t new_id);

  const std::string& directory() const { return directory_; }
  Usage usage() const;
  bool has_entries(const TopicIdPartition& partition) const;
  std::vector<TopicIdPartition> partitions() const;

  // Queues the entry, or returns false.
  bool add(const JournalEntry& entry, JournalSource source);
  // Has the queue written. Entries that are added until then share one write.
  void start_writing();
  // Drops the partition's records from `offset` on. Nothing waits for that to reach the disk.
  void cut(const TopicIdPartition& partition, int64_t offset);
  // Drops the partition's entries that end at or below `offset`. Its log has those records on disk.
  void release(const TopicIdPartition& partition, int64_t offset);
  // Reads the partition's entries that are on disk. Nobody may release them meanwhile. A damaged one is skipped.
  Result<void> read_entries(const TopicIdPartition& partition, const VisitEntry& visit) const;

  // --- journal_upkeep.cc
  // Has the header say this from now on.
  void store_run(std::optional<wire::SyncedRun> run);
  bool is_run_stored() const;
  // Repeats what has failed.
  void resume();
  // Starts no more upkeep. Entries are still written, because requests wait for them.
  void stop();
  // Removes the files, unless a partition needs an entry or a worker uses them. The caller syncs the directory.
  Result<void> remove_if_empty();

 private:
  struct Group {
    uint64_t address = 0;
    JournalRing::Position place;
    Bytes entries;
    std::vector<JournalReceipt> receipts;
    std::unordered_map<TopicIdPartition, size_t> last_receipts;
    bool is_closed = false;  // The writer has taken it.

    uint64_t size() const { return round_up_to_blocks(journal_group_header_bytes + entries.size()); }
  };
  enum class Task : uint8_t { idle, running, failed };

  // The caller of these holds the lock.
  Group* enqueue(const JournalEntry& entry);
  uint64_t written_end() const { return queue_.empty() ? ring_.end() : queue_.front().address; }
  uint64_t tail() const;
  JournalHeader wanted_header() const;
  bool needs_header() const;
  bool needs_file() const;
  // Unlocks, and starts the upkeep if it is due.
  void start_upkeep(std::unique_lock<std::mutex>& lock);

  std::string path_of(size_t file) const { return io::join(directory_, journal_file_name(file)); }
  void write_next_group();
  Result<void> write(const Group& group);
  void run_upkeep();
  Result<void> write_header(const JournalHeader& header) const;
  Result<void> create_file(size_t number) const;

  const Surroundings surroundings_;
  const std::string directory_;
  const JournalLimits limits_;
  const uint64_t id_;
  const uint64_t inherited_end_;  // An earlier process wrote the groups below.

  mutable std::mutex mutex_;
  JournalRing ring_;
  JournalIndex index_;
  std::deque<Group> queue_;
  bool has_header_;
  std::optional<wire::SyncedRun> run_;
  bool may_have_other_run_ = false;  // on disk
  Task writer_ = Task::idle;
  Task upkeep_ = Task::idle;
  bool is_used_ = false;  // An entry was offered.
  bool is_stopped_ = false;

  // Only the writer uses these.
  std::unique_ptr<io::File> file_;
  size_t file_number_ = 0;
  io::AlignedBytes blocks_;
};

}  // namespace castellan::log
