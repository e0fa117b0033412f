// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Removes deleted segments and partition folders on a worker, after file.delete.delay.ms or as soon as their disk is
// full. What is left when the broker stops is removed at the next start.
//
// Owner: LogManager. One loop.

#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/base/deadlines.h"

namespace castellan::store {

struct Context;

class FileRemover {
 public:
  explicit FileRemover(Context& context) : context_(context) {}

  // `paths`: files or whole folders in the log directory `directory`.
  void remove_later(const std::string& directory, std::vector<std::string> paths, Duration delay, int64_t bytes = 0);
  // The sum of `bytes` of the removals that have not ended.
  int64_t pending_bytes(const std::string& directory) const;
  // Nothing in that directory waits any longer.
  void remove_now(const std::string& directory);

 private:
  struct Removal {
    std::vector<std::string> paths;
    Deadlines::Id deadline{};
    int64_t bytes = 0;
  };
  void remove(const std::string& directory, std::vector<std::string> paths, int64_t bytes);

  Context& context_;
  std::map<std::string, std::map<uint64_t, Removal>> waiting_;
  std::map<std::string, std::shared_ptr<std::atomic<int64_t>>> pending_bytes_;  // The workers subtract.
  uint64_t last_removal_ = 0;
};

}  // namespace castellan::store
