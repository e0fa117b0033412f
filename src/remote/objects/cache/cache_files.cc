// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/objects/cache/cache_files.h"

#include <cerrno>

#include "common/logging/logger.h"

namespace castellan::objects {
namespace {

// The logs may be on the same volume. The cache leaves them a tenth of it, or this much if that is less.
constexpr uint64_t most_bytes_left_free = uint64_t{4} << 30;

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

CacheFiles::Place CacheFiles::append(BytesView bytes) {
  const std::lock_guard lock(mutex_);
  auto place = append_to_disk(bytes);
  if (place) return std::move(*place);
  if (!std::exchange(has_warned_, true)) {
    logging::server.warn(
        "the cache of remote segments cannot use {}: {}. It uses a small cache in memory while that lasts. Free some "
        "space, or change rsm.config.fetch.chunk.cache.path",
        directory_, place.error().message);
  }
  current_.reset();
  return {std::make_shared<CacheFile>(CacheFile{++last_number_, std::make_shared<FileInMemory>(bytes), true})};
}

Result<CacheFiles::Place> CacheFiles::append_to_disk(BytesView bytes) {
  auto file = current_.lock();
  if (!file || current_size_ >= file_bytes_) {
    TRY(file, open());
    current_ = file;
    current_size_ = 0;
  }
  TRY_VOID(file->file->write_at(current_size_, bytes));
  return Place{std::move(file), std::exchange(current_size_, current_size_ + bytes.size())};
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
  return std::make_shared<CacheFile>(CacheFile{++last_number_, std::move(file), false});
}

}  // namespace castellan::objects
