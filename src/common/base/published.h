// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A value that one thread replaces now and then, and that other threads read for every request. Each reader keeps a
// copy, so that reading an unchanged value is one atomic load.
//
//   published.set(value);            // the writer
//   reader.refresh(); use(*reader);  // sees every set() that happened before refresh()
//
// The Published outlives its readers. A Reader belongs to one thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <utility>

namespace castellan {

template <class T>
class Published {
 public:
  explicit Published(T value) : value_(std::move(value)) {}

  void set(T value) {
    const std::lock_guard lock(mutex_);
    std::swap(value_, value);  // the old one is destroyed without the lock
    version_.fetch_add(1, std::memory_order_release);
  }

  class Reader {
   public:
    // On the writer's thread, or while nobody writes.
    explicit Reader(const Published& source) : source_(source), version_(source.version_), value_(source.value_) {}

    // True if the value is another one now. References to the old one end then.
    bool refresh() {
      if (source_.version_.load(std::memory_order_acquire) == version_) return false;
      [[maybe_unused]] const T old = std::move(value_);
      const std::lock_guard lock(source_.mutex_);
      value_ = source_.value_;
      version_ = source_.version_.load(std::memory_order_relaxed);
      return true;
    }
    const T& operator*() const { return value_; }
    const T* operator->() const { return &value_; }

   private:
    const Published& source_;
    uint64_t version_;
    T value_;
  };

 private:
  mutable std::mutex mutex_;
  std::atomic<uint64_t> version_ = 0;
  T value_;
};

}  // namespace castellan
