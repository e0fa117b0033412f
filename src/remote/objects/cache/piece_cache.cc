// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/objects/cache/piece_cache.h"

namespace castellan::objects {
namespace {

constexpr Duration max_renewal = std::chrono::seconds(30);

}  // namespace

uint64_t PieceCache::capacity() const {
  return is_in_memory_ ? std::min(configured_capacity_, memory_bytes_) : configured_capacity_;
}

PieceCache::Pieces::const_iterator PieceCache::find(const Uuid& segment, int64_t offset) const {
  const auto found = pieces_.upper_bound({segment, offset});
  const bool holds = found != pieces_.end() && found->first.first == segment && found->second->from_offset <= offset;
  return holds ? found : pieces_.end();
}

PieceCache::PiecePtr PieceCache::holding(const Uuid& segment, int64_t offset) const {
  const auto found = find(segment, offset);
  return found == pieces_.end() ? nullptr : found->second;
}

PieceCache::PiecePtr PieceCache::last_before(const Uuid& segment, int64_t offset) const {
  const auto later = pieces_.upper_bound({segment, offset});
  return later == pieces_.begin() || std::prev(later)->first.first != segment ? nullptr : std::prev(later)->second;
}

void PieceCache::insert(const Uuid& segment, PiecePtr piece) {
  const Key key{segment, piece->next.offset};
  const auto& file = piece->place.file;
  is_in_memory_ = file->is_in_memory;
  // The new piece replaces an equal one, because its file is evicted later.
  const auto outer = find(segment, piece->next.offset - 1);
  const bool is_inside = outer != pieces_.end() && outer->second->from_offset <= piece->from_offset;
  if (is_inside && (outer->first != key || outer->second->from_offset != piece->from_offset)) return release_(file);
  MonotonicTime protected_until;
  for (auto at = pieces_.upper_bound({segment, piece->from_offset}); at != pieces_.end() && at->first <= key;) {
    const auto inner = at++;
    if (inner->second->from_offset < piece->from_offset) continue;
    protected_until =
        std::max(protected_until, files_[inner->second->place.file->number].protected_until[inner->first]);
    erase(inner);
  }
  FileUse& use = files_[file->number];
  use.file = file;
  use.pieces.insert(key);
  if (protected_until != MonotonicTime{}) use.protected_until[key] = protected_until;
  const uint64_t charge = std::max(use.charge + piece->place.charge, piece->place.position + piece->size());
  charged_ += charge - std::exchange(use.charge, charge);
  pieces_.emplace(key, std::move(piece));
}

void PieceCache::protect(const Uuid& segment, int64_t offset, MonotonicTime until) {
  const auto found = find(segment, offset);
  if (found == pieces_.end()) return;
  FileUse& use = files_[found->second->place.file->number];
  use.protected_until[found->first] = until;
  use.renewable_until = until + max_renewal;
}

void PieceCache::renew(const Uuid& segment, int64_t offset, MonotonicTime until) {
  const auto found = find(segment, offset);
  if (found == pieces_.end()) return;
  FileUse& use = files_[found->second->place.file->number];
  if (until <= use.renewable_until) use.protected_until[found->first] = until;
}

bool PieceCache::unprotect(const Uuid& segment, int64_t offset) {
  const auto found = find(segment, offset);
  return found != pieces_.end() && files_[found->second->place.file->number].protected_until.erase(found->first) > 0;
}

bool PieceCache::make_room(uint64_t bytes, MonotonicTime now) {
  for (auto at = files_.begin(); at != files_.end() && charged_ + bytes > capacity();) {
    const FileUse& use = (at++)->second;
    if (std::ranges::any_of(use.protected_until, [&](const auto& entry) { return entry.second > now; })) continue;
    for (const Key& key : std::set(use.pieces)) erase(pieces_.find(key));
  }
  return charged_ + bytes <= capacity();
}

void PieceCache::forget(const Uuid& segment) {
  for (auto at = pieces_.lower_bound({segment, INT64_MIN}); at != pieces_.end() && at->first.first == segment;)
    erase(at++);
}

void PieceCache::erase(Pieces::const_iterator piece) {
  const auto use = files_.find(piece->second->place.file->number);
  use->second.pieces.erase(piece->first);
  use->second.protected_until.erase(piece->first);
  pieces_.erase(piece);
  if (!use->second.pieces.empty()) return;
  charged_ -= use->second.charge;
  release_(std::move(files_.extract(use).mapped().file));
}

}  // namespace castellan::objects
