// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// How far this replica has acknowledged, in a small file beside meta.properties: doc/internals/formats/acknowledged.md.
//
// The metadata log's folder can be lost while the directory id survives (wiped by hand, a damaged middle cut off). Such a replica
// must not vote as if it had never promised anything, so the promise is remembered outside the folder. It is written
// and synced after each sync of the log and before the acknowledgement. Absent means "may vote": a fresh cluster, or
// a directory that Apache Kafka wrote.
//
// A second file of this format, inside the log's folder, records how far the log is committed.
//
// The file has two places of one disk sector each, written in turn and in place: a crash tears the newer one at most.
// Thread: one at a time.

#pragma once

#include <optional>
#include <string>

#include "system/io/file.h"
#include "metadata/raft/types.h"

namespace castellan::quorum {

struct Acknowledged {
  std::string cluster_id;
  DirectoryId directory;
  raft::LogPosition position;

  friend bool operator==(const Acknowledged&, const Acknowledged&) = default;
};

inline constexpr std::string_view acknowledged_name = "castellan.acknowledged";
inline constexpr std::string_view committed_name = "castellan.committed";

class AcknowledgedFile {
 public:
  AcknowledgedFile(io::FileSystem& files, const std::string& directory, std::string_view name = acknowledged_name)
      : files_(files), path_(io::join(directory, name)) {}

  // Nothing when the file is absent. One that holds no whole record is CORRUPT_MESSAGE, named.
  Result<std::optional<Acknowledged>> read();
  Result<void> write(const Acknowledged& acknowledged);
  // What is in the file, which is there, outlives a power cut from here on. The file stays open.
  Result<void> sync();
  // For a sync on another thread. It is null only if no write waits for a sync.
  std::shared_ptr<io::File> open_file() const { return file_; }
  const std::string& path() const { return path_; }

 private:
  static constexpr size_t place_size = 512;
  struct Place {
    int64_t sequence = 0;
    Acknowledged acknowledged;
  };
  static Bytes encode(const Place& place);
  static std::optional<Place> decode(BytesView bytes);
  Result<std::optional<Place>> read_newest();

  io::FileSystem& files_;
  std::string path_;
  std::shared_ptr<io::File> file_;
  std::optional<int64_t> sequence_;  // of the newest place; none: not read yet
};

}  // namespace castellan::quorum
