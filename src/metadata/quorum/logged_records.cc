// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/logged_records.h"

#include "log/metadata_snapshot.h"
#include "protocol/record/reader.h"

namespace castellan::quorum {
namespace {

Result<void> visit_logged_batch(const record::BatchView& batch, std::optional<Offset> snapshot_offset,
                                const LoggedRecordVisitor& visit) {
  if (batch.is_control()) return {};
  record::RecordReader reader(batch);
  for (record::Record record;;) {
    TRY(const bool more, reader.next(record));
    if (!more) return {};
    TRY_VOID(visit({.record = image::decode_metadata_record(record.value.value_or(BytesView())),
                    .offset = snapshot_offset.value_or(Offset{record.offset}),
                    .starts_batch = !snapshot_offset && record.offset == batch.base_offset()}));
  }
}

}  // namespace

Result<Offset> read_logged_records(io::FileSystem& files, const MetadataDirectory& directory,
                                   const LoggedRecordVisitor& visit) {
  int64_t next = directory.log->log_start_offset();
  if (directory.snapshot && *directory.snapshot != raft::bootstrap_snapshot) {
    next = directory.snapshot->offset.value;
    TRY(const auto reader, log::SnapshotReader::open(files, directory.folder, {next, directory.snapshot->epoch.value}));
    for (;;) {
      TRY(const auto batch, reader->next());
      if (!batch) break;
      TRY_VOID(visit_logged_batch(*batch, Offset{next - 1}, visit));
    }
  }
  for (int64_t before = -1; next < directory.log->log_end_offset() && std::exchange(before, next) < next;) {
    TRY(const auto piece, directory.log->read(next, 1 << 20, directory.log->log_end_offset(), true));
    TRY(const Bytes bytes, piece.load());
    record::BatchScanner scanner(bytes);
    while (const auto batch = scanner.next().value_or(std::nullopt)) {
      TRY_VOID(visit_logged_batch(*batch, std::nullopt, visit));
      next = batch->next_offset();
    }
  }
  return Offset{next};
}

}  // namespace castellan::quorum
