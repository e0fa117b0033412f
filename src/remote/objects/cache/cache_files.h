// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The files in which the reader keeps downloaded batches. Each is unlinked at once, and lives while somebody holds it.
// A file only grows, because sendfile hands its pages to sockets that may send them much later.
//
// Any thread but a reactor: it waits for the disk.

#pragma once

#include <atomic>
#include <mutex>

#include "system/io/file.h"

namespace castellan::objects {

struct CacheFile {
  uint64_t number = 0;  // A later file has a higher one.
  std::shared_ptr<io::File> file;
  bool is_in_memory = false;
  std::shared_ptr<std::atomic<bool>> has_read_error = std::make_shared<std::atomic<bool>>();

  // A broker that is short of descriptors may also have closed the file, which has no name to be opened by again.
  // Any thread.
  bool is_readable() const { return !*has_read_error && file->size(); }
};

// Bounds the tables of a cache on disk, and the pieces of a cache in memory.
inline constexpr uint64_t max_cache_memory_bytes = 64 << 20;

class CacheFiles {
 public:
  struct Place {
    std::shared_ptr<const CacheFile> file;
    uint64_t position = 0;
    uint64_t charge = 0;  // The piece takes this much of the cache's capacity.
  };

  // A file takes no more bytes once it has its share of `capacity`, once it is unreadable, or once nobody holds it.
  CacheFiles(io::FileSystem& files, std::string directory, uint64_t capacity,
             uint64_t memory_bytes = max_cache_memory_bytes);

  // `table_bytes` is the memory of the piece's table of batches.
  // If the disk fails or is nearly full, the bytes get a file of their own in memory. The first time logs a warning.
  Place append(BytesView bytes, uint64_t table_bytes);

 private:
  Result<Place> append_to_disk(BytesView bytes, uint64_t charge);
  Result<std::shared_ptr<const CacheFile>> open();

  io::FileSystem& files_;
  const std::string directory_;
  const uint64_t file_bytes_;
  const uint64_t table_weight_;
  std::mutex mutex_;
  std::weak_ptr<const CacheFile> current_;
  uint64_t current_size_ = 0;
  uint64_t current_charge_ = 0;
  uint64_t last_number_ = 0;
  bool has_warned_ = false;
};

}  // namespace castellan::objects
