// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/posix/posix_file_system.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <charconv>
#include <ctime>
#include <filesystem>

#include "common/base/check.h"
#include "common/metrics/metric.h"
#include "system/io/cached_reads.h"

namespace castellan::io {
namespace {

std::unexpected<Error> failed(std::string_view action, const std::string& path, int error_number = errno) {
  return unexpected(storage_error(action, path, error_number));
}

class Descriptor {
 public:
  explicit Descriptor(int fd) : fd_(fd) {}
  ~Descriptor() {
    if (fd_ >= 0) ::close(fd_);
  }
  Descriptor(Descriptor&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  int get() const { return fd_; }

 private:
  int fd_;
};

// Files have records, SCRAM credentials and passwords, so other users get no access, whatever the umask is.
constexpr mode_t new_file_mode = 0640;

Result<Descriptor> open_descriptor(const std::string& path, int flags) {
  // A start would otherwise write the inode of each file that it reads. Only a file's owner may set this flag, and
  // a second attempt to create a file would fail.
  int no_access_time = (flags & O_EXCL) != 0 ? 0 : O_NOATIME;
  int fd;
  do fd = ::open(path.c_str(), flags | O_CLOEXEC | no_access_time, (flags & O_CREAT) != 0 ? new_file_mode : 0);
  while (fd < 0 && (errno == EINTR || (errno == EPERM && std::exchange(no_access_time, 0) != 0)));
  if (fd < 0) return failed("open", path);
  return Descriptor(fd);
}

int timed_sync(int (*sync)(int), int fd, metrics::Histogram* seconds) {
  const auto begun = std::chrono::steady_clock::now();
  const int result = sync(fd);
  if (seconds && result == 0) seconds->observe(std::chrono::duration<double>(std::chrono::steady_clock::now() - begun).count());
  return result;
}

class PosixFile final : public File {
 public:
  PosixFile(Descriptor fd, std::string path, metrics::Histogram* sync_seconds, bool syncs_writes)
      : fd_(std::move(fd)), path_(std::move(path)), sync_seconds_(sync_seconds), syncs_writes_(syncs_writes) {}

  Result<size_t> read_at(uint64_t position, std::span<uint8_t> buffer) const override {
    size_t done = 0;
    bool may_wait = !CachedReads::asked_for();
    while (done < buffer.size()) {
      const iovec to{buffer.data() + done, buffer.size() - done};
      const ssize_t count = ::preadv2(fd_.get(), &to, 1, static_cast<off_t>(position + done), may_wait ? 0 : RWF_NOWAIT);
      if (count < 0 && errno == EINTR) continue;
      if (count <= 0 && !may_wait) {
        // Linux 5.9 and 5.10 may return 0 in place of EAGAIN. Only a read that may wait proves the end of the file.
        if (count == 0 ? position + done < size().value_or(0) : errno == EAGAIN) {
          if (auto missing = CachedReads::miss(*this, position + done, to.iov_len)) return unexpected(std::move(*missing));
        }
        may_wait = true;  // also where the file system does not know RWF_NOWAIT
        continue;
      }
      if (count < 0) return failed("read", path_);
      if (count == 0) break;
      done += static_cast<size_t>(count);
    }
    return done;
  }

  Result<void> write_at(uint64_t position, BytesView bytes) override {
    while (!bytes.empty()) {
      const ssize_t count = ::pwrite(fd_.get(), bytes.data(), bytes.size(), static_cast<off_t>(position));
      if (count < 0 && errno == EINTR) continue;
      if (count < 0) return failed("write", path_);
      bytes = bytes.subspan(static_cast<size_t>(count));
      position += static_cast<size_t>(count);
    }
    return {};
  }

  Result<void> write_at(uint64_t position, std::span<const BytesView> pieces) override {
    constexpr size_t most = 64;
    size_t skip = 0;  // of the first piece, already written
    while (!pieces.empty()) {
      if (pieces.front().size() == skip) {
        pieces = pieces.subspan(1);
        skip = 0;
        continue;
      }
      iovec vectors[most];
      const size_t count = std::min(pieces.size(), most);
      for (size_t i = 0; i < count; ++i) {
        const BytesView piece = i == 0 ? pieces[0].subspan(skip) : pieces[i];
        vectors[i] = {const_cast<uint8_t*>(piece.data()), piece.size()};
      }
      const ssize_t written = ::pwritev(fd_.get(), vectors, static_cast<int>(count), static_cast<off_t>(position));
      if (written < 0 && errno == EINTR) continue;
      if (written < 0) return failed("write", path_);
      position += static_cast<size_t>(written);
      size_t left = static_cast<size_t>(written) + skip;
      while (!pieces.empty() && left >= pieces.front().size()) {
        left -= pieces.front().size();
        pieces = pieces.subspan(1);
      }
      skip = left;
    }
    return {};
  }

