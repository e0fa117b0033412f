// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What is kept of producers beside a log: aborted transactions (.txnindex), and the state of each producer (.snapshot).

#include <ostream>

#include "common/base/crc32c.h"
#include "tools/dump_log/dump.h"
#include "log/transaction_index.h"
#include "protocol/record/batch.h"
#include "protocol/wire/codec.h"
#include "protocol/wire/messages/producer_snapshot.h"

namespace castellan::cli {
namespace {

constexpr int16_t snapshot_version = 1;
constexpr size_t checked_from = 6;  // behind version and checksum

Result<wire::ProducerSnapshot> read_snapshot(const io::FileSystem& files, const std::string& path) {
  TRY(const Bytes bytes, files.read_file(path));
  if (bytes.size() < checked_from) return fail(ErrorCode::CORRUPT_MESSAGE, "the snapshot has {} bytes, which are too few", bytes.size());
  const auto version = load_big_endian<int16_t>(bytes.data());
  if (version != snapshot_version) return fail(ErrorCode::CORRUPT_MESSAGE, "the snapshot has the unknown version {}", version);
  const auto stored = load_big_endian<uint32_t>(bytes.data() + 2);
  const uint32_t computed = crc32c(BytesView(bytes).subspan(checked_from));
  if (stored != computed) return fail(ErrorCode::CORRUPT_MESSAGE, "the snapshot is corrupt: its checksum is {}, computed {}", stored, computed);
  return wire::decode_exactly<wire::ProducerSnapshot>(version, BytesView(bytes).subspan(2));
}

}  // namespace

Result<void> dump_transaction_index(const std::string& path, const DumpSettings& settings, Environment& environment) {
  TRY(const auto entries, log::TransactionIndex::read(environment.files, path));
  for (const log::AbortedTransaction& entry : entries) {
    settings.print(DumpSettings::row(path, "abortedTransaction").set("producerId", entry.producer_id).set("firstOffset", entry.first_offset)
                       .set("lastOffset", entry.last_offset).set("lastStableOffset", entry.last_stable_offset));
    environment.out << fmt::format("version: 0 producerId: {} firstOffset: {} lastOffset: {} lastStableOffset: {}\n", entry.producer_id, entry.first_offset, entry.last_offset,
                                   entry.last_stable_offset);
  }
  return {};
}

Result<void> dump_producer_snapshot(const std::string& path, const DumpSettings& settings, Environment& environment, Findings& findings) {
  const auto snapshot = read_snapshot(environment.files, path);
  if (!snapshot && snapshot.error().code == ErrorCode::KAFKA_STORAGE_ERROR) return unexpected(snapshot.error());
  if (!snapshot) {
    findings.add(fmt::format("{} cannot be read", path), snapshot.error().message);
    return {};
  }
  for (const auto& entry : snapshot->producer_entries) {
    const int64_t transaction = entry.current_txn_first_offset;
    settings.print(DumpSettings::row(path, "producer").set("producerId", entry.producer_id).set("producerEpoch", entry.epoch).set("coordinatorEpoch", entry.coordinator_epoch)
                       .set("currentTxnFirstOffset", transaction < 0 ? Json() : Json(transaction)).set("lastTimestamp", entry.timestamp)
                       .set("lastSequence", entry.last_sequence).set("lastOffset", entry.last_offset));
    environment.out << fmt::format("producerId: {} producerEpoch: {} coordinatorEpoch: {} currentTxnFirstOffset: {} lastTimestamp: {}", entry.producer_id, entry.epoch,
                                   entry.coordinator_epoch, transaction < 0 ? "OptionalLong.empty" : fmt::format("OptionalLong[{}]", transaction), entry.timestamp);
    if (entry.last_offset >= 0)
      environment.out << fmt::format(" firstSequence: {} lastSequence: {} lastOffset: {} offsetDelta: {} timestamp: {}", record::sequence_plus(entry.last_sequence, -entry.offset_delta),
                                     entry.last_sequence, entry.last_offset, entry.offset_delta, entry.timestamp);
    environment.out << "\n";
  }
  return {};
}

}  // namespace castellan::cli
