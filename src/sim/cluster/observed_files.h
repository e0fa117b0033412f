// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Shows a broker's writes to SegmentWrites when the broker makes them. On the disks, a follower's copy of a batch can
// come before the leader's deferred write. It reports truncations and renames at that time too.
//
// Owner: BrokerProcess. One thread.

#pragma once

#include "sim/cluster/data_disk.h"
#include "system/io/forwarding_files.h"

namespace castellan::sim::cluster {

class ObservedFiles final : public io::ForwardingFiles {
 public:
  ObservedFiles(io::FileSystem& below, DataDisk& disk) : ForwardingFiles(below), disk_(disk) {}

  Result<std::unique_ptr<io::File>> open(const std::string& path, io::OpenMode mode) override {
    TRY(auto file, below().open(path, mode));
    if (kind_of_file(path) != FileKind::segment) return file;
    return std::make_unique<Segment>(std::move(file), *this);
  }
  Result<void> rename(const std::string& from, const std::string& to) override {
    if (before_rename) before_rename(from, to);
    return below().rename(from, to);
  }

  std::function<void()> before_truncation;  // of a segment
  std::function<void(const std::string& from, const std::string& to)> before_rename;

 private:
  class Segment final : public io::ForwardingFile {
   public:
    Segment(std::shared_ptr<io::File> below, ObservedFiles& files) : ForwardingFile(std::move(below)), files_(files) {}

    Result<void> write_at(uint64_t position, BytesView bytes) override {
      files_.disk_.observe_segment_write(path(), bytes);
      return ForwardingFile::write_at(position, bytes);
    }
    Result<void> write_at(uint64_t position, std::span<const BytesView> pieces) override {
      for (const BytesView piece : pieces) files_.disk_.observe_segment_write(path(), piece);
      return ForwardingFile::write_at(position, pieces);
    }
    Result<void> truncate(uint64_t size) override {
      if (files_.before_truncation) files_.before_truncation();
      return ForwardingFile::truncate(size);
    }

   private:
    ObservedFiles& files_;
  };

  DataDisk& disk_;
};

}  // namespace castellan::sim::cluster
