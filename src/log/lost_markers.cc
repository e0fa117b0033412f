// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/lost_markers.h"

#include <algorithm>

#include "log/segment.h"
#include "protocol/record/reader.h"

namespace castellan::log {

namespace {

// A transaction that was open where offsets are missing, up to its producer's next batch.
struct Interrupted {
  LostCommit producer;
  int64_t last_offset = 0;  // of its last batch before the missing offsets
  // The source of a repaired batch has also supplied its marker, if there is one yet.
  bool has_repaired_batch = false;
  int64_t next_batch = INT64_MAX;
  bool next_has_new_epoch = false;
  int64_t ended_before = INT64_MAX;
};

class MarkerSearch {
 public:
  MarkerSearch(io::FileSystem& files, const TransactionEvidence& evidence, std::span<const DamagedRange> repaired,
               std::span<const MissingOffsets> missing)
      : files_(files), evidence_(evidence), repaired_(repaired), missing_(missing) {}

  Result<LostMarkers> run() {
    for (const auto& segment : evidence_.segments) {
      if (is_complete(segment.base_offset)) break;
      TRY_VOID(scan(segment));
    }
    for (const auto& [id, transaction] : open_) note_if_interrupted(transaction);
    if (interrupted_.empty()) return LostMarkers{};
    TRY_VOID(read_snapshots());
    // In this order each can take its highest free offset, and no other one is left without.
    std::ranges::sort(interrupted_, std::greater{}, &Interrupted::last_offset);
    for (Interrupted& transaction : interrupted_) decide(transaction);
    return std::move(found_);
  }

 private:
  bool is_complete(int64_t offset) const {
    const int64_t end = missing_.back().end_offset;
    return offset >= end &&
           std::ranges::all_of(open_, [end](const auto& one) { return one.second.last_offset >= end; });
  }

  Result<void> scan(const TransactionEvidence::SegmentFile& segment) {
    const auto file = files_.open(segment.path, io::OpenMode::read_only);
    if (!file && io::is_not_found(file.error())) return {};  // retention has deleted it
    if (!file) return unexpected(file.error());
    // A salvage may have replaced a later segment since, and appends may have grown the last one.
    TRY(const uint64_t size, &segment == &evidence_.segments.back() ? evidence_.active_size : (*file)->size());
    SegmentScanner scanner(**file, 0, size, segment.base_offset, segment.base_offset, segment.end_offset,
                           ScanDepth::transactions);
    for (;;) {
      TRY(const auto batch, scanner.next());
      if (!batch) return {};
      if (batch->is_transactional() && !is_emptied_marker(*batch)) take(*batch);
    }
  }

  void take(const record::BatchView& batch) {
    Interrupted transaction;
    if (auto earlier = open_.extract(batch.producer_id())) {
      Interrupted& before = earlier.mapped();
      transaction.has_repaired_batch = before.has_repaired_batch;
      before.next_batch = batch.base_offset();
      before.next_has_new_epoch = !batch.is_control() && batch.producer_epoch() > before.producer.producer_epoch;
      note_if_interrupted(before);
    }
    if (batch.is_control()) return;
    transaction.producer = {batch.producer_id(), batch.producer_epoch()};
    transaction.last_offset = batch.last_offset();
    transaction.has_repaired_batch |= std::ranges::any_of(repaired_, [&](const DamagedRange& range) {
      return range.first_offset <= batch.base_offset() && batch.base_offset() < range.end_offset;
    });
    open_[batch.producer_id()] = transaction;
  }

  void note_if_interrupted(const Interrupted& transaction) {
    const auto first = std::ranges::upper_bound(missing_, transaction.last_offset, {}, &MissingOffsets::first_offset);
    if (first != missing_.end() && first->first_offset < transaction.next_batch && !transaction.has_repaired_batch)
      interrupted_.push_back(transaction);
  }

  // The one at the repaired segment's start, and the next one.
  Result<void> read_snapshots() {
    for (const auto& segment : evidence_.segments) {
      if (segment.end_offset <= missing_.front().first_offset) continue;
      const std::string name = segment_file_name(segment.base_offset, snapshot_suffix);
      const auto bytes = files_.read_file(io::join(io::parent(segment.path), name), uint64_t{1} << 30);
      if (!bytes && !io::is_not_found(bytes.error())) return unexpected(bytes.error());
      ProducerStates states;
      if (!bytes || !states.decode_snapshot(*bytes, 0, INT64_MAX)) continue;
      snapshots_[segment.base_offset] = std::move(states);
      if (segment.base_offset >= missing_.back().end_offset) break;
    }
    return {};
  }

