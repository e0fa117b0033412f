// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/objects/cache/cache_files.h"

#include <cerrno>

#include "common/logging/logger.h"
#include "system/io/forwarding_files.h"

namespace castellan::objects {
namespace {

// The logs may be on the same volume. The cache leaves them a tenth of it, or this much if that is less.
constexpr uint64_t most_bytes_left_free = uint64_t{4} << 30;
constexpr uint64_t files_in_cache = 16;
// A table of tiny batches is charged at a multiple of its size. All tables together therefore take at most a sixteenth
// of the capacity, and at most the cache's memory.
constexpr uint64_t least_table_weight = 16;

// The cache does not read its files, so it learns of an error from those who do.
class WatchedFile final : public io::ForwardingFile {
 public:
  WatchedFile(std::shared_ptr<io::File> below, std::shared_ptr<std::atomic<bool>> has_read_error)
      : ForwardingFile(std::move(below)), has_read_error_(std::move(has_read_error)) {}

  Result<size_t> read_at(uint64_t position, std::span<uint8_t> buffer) const override {
    auto count = ForwardingFile::read_at(position, buffer);
    // A read that may not wait fails with OPERATION_NOT_ATTEMPTED if its pages are not in memory.
    if (!count && count.error().code != ErrorCode::OPERATION_NOT_ATTEMPTED && !has_read_error_->exchange(true)) {
      logging::server.warn("the cache of remote segments drops a file, and downloads its data again: {}",
                           count.error().message);
    }
    return count;
  }

 private:
  const std::shared_ptr<std::atomic<bool>> has_read_error_;
};

class FileInMemory final : public io::File {
 public:
  explicit FileInMemory(BytesView bytes) : bytes_(to_bytes(bytes)) {}

  Result<size_t> read_at(uint64_t position, std::span<uint8_t> buffer) const override {
    const BytesView rest = BytesView(bytes_).subspan(std::min<uint64_t>(position, bytes_.size()));
    const size_t size = std::min(rest.size(), buffer.size());
    std::ranges::copy(rest.first(size), buffer.begin());
    return size;
  }
  Result<void> write_at(uint64_t, BytesView) override { return unexpected(io::storage_error("write", path_, EROFS)); }
  Result<void> truncate(uint64_t) override { return unexpected(io::storage_error("truncate", path_, EROFS)); }
  Result<void> sync() override { return {}; }
  void forget_cached(uint64_t) const override {}
  Result<uint64_t> size() const override { return bytes_.size(); }
  const std::string& path() const override { return path_; }

 private:
  const Bytes bytes_;
  const std::string path_ = "the remote cache in memory";
};

}  // namespace

CacheFiles::CacheFiles(io::FileSystem& files, std::string directory, uint64_t capacity, uint64_t memory_bytes)
    : files_(files),
      directory_(std::move(directory)),
      file_bytes_(capacity / files_in_cache),
      table_weight_(std::max(least_table_weight, (capacity + memory_bytes - 1) / memory_bytes)) {}

CacheFiles::Place CacheFiles::append(BytesView bytes, uint64_t table_bytes) {
  const std::lock_guard lock(mutex_);
  auto place = append_to_disk(bytes, std::max<uint64_t>(bytes.size(), table_weight_ * table_bytes));
  if (place) return std::move(*place);
  if (!std::exchange(has_warned_, true)) {
    logging::server.warn(
        "the cache of remote segments cannot use {}: {}. It uses a small cache in memory while that lasts. Free some "
        "space, or change rsm.config.fetch.chunk.cache.path",
        directory_, place.error().message);
  }
  current_.reset();
  auto file = std::make_shared<CacheFile>(CacheFile{++last_number_, std::make_shared<FileInMemory>(bytes), true});
  return {.file = std::move(file), .charge = std::max<uint64_t>(bytes.size(), least_table_weight * table_bytes)};
}

Result<CacheFiles::Place> CacheFiles::append_to_disk(BytesView bytes, uint64_t charge) {
  auto file = current_.lock();
  if (!file || current_charge_ >= file_bytes_ || !file->is_readable()) {
    TRY(file, open());
    current_ = file;
    current_size_ = current_charge_ = 0;
  }
  TRY_VOID(file->file->write_at(current_size_, bytes));
  current_charge_ += charge;
  return Place{std::move(file), std::exchange(current_size_, current_size_ + bytes.size()), charge};
}

Result<std::shared_ptr<const CacheFile>> CacheFiles::open() {
  TRY_VOID(files_.make_directories(directory_));
  TRY(const io::DiskSpace space, files_.disk_space(directory_));
  if (space.usable_bytes < file_bytes_ + std::min(space.total_bytes / 10, most_bytes_left_free))
    return unexpected(io::storage_error("write", directory_, ENOSPC));
  // One name is enough, and so a crash leaves at most one empty file.
  const std::string path = io::join(directory_, "castellan-remote-cache");
  TRY_VOID(files_.remove(path));
  TRY(std::shared_ptr<io::File> file, files_.open(path, io::OpenMode::create_new));
  TRY_VOID(files_.remove(path));
  auto opened = std::make_shared<CacheFile>(CacheFile{.number = ++last_number_});
  opened->file = std::make_shared<WatchedFile>(std::move(file), opened->has_read_error);
  return opened;
}

}  // namespace castellan::objects
