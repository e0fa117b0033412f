// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/logged_access.h"

#include "log/metadata_snapshot.h"
#include "metadata/image/apply.h"
#include "protocol/record/reader.h"

namespace castellan::quorum {
namespace {

void note_record(image::Replay& access, const image::MetadataRecord& record) {
  constexpr int8_t of_a_node = 4;
  const auto* setting = std::get_if<wire::ConfigRecord>(&record.message);
  if ((!setting || setting->resource_type != of_a_node) &&
      // What an unfinished downgrade has removed is still in force.
      !std::holds_alternative<wire::BeginTransactionRecord>(record.message) &&
      !std::holds_alternative<wire::EndTransactionRecord>(record.message) &&
      !std::holds_alternative<wire::AbortTransactionRecord>(record.message) &&
      !std::holds_alternative<wire::AccessControlEntryRecord>(record.message) &&
      !std::holds_alternative<wire::RemoveAccessControlEntryRecord>(record.message) &&
      !std::holds_alternative<wire::UserScramCredentialRecord>(record.message) &&
      !std::holds_alternative<wire::RemoveUserScramCredentialRecord>(record.message))
    return;
  std::ignore = access.apply(record, Offset{-1});  // who reads the log in earnest will complain
}

Result<void> note_batch(image::Replay& access, const record::BatchView& batch) {
  if (batch.is_control()) return {};
  record::RecordReader reader(batch);
  for (record::Record record;;) {
    TRY(const bool more, reader.next(record));
    if (!more) return {};
    if (const auto decoded = image::decode_metadata_record(record.value.value_or(BytesView())))
      note_record(access, *decoded);
  }
}

}  // namespace

Result<image::Image> logged_access(io::FileSystem& files, const MetadataDirectory& directory) {
  image::Replay access;
  int64_t next = directory.log->log_start_offset();
  if (directory.snapshot && *directory.snapshot != raft::bootstrap_snapshot) {
    next = directory.snapshot->offset.value;
    TRY(const auto reader, log::SnapshotReader::open(files, directory.folder, {next, directory.snapshot->epoch.value}));
    for (;;) {
      TRY(const auto batch, reader->next());
      if (!batch) break;
      TRY_VOID(note_batch(access, *batch));
    }
  } else {
    for (const auto& record : directory.bootstrap_records) note_record(access, record);
  }
  for (int64_t before = -1; next < directory.log->log_end_offset() && std::exchange(before, next) < next;) {
    TRY(const auto piece, directory.log->read(next, 1 << 20, directory.log->log_end_offset(), true));
    TRY(const Bytes bytes, piece.load());
    record::BatchScanner scanner(bytes);
    while (const auto batch = scanner.next().value_or(std::nullopt)) {
      TRY_VOID(note_batch(access, *batch));
      next = batch->next_offset();
    }
  }
  image::Image image = access.stable();
  image.last_offset = Offset{next - 1};
  return image;
}

}  // namespace castellan::quorum
