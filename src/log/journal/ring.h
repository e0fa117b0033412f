// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The space of a journal: which of its files takes the next group, and which may be overwritten.
//
//   start <= tail <= end          addresses. `start` is the tail that the header on disk has.
//
// A file is overwritten only if all its groups lie below `start`. So no start of the broker looks for them.
//
// Owner: Journal, under its lock. Pure.

#pragma once

#include <cstdint>
#include <optional>
#include <vector>

namespace castellan::log {

struct JournalFile {
  uint64_t size = 0;
  // Its groups have the addresses from `base` to `end`. They are equal if it has none.
  uint64_t base = 0;
  uint64_t end = 0;
};

class JournalRing {
 public:
  struct Position {
    size_t file = 0;
    uint64_t position = 0;
  };

  // The next group begins a new file, because the last one may end with a torn group.
  JournalRing(std::vector<JournalFile> files, uint64_t start, uint64_t end)
      : files_(std::move(files)), start_(start), end_(end) {}

  uint64_t start() const { return start_; }
  uint64_t end() const { return end_; }
  size_t files() const { return files_.size(); }
  // Returns the bytes that further groups can take.
  uint64_t room() const;
  // Returns whether a start at that address would free a file.
  bool frees_file(uint64_t address) const;
  // Returns nothing if no file has that address.
  std::optional<Position> find(uint64_t address) const;

  // These two take whole blocks, and return false if there is no room. The first adds them to the last group.
  bool extend(uint64_t bytes);
  bool begin_group(uint64_t bytes);
  void add_file(uint64_t size) { files_.push_back({.size = size}); }
  // Notes that the header on disk has this address.
  void raise_start(uint64_t address);

 private:
  bool is_free(size_t file) const;

  std::vector<JournalFile> files_;
  std::optional<size_t> current_;
  uint64_t start_;
  uint64_t end_;
};

}  // namespace castellan::log
