// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/cached_reads.h"

#include <utility>

#include "system/io/file.h"

namespace castellan::io {

namespace {
thread_local CachedReads* innermost = nullptr;
}  // namespace

CachedReads::CachedReads() : outer_(std::exchange(innermost, this)) {}
CachedReads::~CachedReads() { innermost = outer_; }
bool CachedReads::asked_for() { return innermost != nullptr; }

std::optional<Error> CachedReads::miss(const File& file, uint64_t position, uint64_t length) {
  auto owner = file.weak_from_this().lock();
  if (!owner) return std::nullopt;
  if (auto& missing = innermost->missing_; missing.size() < remembered_most) missing.push_back({std::move(owner), position, length});
  return Error{ErrorCode::OPERATION_NOT_ATTEMPTED, fmt::format("byte {} of {} is not in memory", position, file.path())};
}

WaitingReads::WaitingReads() : outer_(std::exchange(innermost, nullptr)) {}
WaitingReads::~WaitingReads() { innermost = outer_; }

}  // namespace castellan::io
