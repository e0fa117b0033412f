// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/base/memory_pool.h"

namespace castellan {
namespace {

size_t counted_bytes(size_t bytes) { return bytes <= MemoryPool::uncounted_bytes ? 0 : bytes; }

}  // namespace

size_t MemoryPool::used() const {
  const Lock lock(mutex_);
  return ledger_.used();
}

size_t MemoryPool::waiters() const {
  const Lock lock(mutex_);
  return ledger_.waiters();
}

uint64_t MemoryPool::shortages() const {
  const Lock lock(mutex_);
  return shortages_;
}

void MemoryPool::serve_waiters(Lock lock) {
  if (ledger_.waiters() == 0) return;
  std::vector<std::function<void()>> wakers;
  for (const MemoryLedger::Ticket& ticket : ledger_.serve())
    wakers.push_back(std::move(wakers_.extract(ticket).mapped()));
  lock.unlock();
  for (const auto& wake : wakers) {
    if (wake) wake();
  }
}

MemoryLedger::Change MemoryClaim::change_to(size_t bytes) const {
  return {*owner_, counted_bytes(size_), counted_bytes(bytes)};
}

Result<void> MemoryClaim::grow(size_t bytes) {
  if (pool_ && bytes > pool_->request_limit()) return refuse(bytes);
  if (pool_ && counted_bytes(bytes) > 0) {
    MemoryPool::Lock lock(pool_->mutex_);
    const bool fits = pool_->ledger_.fits(change_to(bytes));
    if (!fits) ++pool_->shortages_;
    if (!fits && !insists_) {
      lock.unlock();
      return refuse(bytes);
    }
    pool_->ledger_.apply(change_to(bytes));
  }
  size_ = bytes;
  return {};
}

Result<void> MemoryClaim::grow_in_turn(size_t bytes, std::function<void()> wake) {
  if (wait_ && !take_served()) return refuse(bytes);
  if (!pool_ || bytes <= size_ || counted_bytes(bytes) == 0 || bytes > pool_->request_limit()) return grow_to(bytes);
  MemoryPool::Lock lock(pool_->mutex_);
  MemoryLedger& ledger = pool_->ledger_;
  if (ledger.waiters() == 0 && ledger.fits(change_to(bytes))) {
    ledger.apply(change_to(bytes));
    size_ = bytes;
    return {};
  }
  ++pool_->shortages_;
  const bool waits = wake != nullptr;
  wait_ = {ledger.enqueue(change_to(bytes)), bytes};
  pool_->wakers_.emplace(wait_->ticket, std::move(wake));
  pool_->serve_waiters(std::move(lock));
  if (take_served()) return {};
  if (!waits) stop_waiting();
  return refuse(bytes);
}

bool MemoryClaim::take_served() {
  const MemoryPool::Lock lock(pool_->mutex_);
  if (pool_->wakers_.contains(wait_->ticket)) return false;
  size_ = std::exchange(wait_, std::nullopt)->bytes;
  return true;
}

void MemoryClaim::stop_waiting() {
  if (!wait_) return;
  const Wait wait = *std::exchange(wait_, std::nullopt);
  MemoryPool::Lock lock(pool_->mutex_);
  if (pool_->wakers_.erase(wait.ticket) > 0) pool_->ledger_.cancel(wait.ticket);
  else pool_->ledger_.apply({*owner_, wait.bytes, counted_bytes(size_)});
  pool_->serve_waiters(std::move(lock));
}

bool MemoryClaim::grow_if_spare(size_t bytes) {
  if (bytes <= size_) return true;
  if (pool_ && counted_bytes(bytes) > 0) {
    const MemoryPool::Lock lock(pool_->mutex_);
    // The request must still have room for its response.
    if (bytes > pool_->request_limit() / 2 || !pool_->ledger_.is_spare(change_to(bytes))) return false;
    pool_->ledger_.apply(change_to(bytes));
  }
  size_ = bytes;
  return true;
}

void MemoryClaim::set(size_t bytes) {
  if (pool_ && counted_bytes(bytes) != counted_bytes(size_)) {
    MemoryPool::Lock lock(pool_->mutex_);
    pool_->ledger_.apply(change_to(bytes));
    if (bytes < size_) pool_->serve_waiters(std::move(lock));
  }
  size_ = bytes;
}

std::unexpected<Error> MemoryClaim::refuse(size_t bytes) {
  if (bytes > pool_->request_limit()) {
    failure_ = Error{ErrorCode::INVALID_REQUEST,
                     fmt::format("The request needs more than {} bytes of memory. Ask for less at once, or raise "
                                 "castellan.request.memory.max.bytes.",
                                 pool_->request_limit())};
  } else {
    failure_ = Error{ErrorCode::INVALID_REQUEST,
                     fmt::format("The request needs {} bytes of memory, and requests already hold {} of the {} bytes "
                                 "of castellan.request.memory.max.bytes. Send it again later, or raise that setting.",
                                 bytes, pool_->used(), pool_->total_bytes_),
                     Cause::busy};
  }
  return unexpected(*failure_);
}

void MemoryClaim::swap(MemoryClaim& other) noexcept {
  std::swap(pool_, other.pool_);
  std::swap(owner_, other.owner_);
  std::swap(size_, other.size_);
  std::swap(failure_, other.failure_);
  std::swap(wait_, other.wait_);
  std::swap(insists_, other.insists_);
}

}  // namespace castellan
