// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The threads of each log directory. A disk that hangs blocks only its own threads. Each kind of work has a pool of its
// own, so a sync that a request waits for is never queued behind a removal or a background sync.
//
// A thread starts when it is first needed, and a further one only while the others of its pool are busy.
//
// Owner: Broker. Any thread.

#pragma once

#include <deque>
#include <string>

#include "system/io/parallel_workers.h"

namespace castellan::store {

enum class DiskWork : uint8_t {
  required_sync,    // a request waits for it
  journal,          // likewise
  checkpoint,       // a request may wait for it
  background_sync,  // syncs logs, new folders and moves, and does the write-back and the journal's upkeep
  removal,
  cold_read,
};

// A disk completes syncs that arrive together in about the time of one.
inline constexpr size_t max_required_syncs = 64;
// Likewise for reads. Consumers and followers that catch up would otherwise wait for each other's reads.
inline constexpr size_t max_cold_reads = 8;

class DirectoryThreads {
 public:
  using ThreadsOf = std::function<io::ParallelWorkers::Threads(std::string name, DiskWork work)>;
  DirectoryThreads(std::vector<std::string> directories, const ThreadsOf& threads_of);

  // The pool of the log directory that has the path.
  io::Workers& of(std::string_view path, DiskWork work);
  // Calls `then` when each pool has been idle once: at once, or on the thread of the last task.
  void when_idle(std::function<void()> then, size_t first_pool = 0);

 private:
  const std::vector<std::string> directories_;
  std::deque<io::ParallelWorkers> pools_;  // by directory, and then by DiskWork
};

}  // namespace castellan::store
