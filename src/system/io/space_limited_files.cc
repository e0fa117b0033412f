// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/space_limited_files.h"

#include <cerrno>

#include "system/io/paths.h"

namespace castellan::io {

namespace {

// Other programs may write to the volume too.
constexpr std::chrono::seconds allowance_lifetime{1};

thread_local int reserve_uses = 0;

// A file takes whole blocks, which matters when many partitions get one small batch each.
uint64_t space_for_append(uint64_t position, uint64_t length) {
  constexpr uint64_t block = 4096;
  const auto blocks = [](uint64_t size) { return (size + block - 1) / block; };
  return std::max(length, (blocks(position + length) - blocks(position)) * block);
}

}  // namespace

ReserveUse::ReserveUse() { ++reserve_uses; }
ReserveUse::~ReserveUse() { --reserve_uses; }

uint64_t reserve_bytes(const DiskSpace& space) { return std::min<uint64_t>(space.total_bytes / 100 * 8, 256 << 20); }

uint64_t bytes_above_reserve(const DiskSpace& space) {
  return space.usable_bytes - std::min(space.usable_bytes, reserve_bytes(space));
}

class SpaceLimitedFiles::LimitedFile final : public ForwardingFile {
 public:
  LimitedFile(SpaceLimitedFiles& files, size_t directory, std::shared_ptr<File> below)
      : ForwardingFile(std::move(below)), files_(files), directory_(directory) {}

  Result<void> write_at(uint64_t position, BytesView bytes) override {
    TRY_VOID(admit(position, bytes.size()));
    return ForwardingFile::write_at(position, bytes);
  }
  Result<void> write_at(uint64_t position, std::span<const BytesView> pieces) override {
    uint64_t length = 0;
    for (const BytesView piece : pieces) length += piece.size();
    TRY_VOID(admit(position, length));
    return ForwardingFile::write_at(position, pieces);
  }

 private:
  // An upload frees space, but needs two records in __remote_log_metadata first. They may use most of the reserve,
  // because the metadata log and the checkpoints can take a large part of it during a long outage of the store.
  Result<void> admit(uint64_t position, uint64_t length) {
    if (reserve_uses > 0) return {};
    auto admitted = files_.admit(directory_, *this, position, length);
    if (admitted || !path().contains("/__remote_log_metadata-")) return admitted;
    const auto space = files_.disk_space(files_.directories_[directory_]);
    const bool fits = space && space->usable_bytes >= space_for_append(position, length) + reserve_bytes(*space) / 8;
    return fits ? Result<void>{} : admitted;
  }

  SpaceLimitedFiles& files_;
  const size_t directory_;
};

SpaceLimitedFiles::SpaceLimitedFiles(FileSystem& below, const Clock& clock, std::vector<std::string> directories)
    : ForwardingFiles(below), clock_(clock), directories_(std::move(directories)), allowances_(directories_.size()) {}

Result<std::unique_ptr<File>> SpaceLimitedFiles::open(const std::string& path, OpenMode mode) {
  TRY(auto file, below().open(path, mode));
  const auto directory = find_directory(directories_, path);
  const bool holds_records = path.find(".log", path.rfind('/')) != std::string::npos || path.ends_with(".truncated");
  if (!directory || !holds_records) return file;
  return std::make_unique<LimitedFile>(*this, *directory, std::move(file));
}

Result<void> SpaceLimitedFiles::admit(size_t directory, const File& file, uint64_t position, uint64_t length) {
  Allowance& allowance = allowances_[directory];
  const uint64_t needed = space_for_append(position, length);
  const MonotonicTime now = clock_.monotonic();
  const auto charge = static_cast<int64_t>(needed);
  if (now < allowance.expires_at.load() && allowance.bytes.fetch_sub(charge) >= charge) return {};

  const std::scoped_lock lock(allowance.renewal);
  allowance.expires_at = now + allowance_lifetime;
  const auto space = below().disk_space(directories_[directory]);
  if (!space || space->total_bytes == 0) {  // the file system reports no space, so only the write can fail
    allowance.bytes = INT64_MAX;
    return {};
  }
  const uint64_t room = bytes_above_reserve(*space);
  // Several directories, and several nodes, may share the volume.
  allowance.bytes =
      static_cast<int64_t>(std::min(room - std::min(room, needed), reserve_bytes(*space)) / (4 * directories_.size()));
  if (needed <= room) return {};
  // A recovery writes bytes again in their place, which takes no space.
  if (position + length <= file.size().value_or(0)) return {};
  const auto what = fmt::format("{} and keep {} KiB of its volume free", file.path(), reserve_bytes(*space) >> 10);
  return unexpected(storage_error("write", what, ENOSPC));
}

}  // namespace castellan::io