  void decide(Interrupted& transaction) {
    const int64_t id = transaction.producer.producer_id;
    // No transaction of the producer spans that offset.
    const auto note_boundary = [&](int64_t offset) {
      if (transaction.last_offset < offset && offset <= transaction.next_batch)
        transaction.ended_before = std::min(transaction.ended_before, offset);
    };
    bool is_aborted = false;
    for (const AbortedTransaction& entry : evidence_.aborted) {
      if (entry.producer_id != id || entry.last_offset < transaction.last_offset) continue;
      is_aborted = entry.first_offset <= transaction.last_offset;
      if (is_aborted && entry.last_offset < transaction.next_batch) return;  // its marker is damaged too, and restored
      note_boundary(entry.first_offset);
      break;
    }
    if (transaction.next_has_new_epoch) note_boundary(transaction.next_batch);
    for (const auto& [offset, states] : snapshots_) {
      const ProducerState* saved = states.find(id);
      const bool was_open = saved && saved->current_transaction_first_offset >= 0;
      note_boundary(was_open ? saved->current_transaction_first_offset : offset);
    }
    const auto open = evidence_.open.find(id);
    note_boundary(open != evidence_.open.end() ? open->second : evidence_.segments.back().end_offset);

    if (transaction.ended_before != INT64_MAX && place_commit(transaction)) return;
    const bool is_open = open != evidence_.open.end() && open->second <= transaction.last_offset;
    if (is_aborted || is_open || transaction.ended_before != INT64_MAX)
      note_unknown(transaction, is_aborted ? UnknownOutcome::Assumed::aborted : UnknownOutcome::Assumed::open);
  }

  bool place_commit(const Interrupted& transaction) {
    // The repair of that damage may bring an abort marker.
    for (const DamagedRange& range : evidence_.later_damage) {
      if (range.first_offset < transaction.ended_before) return false;
    }
    for (auto missing = missing_.rbegin(); missing != missing_.rend(); ++missing) {
      int64_t offset = std::min(missing->end_offset, transaction.ended_before) - 1;
      while (found_.commits.contains(offset)) --offset;
      if (offset < missing->first_offset || offset <= transaction.last_offset) continue;
      found_.commits[offset] = transaction.producer;
      if (missing->may_lack_aborts) note_unknown(transaction, UnknownOutcome::Assumed::committed);
      return true;
    }
    return false;
  }

  void note_unknown(const Interrupted& transaction, UnknownOutcome::Assumed assumed) {
    found_.unknown.push_back({transaction.producer.producer_id, transaction.last_offset, assumed});
  }

  io::FileSystem& files_;
  const TransactionEvidence& evidence_;
  std::span<const DamagedRange> repaired_;
  std::span<const MissingOffsets> missing_;
  std::map<int64_t, Interrupted> open_;  // by producer id
  std::vector<Interrupted> interrupted_;
  std::map<int64_t, ProducerStates> snapshots_;  // by offset
  LostMarkers found_;
};

bool is_intact_marker(BytesView bytes) {
  const record::BatchView batch(bytes);
  if (!batch.is_control() || batch.last_offset_delta() != 0 || !batch.crc_valid()) return false;
  record::RecordReader reader(batch);
  record::Record record;
  return reader.next(record).value_or(false) && record::parse_end_transaction_marker(record);
}

}  // namespace

std::string UnknownOutcome::text() const {
  const std::string_view result = assumed == Assumed::committed ? "It counts as committed"
                                  : assumed == Assumed::aborted ? "It counts as aborted, by a later marker"
                                                                : "It is open until the producer's next marker";
  return fmt::format("The marker of producer {}'s transaction at offset {} may be lost. {}.", producer_id, offset,
                     result);
}

Result<LostMarkers> find_lost_markers(io::FileSystem& files, const TransactionEvidence& evidence,
                                      std::span<const DamagedRange> repaired, std::span<const MissingOffsets> missing) {
  if (missing.empty()) return LostMarkers{};
  return MarkerSearch(files, evidence, repaired, missing).run();
}

std::optional<Bytes> recover_marker(BytesView damaged) {
  if (damaged.size() < record::batch_header_size) return std::nullopt;
  Bytes bytes = to_bytes(damaged);
  store_big_endian<int32_t>(bytes.data() + record::header::length,
                            static_cast<int32_t>(bytes.size() - record::batch_prefix_size));
  bytes[record::header::magic] = record::current_magic;
  for (size_t position = record::header::crc; position < bytes.size(); ++position) {
    // The last step brings the byte back.
    for (int step = 0; step < 256; ++step, ++bytes[position]) {
      if (is_intact_marker(bytes)) return bytes;
    }
  }
  return std::nullopt;
}

}  // namespace castellan::log
