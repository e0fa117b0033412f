// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A library for LD_PRELOAD that measures the CPU time for which each pthread mutex is held. `bench/cores.py serial`
// loads it into a node. The totals are in the file LOCK_TIMES.PID, as pairs of 64-bit numbers: address and nanoseconds.
//
// It does not see the locks inside glibc and the kernel. Time on a condition variable uses no CPU, so it is not
// counted.

#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <sys/mman.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <ctime>
#include <string>

namespace {

struct LockTime {
  std::atomic<uint64_t> address;
  uint64_t nanoseconds;  // changed only by the holder of that mutex
};

constexpr size_t table_size = 1 << 16;
LockTime* table = nullptr;

__attribute__((constructor)) void map_table() {
  const char* prefix = std::getenv("LOCK_TIMES");
  if (!prefix) return;
  const std::string path = std::string(prefix) + "." + std::to_string(::getpid());
  const int file = ::open(path.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  if (file < 0 || ::ftruncate(file, table_size * sizeof(LockTime)) != 0) std::abort();
  void* mapped = ::mmap(nullptr, table_size * sizeof(LockTime), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (mapped == MAP_FAILED) std::abort();
  table = static_cast<LockTime*>(mapped);
  ::close(file);
}

size_t slot_of(const pthread_mutex_t* mutex) {
  const auto address = reinterpret_cast<uint64_t>(mutex);
  for (size_t tried = 0; tried < table_size; ++tried) {
    const size_t slot = ((address * 0x9e3779b97f4a7c15ULL >> 48) + tried) % table_size;
    uint64_t found = table[slot].address.load(std::memory_order_relaxed);
    if (found == 0 && table[slot].address.compare_exchange_strong(found, address)) return slot;
    if (found == address) return slot;
  }
  std::abort();  // more mutexes than the table has room for
}

uint64_t thread_nanoseconds() {
  timespec time{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return static_cast<uint64_t>(time.tv_sec) * 1'000'000'000 + static_cast<uint64_t>(time.tv_nsec);
}

using MutexFunction = int (*)(pthread_mutex_t*);

// By thread, because a wait on a condition variable lets other threads lock the mutex in between.
struct Held {
  const pthread_mutex_t* mutex;
  uint64_t since;
};
thread_local std::array<Held, 4096> held;
thread_local size_t held_count = 0;

}  // namespace

extern "C" int pthread_mutex_lock(pthread_mutex_t* mutex) noexcept {
  static const auto next = reinterpret_cast<MutexFunction>(::dlsym(RTLD_NEXT, "pthread_mutex_lock"));
  const int result = next(mutex);
  if (table && result == 0) held.at(held_count++) = {mutex, thread_nanoseconds()};
  return result;
}

extern "C" int pthread_mutex_unlock(pthread_mutex_t* mutex) noexcept {
  static const auto next = reinterpret_cast<MutexFunction>(::dlsym(RTLD_NEXT, "pthread_mutex_unlock"));
  for (size_t i = held_count; i-- > 0;) {
    if (held[i].mutex != mutex) continue;
    table[slot_of(mutex)].nanoseconds += thread_nanoseconds() - held[i].since;
    held[i] = held[--held_count];
    break;
  }
  return next(mutex);
}
