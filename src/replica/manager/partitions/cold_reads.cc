// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/partitions/cold_reads.h"

#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <map>

#include "system/io/file.h"
#include "replica/manager/context.h"

namespace castellan::store {

namespace {

// The kernel reads ahead in steps of this size, so one byte of each says enough.
constexpr uint64_t probe_step = 64 << 10;
constexpr uint64_t piece_bytes = 256 << 10;

// As in linux/mman.h since 6.5; Debian 12's headers do not have them.
#ifdef SYS_cachestat
constexpr long cachestat_number = SYS_cachestat;
#else
constexpr long cachestat_number = 451;
#endif
struct CachestatRange {
  uint64_t offset = 0;
  uint64_t length = 0;
};
struct Cachestat {
  uint64_t cached = 0;
  uint64_t dirty = 0;
  uint64_t in_writeback = 0;
  uint64_t evicted = 0;
  uint64_t recently_evicted = 0;
};

// Reads far beyond the end of the file, so that it starts no read-ahead.
bool supports_reads_without_waiting(int fd) {
  uint8_t byte = 0;
  const iovec to{&byte, 1};
  return ::preadv2(fd, &to, 1, off_t{1} << 62, RWF_NOWAIT) >= 0;
}

// Nothing when the kernel does not know.
std::optional<bool> ask_cachestat(int fd, uint64_t position, uint64_t length) {
  static std::atomic<bool> there{true};
  if (!there.load(std::memory_order_relaxed)) return std::nullopt;
  CachestatRange range{position, length};
  Cachestat found;
  if (::syscall(cachestat_number, fd, &range, &found, 0) != 0) {
    there.store(false, std::memory_order_relaxed);
    return std::nullopt;
  }
  // On overlayfs, ZFS and others the data is not in the page cache of this file, so its count is always zero. They do
  // not support RWF_NOWAIT either. A file system that cannot tell counts as cached.
  if (found.cached == 0 && found.evicted == 0 && !supports_reads_without_waiting(fd)) return true;
  static const auto page_bytes = static_cast<uint64_t>(::sysconf(_SC_PAGESIZE));  // up to 64 KiB on ARM
  const uint64_t pages = (position + length - 1) / page_bytes - position / page_bytes + 1;
  return found.cached >= pages;
}

bool byte_is_cached(int fd, uint64_t position) {
  uint8_t byte = 0;
  const iovec to{&byte, 1};
  const ssize_t count = ::preadv2(fd, &to, 1, static_cast<off_t>(position), RWF_NOWAIT);
  if (count != 0) return count > 0 || errno != EAGAIN;
  // Linux 5.9 and 5.10 may return 0 in place of EAGAIN.
  struct stat status {};
  return ::fstat(fd, &status) != 0 || position >= static_cast<uint64_t>(status.st_size);
}

}  // namespace

bool is_cached(const io::File& file, uint64_t position, uint64_t length) {
  const auto [fd, owner] = file.descriptor();
  if (fd < 0 || length == 0) return true;
  if (const auto known = ask_cachestat(fd, position, length)) return *known;
  for (uint64_t at = position; at < position + length; at += probe_step) {
    if (!byte_is_cached(fd, at)) return false;
  }
  return byte_is_cached(fd, position + length - 1);
}

void warm(const io::FileRange& range) {
  uint64_t position = range.position / piece_bytes * piece_bytes;
  const uint64_t end = range.position + range.length;
  Bytes piece(piece_bytes);
  do {
    const auto got = range.file->read_at(position, piece);
    if (!got || *got < piece.size()) return;
    position += *got;
  } while (position < end);
}

void warm_then(Context& context, std::vector<io::FileRange> ranges, std::function<void()> then) {
  std::map<io::Workers*, std::vector<io::FileRange>> by_reader;
  for (auto& range : ranges) by_reader[&context.workers_for(range.file->path(), DiskWork::cold_read)].push_back(std::move(range));
  if (by_reader.empty()) return context.loop.post(std::move(then));
  struct Join {
    size_t left;
    std::function<void()> then;
  };
  const auto join = std::make_shared<Join>(by_reader.size(), std::move(then));
  for (auto& [reader, own] : by_reader) {
    reader->run([own = std::move(own), join, &loop = context.loop]() mutable {
      for (const auto& range : own) warm(range);
      own.clear();
      loop.post([join] {
        if (--join->left == 0) std::exchange(join->then, nullptr)();
      });
    });
  }
}

namespace {

struct LookUp {
  Context& context;
  std::function<void()> look_up;
  std::function<void()> done;
  LastMissed last;
};

void look(std::shared_ptr<LookUp> self) {
  std::vector<io::FileRange> missing;
  {
    const io::CachedReads reads;
    self->look_up();
    missing = reads.missing();
  }
  if (!missing.empty() && self->last.again(missing.front())) {
    self->look_up();
    missing.clear();
  }
  if (missing.empty()) return self->done();
  Context& context = self->context;
  warm_then(context, std::move(missing), [self = std::move(self)] { look(self); });
}

}  // namespace

void look_up_without_waiting(Context& context, std::function<void()> look_up, std::function<void()> done) {
  look(std::make_shared<LookUp>(context, std::move(look_up), std::move(done)));
}

}  // namespace castellan::store
