// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// How the records of synced topics reach the disk: through the journal if it takes them, and otherwise by a flush.

#include "replica/manager/context.h"
#include "replica/manager/maintenance/flusher.h"
#include "replica/manager/replica_manager.h"

namespace castellan::store {

namespace {

log::JournalSource journal_source(const Partition& partition) {
  return {partition.log_id().number, partition.log()->segments().truncations()};
}

}  // namespace

void Flusher::on_opened(Partition& partition, bool is_clean) {
  const log::Log& log = *partition.log();
  const log::LogDirectory& directory = *partitions_.directories().by_path(partition.directory())->state;
  // An empty log may be in a new folder that replaces a lost one.
  partition.flush_.has_folder = directory.made(partition.id().topic, partition.index()) && log.recovery_point() > 0;
  partition.flush_.progress = {log.recovery_point(), is_clean && partition.flush_.has_folder};
  partition.unsynced_end_ = std::min(partition.unsynced_end_, log.log_end_offset());
  // The open has replayed or kept all entries. Those behind the log end must not enter it later.
  // Beside another program's clean shutdown the others are settled too, and the next start must not keep them again.
  const bool is_settled = is_clean && partition.flush_.has_folder && log.recovery_point() >= log.log_end_offset();
  partitions_.logs().journals().cut(partition.id(), is_settled ? 0 : log.log_end_offset());
}

void Flusher::set_synced(Partition& partition, bool is_synced) {
  partition.set_synced(is_synced);
  if (partition.offline()) return;
  if (is_synced) require_durable(partition);
  else limit_high_watermark(partition);
  listener_.on_flushed(partition);
  listener_.on_reconfigured(partition);
}

void Flusher::require_durable(Partition& partition) {
  if (!partition.is_synced()) return;
  partition.flush_.progress.require(partition.log()->log_end_offset());
  limit_high_watermark(partition);
  // After a failure, flush_if_due or the backoff starts the next one.
  if (needs_start(partition) && !partition.flush_.failed) start(partition);
}

// The heartbeats continue while a disk hangs, and a leader's followers have nothing to complain of.
bool Flusher::watch(Partition& partition) {
  FlushState& flush = partition.flush_;
  const bool waits = partition.awaits_durable_end();
  const int64_t end = waits ? partition.durable_end() : -1;
  // The clock would also count a pause of the process, for which the disk is not to blame. A pause is one interval.
  flush.watched_intervals = std::exchange(flush.watched_end, end) == end ? flush.watched_intervals + 1 : 0;
  const auto waited =
      flush.watched_intervals * context_.server().milliseconds("replica.high.watermark.checkpoint.interval.ms");
  // A flush that fails has its own message and resignation.
  const bool hangs = waits && !flush.failed && flush.watched_intervals > 1 &&
                     waited > context_.server().milliseconds("replica.lag.time.max.ms");
  if (hangs && !flush.hangs) {
    context_.lines.complain(fmt::format(
        "{} commits no records here, because the disk of {} has not ended a sync for {} ms. Check that disk",
        partition.name(), partition.directory(), waited.count()));
  }
  if (std::exchange(flush.hangs, hangs) || hangs) partitions_.update_resignation(partition);
  return waits;
}

log::Journal* Flusher::add_to_journal(Partition& partition, BytesView batches, const log::AppendResult& appended) {
  const auto bytes = static_cast<size_t>(appended.bytes);
  // A move compares its copy with what is on disk, which must not grow during its hold.
  const bool may_count = partition.is_synced() && partition.flush_.holds == 0 && partition.config().flush_messages > 1;
  if (!may_count || bytes == 0 || bytes > batches.size() ||
      !partition.flush_.progress.may_journal(appended.first_offset, bytes))
    return nullptr;
  const log::JournalEntry entry{
      .partition = partition.id(),
      .first_offset = appended.first_offset,
      .end_offset = appended.last_offset + 1,
      .preceding_epoch = partition.log()->leader_epochs().epoch_for_offset(appended.first_offset - 1).value_or(-1),
      .batches = batches.first(bytes)};
  log::Journal* journal = partitions_.logs().journals().of(partition.directory());
  // A replay cannot tell a gap of compaction from a loss.
  if (!has_contiguous_batches(entry) || !journal->add(entry, journal_source(partition))) return nullptr;
  partition.flush_.progress.on_journaled(entry.first_offset, entry.end_offset, bytes);
  return journal;
}

// Returns null if the log has been replaced or truncated since the entry was added.
Partition* Flusher::source_of(const log::JournalReceipt& receipt) {
  Partition* partition = partitions_.find_by_log_id({receipt.partition, receipt.source.log_number});
  return partition != nullptr && journal_source(*partition) == receipt.source ? partition : nullptr;
}

void Flusher::on_journal_written(const std::string& directory, std::span<const log::JournalReceipt> receipts) {
  for (const log::JournalReceipt& receipt : receipts) {
    partitions_.journal_pacer().add(directory, receipt.partition);
    Partition* partition = source_of(receipt);
    if (partition == nullptr) continue;
    partition->flush_.progress.on_journal_written(receipt.first_offset, receipt.end_offset, receipt.bytes);
    limit_high_watermark(*partition);
    if (!partition->leads()) listener_.on_flushed(*partition);
  }
}

void Flusher::on_journal_failed(std::span<const log::JournalReceipt> receipts) {
  for (const log::JournalReceipt& receipt : receipts) {
    Partition* partition = source_of(receipt);
    if (partition == nullptr) continue;
    partition->flush_.progress.on_journal_failed();
    partitions_.journal_pacer().add(partition->directory(), receipt.partition);
    if (needs_start(*partition)) start(*partition);
  }
}

}  // namespace castellan::store
