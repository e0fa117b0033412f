// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Sends what logs have filled on its way to the disk, piece by piece. Left alone, the kernel gathers gigabytes and
// writes them at once, and meanwhile an append waits for a lock of its file for hundreds of milliseconds; with it wait
// all partitions of the loop. This is no sync: it promises nothing, and moves no recovery point.
//
// Owner: LogManager. One loop; the system is asked on a worker.

#pragma once

#include <deque>
#include <map>
#include <memory>

#include "system/io/file.h"
#include "system/io/loop.h"

namespace castellan::log {
class Log;
}

namespace castellan::store {

struct Context;

class WriteBack {
 public:
  // Pieces that wait for one disk. A disk that is further behind is slower than the writers, and the kernel's to deal
  // with.
  static constexpr size_t max_waiting = 256;

  explicit WriteBack(Context& context);
  // The loop and the workers outlive it, and the loop runs nothing after it is gone.
  using WorkersFor = std::function<io::Workers&(const std::string& path)>;
  WriteBack(io::Loop& loop, WorkersFor workers_for) : loop_(loop), workers_for_(std::move(workers_for)) {}

  // After an append to `log`. Costs a comparison unless that has filled a piece. Any reactor.
  void after_append(log::Log& log);
  // One piece of a file, in bytes.
  void add(const std::shared_ptr<const io::File>& file, uint64_t position, uint64_t length);

 private:
  struct Piece {
    std::weak_ptr<const io::File> file;  // a segment that is deleted or closed meanwhile is not kept open
    uint64_t position = 0;
    uint64_t length = 0;
  };
  // One at a time, so that what else the workers have to do waits for one piece at most.
  void start_first(io::Workers& workers);

  io::Loop& loop_;
  WorkersFor workers_for_;
  std::map<io::Workers*, std::deque<Piece>> waiting_;  // by disk; the first piece is with a worker
};

}  // namespace castellan::store
