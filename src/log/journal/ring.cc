// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/journal/ring.h"

#include "common/base/check.h"

namespace castellan::log {

bool JournalRing::is_free(size_t file) const {
  return file != current_ && (files_[file].end <= start_ || files_[file].end == files_[file].base);
}

uint64_t JournalRing::room() const {
  uint64_t bytes = current_ ? files_[*current_].size - (end_ - files_[*current_].base) : 0;
  for (size_t file = 0; file < files_.size(); ++file) bytes += is_free(file) ? files_[file].size : 0;
  return bytes;
}

bool JournalRing::frees_file(uint64_t address) const {
  for (size_t file = 0; file < files_.size(); ++file) {
    if (file != current_ && !is_free(file) && files_[file].end <= address) return true;
  }
  return false;
}

std::optional<JournalRing::Position> JournalRing::find(uint64_t address) const {
  for (size_t file = 0; file < files_.size(); ++file) {
    if (files_[file].base <= address && address < files_[file].end) return Position{file, address - files_[file].base};
  }
  return std::nullopt;
}

bool JournalRing::extend(uint64_t bytes) {
  if (!current_ || end_ + bytes - files_[*current_].base > files_[*current_].size) return false;
  files_[*current_].end = end_ += bytes;
  return true;
}

bool JournalRing::begin_group(uint64_t bytes) {
  if (extend(bytes)) return true;
  for (size_t file = 0; file < files_.size(); ++file) {
    if (!is_free(file) || files_[file].size < bytes) continue;
    current_ = file;
    files_[file].base = end_;
    return extend(bytes);
  }
  return false;
}

void JournalRing::raise_start(uint64_t address) {
  CHECK(start_ <= address && address <= end_, "the journal's start {} cannot become {}", start_, address);
  start_ = address;
}

}  // namespace castellan::log
