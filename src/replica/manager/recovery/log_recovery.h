// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Opens logs, and brings offline ones back. That runs on one of several workers, while the partition is offline: the
// open at a start, the recovery after a failed change or sync, a long truncation, the end of a repair. An attempt that
// fails is repeated with backoff.
//
//   recovery.start(partition);
//   ... later, on the loop: on_opened(partition, log)
//
// Owner: LogReopener. One loop; a Reopening belongs to the worker while it is `running`.

#pragma once

#include <atomic>
#include <functional>
#include <memory>

#include "common/base/task.h"
#include "replica/manager/partitions/partition.h"

namespace castellan::store {

struct Context;
class ReplicaManager;

struct Reopening {
  // Runs once on the worker. True: `log` can be used on as it is.
  using Step = std::function<bool(Reopening&)>;

  // The next attempt calls this on the loop instead.
  std::function<void(Partition&)> look_again;
  bool old = true;  // the partition was in the metadata before this process started
  Step step;
  std::unique_ptr<log::Log> log;  // as it was; none when it was never open
  log::OpenOptions options;       // `log` overrides the offsets. Only the first attempt uses the listing.

  int64_t expected_end = 0;  // If the log ends before it, records were lost.
  bool sync_failed = false;  // in an earlier attempt
  Duration backoff{};
  bool running = false;
  std::atomic<bool> cancelled = false;
};

// Recovers the log from its files, on the worker. A missing folder is an error.
Result<std::unique_ptr<log::Log>> open_folder(Reopening& reopening, io::FileSystem& files, const std::string& folder,
                                              const log::LogConfig& config);

class LogRecovery {
 public:
  LogRecovery(Context& context, ReplicaManager& partitions) : context_(context), partitions_(partitions) {}

  // Begins with `partition.reopening()` as soon as no other task uses the folder.
  void start(Partition& partition);
  // The same after its backoff.
  void retry_later(Partition& partition);
  // Attempts that are running end soon, and no other begins.
  void stop();
  // Returns the attempts that run, or wait for their folder.
  size_t running() const { return running_; }

  // False when the log is refused, and is to be opened again later.
  std::function<bool(Partition& partition, std::unique_ptr<log::Log> log)> on_opened;
  // The owner decides on the next attempt.
  std::function<void(Partition& partition, const Error& error)> on_failed;
  // After each attempt, whatever became of it.
  std::function<void()> on_ended;

 private:
  void start_in(Partition& partition, Duration delay, Task then = {});
  void await_lease(Partition& partition);
  // Null when the partition is gone, or waits for something else by now.
  Partition* waiting_for(const TopicIdPartition& id, const Reopening& reopening);
  void finish(const TopicIdPartition& id, Reopening& reopening, Result<std::unique_ptr<log::Log>> opened);

  Context& context_;
  ReplicaManager& partitions_;
  size_t running_ = 0;
  bool stopped_ = false;  // This is no io::Completions, because finish() must still run after stop().
};

}  // namespace castellan::store
