// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Writes the checkpoint files of the log directories on a worker. Requests that come together cost one write. A write
// that fails is repeated with backoff until it succeeds or the directory is offline.
//
//   directory.state->log_starts[name] = 17;
//   checkpoints.store(directory.path, Checkpoints::log_starts, [](const Result<void>& stored) { ... });
//
// Owner: LogManager. One loop.

#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "common/base/result.h"
#include "common/base/time.h"
#include "replica/manager/directories/log_directories.h"

namespace castellan::store {

struct Context;

class Checkpoints {
 public:
  // Bits of a set.
  enum File : uint8_t {
    recovery_points = 1,
    log_starts = 2,
    high_watermarks = 4,
    cleaned = 8,
    purge = 16,    // all four, if they have entries of partitions that are gone
    folders = 32,  // the names in the directory, and the journal of its partition folders
  };
  // How long a caller waits while space or descriptors are short. Space may be freed after the first attempt.
  enum class Wait : uint8_t { one_attempt, two_attempts, until_stored };
  using Stored = std::function<void(const Result<void>& stored)>;

  Checkpoints(Context& context, LogDirectories& directories) : context_(context), directories_(directories) {}

  // Writes what the directory's offsets are when the write begins. `stored` is called on the loop, later.
  void store(const std::string& directory, unsigned files, Stored stored = {}, Wait wait = Wait::two_attempts);
  // The entries that the last write of the log starts took. A callback that reports success finds them in the file.
  const log::OffsetsByPartition& written_log_starts(const std::string& directory) {
    return writes_[directory].log_starts;
  }
  // Why the last write failed, if it did: the next one waits for its backoff.
  const std::optional<Error>& failure(const std::string& directory) { return writes_[directory].failure; }

  std::function<void(LogDirectories::Directory& directory, const Error& error)> on_failed;

 private:
  struct Waiter {
    Stored stored;
    int attempts_left = 0;
  };
  struct Writes {
    bool busy = false;  // a write is in flight, or the backoff runs
    unsigned files = 0;
    std::vector<Waiter> waiters;
    log::OffsetsByPartition log_starts;
    Duration backoff{};
    std::optional<Error> failure;
  };
  void write(const std::string& path);
  void finish(const std::string& path, unsigned files, std::vector<Waiter> waiters, const Result<void>& result);

  Context& context_;
  LogDirectories& directories_;
  std::map<std::string, Writes> writes_;
};

}  // namespace castellan::store