  Result<void> truncate(uint64_t size) override {
    // After a truncation to 0 bytes, even of an empty file, ext4 begins to write the file when it is closed.
    if (size == 0 && this->size() == 0U) return {};
    if (::ftruncate(fd_.get(), static_cast<off_t>(size)) != 0) return failed("truncate", path_);
    return {};
  }

  Result<void> sync() override {
    if (syncs_writes_) return {};
    if (timed_sync(::fdatasync, fd_.get(), sync_seconds_) != 0) return failed("sync", path_);
    return {};
  }

  void start_write_back(uint64_t position, uint64_t length) const override {
    // Without the flags that wait: those would take a failed write's error away from the next fdatasync.
    ::sync_file_range(fd_.get(), static_cast<off_t>(position), static_cast<off_t>(length), SYNC_FILE_RANGE_WRITE);
  }

  void forget_cached(uint64_t position) const override {
    // Memory is let go in whole pages, and those may be large.
    constexpr uint64_t page_most = 2 << 20;
    ::posix_fadvise(fd_.get(), static_cast<off_t>(position / page_most * page_most), 0, POSIX_FADV_DONTNEED);
  }

  Result<uint64_t> size() const override {
    struct stat status;
    if (::fstat(fd_.get(), &status) != 0) return failed("stat", path_);
    return static_cast<uint64_t>(status.st_size);
  }

  void store_checksum(uint32_t checksum) override {
    const std::string value = checksum_attribute_value(checksum);
    ::fsetxattr(fd_.get(), checksum_attribute, value.data(), value.size(), 0);
  }

  std::optional<uint32_t> stored_checksum() const override {
    std::array<char, 64> buffer{};
    const ssize_t size = ::fgetxattr(fd_.get(), checksum_attribute, buffer.data(), buffer.size());
    if (size <= 0) return std::nullopt;
    const std::string_view value(buffer.data(), static_cast<size_t>(size));
    uint32_t checksum = 0;
    std::from_chars(value.data(), value.data() + value.size(), checksum, 16);
    return value == checksum_attribute_value(checksum) ? std::optional(checksum) : std::nullopt;
  }

  FileDescriptor descriptor() const override { return {fd_.get(), weak_from_this().lock()}; }
  const std::string& path() const override { return path_; }

 private:
  static constexpr const char* checksum_attribute = "user.castellan.crc32c";

  // Short enough to fit into an inode of ext4, so that it needs no block.
  std::string checksum_attribute_value(uint32_t checksum) const {
    struct stat status;
    if (::fstat(fd_.get(), &status) != 0) return {};
    return fmt::format("{:08x} {}.{:09}", checksum, status.st_mtim.tv_sec, status.st_mtim.tv_nsec);
  }

  Descriptor fd_;
  std::string path_;
  metrics::Histogram* sync_seconds_;
  bool syncs_writes_;
};

class PosixLock final : public FileLock {
 public:
  explicit PosixLock(Descriptor fd) : fd_(std::move(fd)) {}

 private:
  Descriptor fd_;
};

class PosixFileSystem final : public FileSystem {
 public:
  PosixFileSystem(int descriptors, metrics::Histogram* sync_seconds) : descriptors_(descriptors), sync_seconds_(sync_seconds) {}

  Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override {
    int flags = O_RDWR;
    switch (mode) {
      case OpenMode::read_only: flags = O_RDONLY; break;
      case OpenMode::read_write: break;
      case OpenMode::create: flags |= O_CREAT; break;
      case OpenMode::create_new: flags |= O_CREAT | O_EXCL; break;
      case OpenMode::direct: flags |= O_DSYNC; break;
    }
    TRY(auto fd, open_descriptor(path, flags));
    // With both flags, a disk can write past its cache instead of flushing all of it. Some file systems lack O_DIRECT.
    if (mode == OpenMode::direct) ::fcntl(fd.get(), F_SETFL, O_DIRECT);
    if (fd.get() >= descriptors_) {
      if (mode == OpenMode::create_new) ::unlink(path.c_str());  // or the next attempt would fail for that
      return failed("open", path, EMFILE);
    }
    return std::make_unique<PosixFile>(std::move(fd), path, sync_seconds_, mode == OpenMode::direct);
  }

  bool exists(const std::string& path) const override { return ::access(path.c_str(), F_OK) == 0; }

  bool is_directory(const std::string& path) const override {
    struct stat status;
    return ::stat(path.c_str(), &status) == 0 && S_ISDIR(status.st_mode);
  }

  Result<std::vector<DirectoryEntry>> list(const std::string& path) const override {
    const std::unique_ptr<DIR, int (*)(DIR*)> directory(::opendir(path.c_str()), &::closedir);
    if (!directory) return failed("list", path);
    std::vector<DirectoryEntry> entries;
    errno = 0;
    while (const dirent* entry = ::readdir(directory.get())) {
      const std::string name = entry->d_name;
      if (name == "." || name == "..") continue;
      const bool certain = entry->d_type != DT_UNKNOWN && entry->d_type != DT_LNK;
      entries.push_back({name, certain ? entry->d_type == DT_DIR : is_directory(join(path, name))});
      errno = 0;
    }
    if (errno != 0) return failed("list", path);
    std::ranges::sort(entries);
    return entries;
  }

