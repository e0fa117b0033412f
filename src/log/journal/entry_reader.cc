// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/journal/entry_reader.h"

namespace castellan::log {

Result<void> JournalEntryReader::visit(const TopicIdPartition& partition, const JournalPlace& place,
                                       JournalRing::Position group, bool is_fresh, const VisitEntry& visit) {
  if (!file_ || file_number_ != group.file) {
    file_.reset();
    TRY(file_, files_.open(io::join(directory_, journal_file_name(group.file)), io::OpenMode::read_only));
    file_number_ = group.file;
    if (is_fresh) file_->forget_cached(0);
  }
  bytes_.resize(place.size);
  TRY(const size_t got, file_->read_at(group.position + place.position, bytes_));
  const auto entry = decode_journal_entry(BytesView(bytes_).first(got));
  if (!entry || entry->partition != partition || !has_contiguous_batches(*entry)) return {};
  return visit(entry_before(*entry, place.end_offset));
}

Result<void> read_stored_entries(io::FileSystem& files, const std::string& directory, const StoredJournal& stored,
                                 const TopicIdPartition& partition, const VisitEntry& visit) {
  const JournalRing ring(stored.files, stored.header ? stored.header->start : 0, stored.end);
  JournalEntryReader reader(files, directory);
  for (const JournalPlace& place : stored.index.places(partition)) {
    if (const auto group = ring.find(place.group)) TRY_VOID(reader.visit(partition, place, *group, false, visit));
  }
  return {};
}

}  // namespace castellan::log
