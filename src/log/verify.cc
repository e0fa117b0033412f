// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/verify.h"

#include "log/log.h"
#include "log/segment.h"

namespace castellan::log {

void VerifyTask::run() {
  const auto file = files_->open(path_, io::OpenMode::read_only);
  if (!file) {
    unreadable_ = file.error();
    return;
  }
  SegmentScanner scanner(**file, begin_, size_, base_offset_, base_offset_, end_offset_, ScanDepth::checksums);
  while (bytes_ < most_ && scanner.end_position() < end_) {
    const int64_t expected = scanner.next_offset();
    const auto batch = scanner.next();
    if (!batch) {
      unreadable_ = batch.error();
      break;
    }
    bytes_ = scanner.end_position() - begin_;
    if (!*batch) break;
    has_gaps_ |= (begin_ == 0 || !good_.empty()) && scanner.bad().empty() && (*batch)->base_offset() > expected;
    if (!good_.empty() && good_.back().second == scanner.position()) good_.back().second = scanner.end_position();
    else good_.emplace_back(scanner.position(), scanner.end_position());
  }
  bad_ = scanner.bad();
  next_offset_ = scanner.next_offset();
}

VerifyTask Log::verify_task(SegmentMap::const_iterator segment, uint64_t begin, uint64_t end, uint64_t max_bytes) {
  VerifyTask task;
  task.files_ = &files_;
  task.segment_ = segment->second;
  task.path_ = segment->second->path();
  task.begin_ = begin;
  task.end_ = end;
  task.most_ = max_bytes;
  task.base_offset_ = segment->first;
  task.size_ = segment->second->size();
  task.end_offset_ = end_of(segment);
  task.truncations_ = truncations_;
  return task;
}

std::optional<VerifyTask> Log::begin_verify(uint64_t max_bytes) {
  for (auto at = segments_.begin(); at != segments_.end(); ++at) {
    Segment& segment = *at->second;
    const uint64_t begin = segment.verified().first_gap(0);
    if (begin >= segment.size() || unverifiable_.contains(at->first)) continue;
    return verify_task(at, begin, segment.verified().gap_end(begin, segment.size()), max_bytes);
  }
  return std::nullopt;
}

std::optional<VerifyTask> Log::begin_scrub(uint64_t max_bytes) {
  for (auto at = segments_.lower_bound(scrub_offset_); at != segments_.end(); ++at) {
    if (scrub_segment_.lock() != at->second) scrub_position_ = 0;
    scrub_segment_ = at->second;
    scrub_offset_ = at->first;
    if (scrub_position_ >= at->second->size()) continue;
    VerifyTask task = verify_task(at, scrub_position_, at->second->size(), max_bytes);
    task.scrub_ = true;
    return task;
  }
  scrub_offset_ = -1;
  scrub_segment_.reset();
  return std::nullopt;
}

Result<void> Log::finish_verify(VerifyTask& task) {
  const auto found = segments_.find(task.base_offset_);
  if (found == segments_.end() || found->second != task.segment_ || task.truncations_ != truncations_) return {};  // it has changed meanwhile
  Segment& segment = *found->second;
  for (const auto& [begin, end] : task.good_) segment.verified().add(begin, end);
  for (BadBytes& bad : task.bad_) {
    if (!bad.good_follows && segment.size() > task.size_) {  // what was appended since follows it
      bad.good_follows = true;
      bad.resumed_offset = task.end_offset_;
    }
    add_damage(found, bad);
  }
  was_compacted_ |= task.has_gaps_;
  if (!task.good_.empty() && task.good_.back().second == segment.size()) check_for_gap(found, task.next_offset_);
  if (task.scrub_) {
    scrub_position_ = task.begin_ + task.bytes_;
    // A pass must end, also where appends are faster than the scrub.
    if (task.unreadable_ || task.bytes_ == 0 || scrub_position_ >= task.size_) scrub_offset_ = task.base_offset_ + 1;
  } else if (task.unreadable_ || segment.verified().first_gap(0) <= task.begin_) {
    unverifiable_.insert(task.base_offset_);  // whatever happened, a piece is not looked at twice
  }
  if (task.unreadable_) return fail(ErrorCode::KAFKA_STORAGE_ERROR, "{} cannot be checked for damage: {}", task.path_, task.unreadable_->message);
  return {};
}

void Log::set_config(const LogConfig& config) {
  config_ = config;
  was_compacted_ |= config.cleanup_compact;
}

void Log::forget_verified() {
  unverifiable_.clear();
  for (const auto& [base_offset, segment] : segments_) {
    segment->verified().truncate(0);
    for (const DamagedRange& range : damaged_)
      if (range.file == segment->path()) segment->verified().add(range.position, range.position + range.length);
  }
}

}  // namespace castellan::log
