// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the parts of a broker that live on one reactor have in common: the disk, the clock, helpers' threads, the
// settings and the metadata that they act by. A part takes this and the parts that it works with, nothing else. All but
// Produce, Fetch and a follower's appends use reactor 0's.
//
// Owner: Broker or broker::Processor, which also bring settings and image up to date. One loop.
#pragma once

#include <memory>

#include "common/base/deadlines.h"
#include "common/base/ids.h"
#include "common/base/prng.h"
#include "common/config/server_config.h"
#include "metadata/image/image.h"
#include "replica/manager/directories/directory_threads.h"
#include "replica/manager/metrics.h"
#include "replica/manager/operator_lines.h"
#include "replica/manager/partitions/recent_batches.h"
#include "system/io/clock.h"
#include "system/io/controller_channel.h"
#include "system/io/file.h"
#include "system/io/loop.h"
#include "system/io/parallel_workers.h"

namespace castellan::io {
class WriteBehindFiles;
}

namespace castellan::store {

class WriteGroup;

struct Context {
  // All of them outlive the context.
  io::FileSystem& files;
  io::Clock& clock;
  io::Loop& loop;
  io::Workers& workers;
  io::Workers& readers;              // for cold reads
  io::ParallelWorkers& cleaners;     // for compaction, which takes long: syncs and deletions do not wait behind it
  io::ParallelWorkers& log_loaders;  // for opening logs
  io::ControllerChannel& controller;

  NodeId node_id;
  config::ServerConfigPtr static_settings;  // as the file gave them
  config::ServerConfigPtr settings;         // and with what the image's dynamic settings say
  image::ImagePtr metadata;
  int64_t broker_epoch = -1;  // the epoch of the registration that the controller knows; -1: none yet

  Prng prng;
  Metrics metrics;
  Deadlines deadlines;
  OperatorLines lines{clock};
  RecentBatchMemory recent_batches;
  io::Workers* recovery = nullptr;  // none: workers
  // The simulator lets other reactors run here.
  std::function<void()> before_lock;
  bool keeps_reserve = false;                     // `files` is an io::SpaceLimitedFiles
  io::WriteBehindFiles* write_behind = nullptr;   // a layer of `files`; none: the loops wait for the disk
  DirectoryThreads* directory_threads = nullptr;  // none: workers and readers
  WriteGroup* write_group = nullptr;              // this reactor's; its Processor sets it
  bool is_in_memory = false;                      // No log directory survives a power failure, so nothing is synced.
  bool may_start_threads = false;                 // Otherwise all threads are simulated.
  uint64_t journal_id = 0;                        // for a journal that is new
  size_t cleaner_bytes = SIZE_MAX;                // limits the default of log.cleaner.dedupe.buffer.size

  // The threads of the log directory that has the path.
  io::Workers& workers_for(std::string_view path, DiskWork work) {
    if (directory_threads) return directory_threads->of(path, work);
    return work == DiskWork::cold_read ? readers : workers;
  }
  // For repairs and the scrub, which read whole segments.
  io::Workers& recovery_workers() { return recovery ? *recovery : workers; }
  Now now() const { return clock.now(); }
  const config::ServerConfig& static_server() const { return *static_settings; }
  const config::ServerConfig& server() const { return *settings; }
  const image::Image& image() const { return *metadata; }
};

}  // namespace castellan::store
