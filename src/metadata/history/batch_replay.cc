// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/history/batch_replay.h"

#include "protocol/record/reader.h"

namespace castellan::history {

namespace {

// `apply` returns whether the record could be used. The result is the number of those that could not.
template <class Apply>
Result<size_t> for_each_metadata_record(const record::BatchView& batch, Offset first, Offset last, const Apply& apply) {
  size_t skipped = 0;
  if (batch.is_control()) return skipped;
  record::RecordReader reader(batch);
  record::Record record;
  image::MetadataRecord decoded;
  while (true) {
    TRY(const bool more, reader.next(record));
    if (!more || record.offset > last.value) return skipped;
    if (record.offset < first.value) continue;
    const bool readable = image::decode_metadata_record(record.value.value_or(BytesView()), decoded).has_value();
    if (!readable || !apply(decoded, Offset{record.offset})) ++skipped;
  }
}

}  // namespace

bool is_snapshot_header(const record::BatchView& batch) {
  constexpr int16_t snapshot_header_type = 3;  // KIP-630
  if (!batch.is_control()) return false;
  record::RecordReader reader(batch);
  record::Record record;
  if (!reader.next(record).value_or(false) || !record.key || record.key->size() < 4) return false;
  return load_big_endian<int16_t>(record.key->data() + 2) == snapshot_header_type;
}

void BatchReplay::read_control_batch(const record::BatchView& batch, ChangeFinder* finder) {
  const auto records = raft::decode_control_batch(batch);
  if (!records) {
    ++skipped_;
    return;
  }
  if (finder != nullptr) finder->on_control_records(quorum_, *records, Offset{batch.base_offset()});
  if (records->leader_change) quorum_.leader = records->leader_change->leader;
  quorum_.kraft_version = records->kraft_version.value_or(quorum_.kraft_version);
  if (records->voters) quorum_.voters = *records->voters;
}

Result<void> BatchReplay::add_snapshot_batch(const record::BatchView& batch) {
  const auto apply = [this](const image::MetadataRecord& record, Offset offset) {
    return image::apply(snapshot_, record, offset, &new_members_).has_value();
  };
  TRY(const size_t skipped, for_each_metadata_record(batch, Offset{0}, Offset{INT64_MAX}, apply));
  skipped_ += skipped;
  if (batch.is_control()) {
    read_control_batch(batch, nullptr);
    return {};
  }
  snapshot_.last_epoch = Epoch{batch.leader_epoch()};
  snapshot_.last_timestamp = WallTime{batch.max_timestamp()};
  return {};
}

void BatchReplay::end_snapshot() {
  new_members_.put_into(snapshot_.topics);
  replay_ = image::Replay(std::exchange(snapshot_, {}));
}

void BatchReplay::end_snapshot(Offset end_offset, Epoch epoch) {
  snapshot_.last_offset = end_offset - 1;
  snapshot_.last_epoch = last_epoch_ = epoch;
  next_offset_ = end_offset;
  end_snapshot();
}

Result<void> BatchReplay::add_log_batch(const record::BatchView& batch, Offset last, ChangeFinder* finder) {
  if (finder != nullptr) finder->begin_batch(WallTime{batch.max_timestamp()});
  if (batch.is_control()) read_control_batch(batch, finder);
  const auto apply = [this, finder](const image::MetadataRecord& record, Offset offset) {
    if (finder != nullptr) finder->on_record(replay_.tip(), record, offset);
    return replay_.apply(record, offset).has_value();
  };
  TRY(const size_t skipped, for_each_metadata_record(batch, next_offset_, last, apply));
  skipped_ += skipped;
  next_offset_ = std::min(Offset{batch.next_offset()}, last + 1);
  last_epoch_ = Epoch{batch.leader_epoch()};
  if (!batch.is_control()) replay_.set_provenance(last_epoch_, WallTime{batch.max_timestamp()});
  if (finder != nullptr) finder->end_batch(replay_);
  return {};
}

}  // namespace castellan::history
