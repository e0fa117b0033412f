// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/integrity/repair_originals.h"

#include "common/base/check.h"
#include "protocol/record/old_format.h"

namespace castellan::log {

Result<std::vector<DamagedRange>> RepairOriginals::verify(std::span<const DamagedRange> known) {
  std::vector<DamagedRange> damage;
  for (VerifyTask& segment : segments_) {
    segment.run();
    if (!segment.bad && io::is_not_found(segment.bad.error())) continue;
    TRY(const auto bad, segment.bad);
    for (const BadBytes& bytes : bad) damage.push_back(DamagedRange::of(bytes, segment.path, segment.end_offset));
    const bool lacks_end =
        std::ranges::any_of(known, [&](auto& one) { return one.is_gap() && one.file == segment.path; });
    const int64_t end = segment.reading.next_offset;
    if (lacks_end && end < segment.end_offset && (bad.empty() || bad.back().good_follows))
      damage.push_back({end, segment.end_offset, segment.path, segment.size, 0, "", DamagedRange::Kind::gap});
  }
  return damage;
}

Result<std::optional<record::BatchView>> RepairOriginals::peek() {
  while (!batch_ && (scanner_ || next_segment_ < segments_.size())) {
    if (!scanner_) {
      const VerifyTask& segment = segments_[next_segment_++];
      auto file = segment.files.open(segment.path, io::OpenMode::read_only);
      if (!segment.bad || (!file && io::is_not_found(file.error()))) continue;
      TRY(file_, std::move(file));
      scanner_.emplace(segment.scan(*file_));
    }
    TRY(batch_, scanner_->next());
    if (scanner_->bad().size() > segments_[next_segment_ - 1].bad->size())
      return fail(ErrorCode::CORRUPT_MESSAGE, "{} was damaged again during the repair", file_->path());
    if (!batch_) scanner_.reset();
  }
  return batch_;
}

Result<Bytes> RepairOriginals::read() const {
  CHECK(batch_ && scanner_);
  Bytes bytes = to_bytes(batch_->bytes());
  bytes.resize(batch_->size());
  // The scanner makes up the header of an old message.
  if (record::is_old(*batch_)) TRY_VOID(file_->read_at(scanner_->position(), bytes));
  return bytes;
}

void RepairOriginals::close() {
  batch_.reset();
  scanner_.reset();
  file_.reset();
}

}  // namespace castellan::log
