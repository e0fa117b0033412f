// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/tiered/remote_records.h"

#include "common/base/parse_number.h"

namespace castellan::sim::cluster {

void RemoteRecords::update() {
  constexpr std::string_view log_suffix = ".log";
  const auto& objects = environment_.bucket.contents.objects;
  std::map<std::string, std::vector<Uploaded*>> whole;
  for (auto at = objects.lower_bound(key_prefix_); at != objects.end() && at->first.starts_with(key_prefix_); ++at) {
    const auto& [key, bytes] = *at;
    if (!key.ends_with(log_suffix)) continue;
    const std::string stem = key.substr(0, key.size() - log_suffix.size());
    if (!objects.contains(stem + ".indexes") || !objects.contains(stem + ".rsm-manifest")) continue;
    if (auto known = segments_.extract(key)) whole.insert(std::move(known));
    else whole.emplace(key, read_segment(key, bytes));
  }
  for (const auto& [key, records] : std::exchange(segments_, std::move(whole))) {
    for (Uploaded* record : records) --record->copies;
    environment_.coverage.count(Feature::remote_segments_deleted);
  }
}

std::vector<RemoteRecords::Uploaded*> RemoteRecords::read_segment(const std::string& key, BytesView batches) {
  const FlippedHeaders& flipped = environment_.flipped_headers;
  environment_.coverage.count(Feature::segments_uploaded);
  std::vector<Uploaded*> found;
  const std::string_view name = std::string_view(key).substr(key_prefix_.size());
  int64_t position = parse_number<int64_t>(name.substr(0, name.find('-'))).value();
  record::BatchScanner scanner(batches);
  for (auto next = scanner.next(); !next || *next; next = scanner.next()) {
    if (!next || !(*next)->crc_valid() || flipped.find((*next)->bytes())) {
      environment_.report.violate("no damage uploaded", "{} has a damaged batch", key);
      break;
    }
    // An only replica closes the gap of its lost, unsynced records with an empty batch.
    if ((*next)->records_count() == 0 && environment_.plan.replication_factor == 1)
      add_gap(position, (*next)->next_offset(), found);
    position = (*next)->next_offset();
    // The digest does not show an epoch that has changed before its segment was sealed.
    const int32_t epoch = flipped.original_epoch(**next);
    record::RecordReader reader(**next);
    for (record::Record record; reader.next(record).value();) {
      const StoredRecord stored = StoredRecord::of(record);
      Uploaded& uploaded = records_.try_emplace({record.offset, epoch}, Uploaded{stored}).first->second;
      if (uploaded.record != stored)
        environment_.report.violate("one record in both tiers", "{} has another record at {}", key, record.offset);
      if (ledger_) ledger_->committed(record.offset, stored);
      ++uploaded.copies;
      found.push_back(&uploaded);
    }
  }
  return found;
}

// A gap has no epoch, because it may span several.
void RemoteRecords::add_gap(int64_t from, int64_t end, std::vector<Uploaded*>& found) {
  if (ledger_) ledger_->passed_gap(from, end);
  for (int64_t offset = from; offset < end; ++offset) {
    // A gap is no copy of a record that was uploaded before.
    if (const auto own = records_.lower_bound({offset, 0}); own != records_.end() && own->first.first == offset)
      continue;
    Uploaded& gap = records_[{offset, record::no_leader_epoch}];
    ++gap.copies;
    found.push_back(&gap);
  }
}

const RemoteRecords::Uploaded* RemoteRecords::find(int64_t offset, const log::LeaderEpochCache& epochs) const {
  const std::optional<int32_t> epoch = epochs.epoch_for_offset(offset);
  const Uploaded* best = nullptr;
  for (auto at = records_.lower_bound({offset, record::no_leader_epoch});
       at != records_.end() && at->first.first == offset; ++at) {
    const bool fits = !at->second.record || epoch.value_or(at->first.second) == at->first.second;
    if (fits && (!best || best->copies == 0)) best = &at->second;
  }
  return best;
}

bool RemoteRecords::has_copy_without_indexes(int64_t offset, int32_t epoch) const {
  constexpr std::string_view indexes_suffix = ".indexes";
  const auto& objects = environment_.bucket.contents.objects;
  for (const std::string& key : environment_.bucket.vanished) {
    if (!key.starts_with(key_prefix_) || !key.ends_with(indexes_suffix)) continue;
    const std::string stem = key.substr(0, key.size() - indexes_suffix.size());
    const auto batches = objects.find(stem + ".log");
    if (batches == objects.end() || !objects.contains(stem + ".rsm-manifest")) continue;
    record::BatchScanner scanner(batches->second);
    for (auto next = scanner.next(); next && *next; next = scanner.next()) {
      const bool has_offset = (*next)->base_offset() <= offset && offset < (*next)->next_offset();
      if (has_offset && environment_.flipped_headers.original_epoch(**next) == epoch) return true;
    }
  }
  return false;
}

}  // namespace castellan::sim::cluster