  Result<void> make_directories(const std::string& path) override {
    if (is_directory(path) || ::mkdir(path.c_str(), 0777) == 0) return {};
    std::error_code error;
    std::filesystem::create_directories(path, error);
    if (!error && !is_directory(path)) error = std::make_error_code(std::errc::not_a_directory);
    if (error) return failed("make the directory", path, error.value());
    return {};
  }

  Result<void> remove(const std::string& path) override {
    if (::remove(path.c_str()) != 0 && errno != ENOENT) return failed("remove", path);
    return {};
  }

  Result<void> remove_all(const std::string& path) override {
    std::error_code error;
    std::filesystem::remove_all(path, error);
    if (error) return failed("remove", path, error.value());
    return {};
  }

  Result<void> rename(const std::string& from, const std::string& to) override {
    if (::rename(from.c_str(), to.c_str()) != 0) return failed("rename to " + to + " the file", from);
    return {};
  }

  Result<void> sync_directory(const std::string& path) override {
    TRY(const auto fd, open_descriptor(path, O_RDONLY | O_DIRECTORY));
    if (timed_sync(::fsync, fd.get(), sync_seconds_) != 0) return failed("sync", path);
    return {};
  }

  Result<int64_t> modified_ms(const std::string& path) const override {
    struct stat status;
    if (::stat(path.c_str(), &status) != 0) return failed("stat", path);
    return int64_t{status.st_mtim.tv_sec} * 1000 + status.st_mtim.tv_nsec / 1'000'000;
  }

  Result<void> set_modified_ms(const std::string& path, int64_t milliseconds) override {
    const timespec time{milliseconds / 1000, milliseconds % 1000 * 1'000'000};
    const timespec times[2] = {time, time};
    if (::utimensat(AT_FDCWD, path.c_str(), times, 0) != 0) return failed("set the time of", path);
    return {};
  }

  Result<DiskSpace> disk_space(const std::string& path) const override {
    struct statvfs status;
    if (::statvfs(path.c_str(), &status) != 0) return failed("stat the file system of", path);
    return DiskSpace{status.f_blocks * status.f_frsize, status.f_bavail * status.f_frsize};
  }

  Result<std::unique_ptr<FileLock>> lock(const std::string& path) override {
    TRY(auto fd, open_descriptor(path, O_RDWR | O_CREAT));
    struct flock whole_file{};
    whole_file.l_type = F_WRLCK;
    whole_file.l_whence = SEEK_SET;
    if (::fcntl(fd.get(), F_OFD_SETLK, &whole_file) != 0) {
      if (errno == EAGAIN || errno == EACCES)
        return fail(ErrorCode::KAFKA_STORAGE_ERROR, Cause::locked, "cannot lock {}: another process has it; is a server running on this directory already?", path);
      return failed("lock", path);
    }
    // Somebody may have removed or replaced the file between open and lock: then this lock guards nothing.
    struct stat ours, there;
    if (::fstat(fd.get(), &ours) != 0 || ::stat(path.c_str(), &there) != 0) return failed("stat", path);
    if (ours.st_ino != there.st_ino || ours.st_dev != there.st_dev)
      return fail(ErrorCode::KAFKA_STORAGE_ERROR, "cannot lock {}: the file was replaced meanwhile", path);
    return std::make_unique<PosixLock>(std::move(fd));
  }

 private:
  const int descriptors_;
  metrics::Histogram* sync_seconds_;
};

class SystemClock final : public Clock {
 public:
  MonotonicTime monotonic() const override {
    timespec time;
    ::clock_gettime(CLOCK_MONOTONIC, &time);
    return {int64_t{time.tv_sec} * 1'000'000'000 + time.tv_nsec};
  }
  WallTime wall() const override {
    timespec time;
    ::clock_gettime(CLOCK_REALTIME, &time);
    return {int64_t{time.tv_sec} * 1000 + time.tv_nsec / 1'000'000};
  }
};

class SystemEntropy final : public Entropy {
 public:
  uint64_t next() override {
    uint64_t value = 0;
    CHECK(::getrandom(&value, sizeof value, 0) == sizeof value);
    return value;
  }
};

}  // namespace

std::unique_ptr<FileSystem> make_posix_file_system(int descriptors, metrics::Histogram* sync_seconds) {
  return std::make_unique<PosixFileSystem>(descriptors, sync_seconds);
}
Result<uint64_t> posix_file_size(const std::string& path) {
  struct stat status;
  if (::stat(path.c_str(), &status) != 0) return failed("open", path);
  if (S_ISDIR(status.st_mode)) return failed("open", path, EISDIR);
  return static_cast<uint64_t>(status.st_size);
}
std::unique_ptr<Clock> make_system_clock() { return std::make_unique<SystemClock>(); }
std::unique_ptr<Entropy> make_system_entropy() { return std::make_unique<SystemEntropy>(); }

}  // namespace castellan::io
