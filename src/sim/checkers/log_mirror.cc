// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/checkers/log_mirror.h"

#include <algorithm>

#include "protocol/record/batch.h"

namespace castellan::sim {

void LogMirror::wrote(BytesView batches) {
  while (batches.size() >= record::batch_header_size) {
    const record::BatchView batch(batches);
    if (batch.size() > batches.size()) return;
    if (batch.base_offset() < end()) truncate_to(batch.base_offset());
    if (entries_.empty()) start_ = batch.base_offset();
    entries_.push_back({batch.base_offset(), batch.next_offset(), batch.leader_epoch(), batch.crc(), batch.is_control(),
                        std::make_shared<const Bytes>(batches.begin(), batches.begin() + static_cast<ptrdiff_t>(batch.size()))});
    batches = batches.subspan(batch.size());
  }
}

void LogMirror::truncate_to(int64_t end) {
  while (!entries_.empty() && entries_.back().end > end) {
    entries_.pop_back();
  }
  written_seen_ = std::min(written_seen_, entries_.size());
  durable_seen_ = std::min(durable_seen_, entries_.size());
  if (entries_.empty()) start_ = std::min(start_, end);
  durable_end_ = std::min(durable_end_, this->end());
}

void LogMirror::restart_at(int64_t start) {
  entries_.clear();
  start_ = durable_end_ = start;
  written_seen_ = durable_seen_ = 0;
}

void LogMirror::synced(int64_t segment_base) {
  if (end() > segment_base) durable_end_ = end();
}

void LogMirror::reload(const io::FileSystem& files, const std::string& folder) {
  std::map<int64_t, Result<Bytes>> segments;
  int64_t snapshot_end = 0;
  for (const auto& entry : files.list(folder).value_or(std::vector<io::DirectoryEntry>{})) {
    if (entry.name.ends_with(".checkpoint")) snapshot_end = std::max<int64_t>(snapshot_end, std::stoll(entry.name));
    if (entry.name.ends_with(".log")) segments.emplace(std::stoll(entry.name), files.read_file(io::join(folder, entry.name), uint64_t{1} << 30));
  }
  // A disk whose reads fail still has its records.
  if (!std::ranges::all_of(segments, [](const auto& segment) { return segment.second.has_value(); })) return;
  restart_at(0);
  for (const auto& [base, bytes] : segments) {
    if (entries_.empty()) start_ = base;
    if (!take_good(*bytes, snapshot_end)) break;
  }
  durable_end_ = end();
}

// The log begins behind a hole that a snapshot covers, and ends before any other.
bool LogMirror::take_good(BytesView bytes, int64_t snapshot_end) {
  for (bool is_behind_hole = false; bytes.size() >= record::batch_header_size;) {
    const record::BatchView batch(bytes);
    if (batch.magic() != record::current_magic || batch.size() > bytes.size() || !record::check_batch(bytes.first(batch.size())) || batch.base_offset() < end()) {
      is_behind_hole = true;
      bytes = bytes.subspan(1);
      continue;
    }
    if (std::exchange(is_behind_hole, false) || batch.base_offset() > end()) {
      if (batch.base_offset() > snapshot_end) return false;
      restart_at(batch.base_offset());
    }
    wrote(bytes.first(batch.size()));
    bytes = bytes.subspan(batch.size());
  }
  return true;
}

std::span<const LogEntry> LogMirror::take_durable() {
  size_t until = entries_.size();
  while (until > 0 && entries_[until - 1].end > durable_end_) --until;
  return take(durable_seen_, until);
}

const LogEntry* LogMirror::at(int64_t offset) const {
  const auto found = std::ranges::upper_bound(entries_, offset, {}, &LogEntry::end);
  return found != entries_.end() && found->base <= offset ? &*found : nullptr;
}

}  // namespace castellan::sim
