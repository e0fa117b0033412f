// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/cluster/segment_writes.h"

#include <utility>

#include "protocol/record/reader.h"
#include "replica/manager/topic_names.h"
#include "system/io/file.h"

namespace castellan::sim::cluster {

void SegmentWrites::count_transactions(const record::BatchView& batch) {
  constexpr size_t producer_id_at = 2, status_at = 16;  // in every version of TransactionLogValue
  constexpr uint8_t ongoing = 1;
  record::RecordReader reader(batch);
  for (record::Record record; reader.next(record).value_or(false);) {
    if (!record.value || record.value->size() <= status_at) continue;
    Producer& producer = producers_[load_big_endian<int64_t>(&(*record.value)[producer_id_at])];
    const bool was_ongoing = std::exchange(producer.is_ongoing, (*record.value)[status_at] == ongoing);
    if (producer.is_ongoing && !was_ongoing) ++producer.transactions;
  }
}

// Before transaction version 2, a late AddPartitionsToTxn begins another transaction in the same producer epoch.
bool SegmentWrites::follows_its_marker(Writer& writer, const record::BatchView& batch) {
  if (!batch.is_transactional()) return false;
  Transaction& last = writer.transactions[batch.producer_id()];
  const int number = producers_[batch.producer_id()].transactions;
  if (batch.is_control()) last.has_ended = true;
  else if (last.producer_epoch != batch.producer_epoch() || last.number != number)
    last = {batch.producer_epoch(), number};
  return last.has_ended && !batch.is_control();
}

void SegmentWrites::lose_epochs(const std::map<std::string, int32_t>& last_known) {
  for (auto& [key, writer] : writers_) {
    const auto known = last_known.find(key.first);
    writer.is_lost |= known == last_known.end() || key.second > known->second;
  }
}

void SegmentWrites::on_write(int broker, const std::string& segment_path, BytesView bytes,
                             const FlippedHeaders& flipped, Report& report) {
  std::string partition(io::base_name(io::parent(segment_path)));
  partition.resize(std::min(partition.size(), partition.find('.')));  // the suffix of a future replica
  if (partition.starts_with("scratch")) return;                       // these names are used for several topics
  record::BatchScanner scanner(bytes);
  for (auto next = scanner.next(); next && *next; next = scanner.next()) {
    const record::BatchView& batch = **next;
    if (batch.records_count() == 0) continue;                             // any replica may fill a gap
    if (flipped.original_epoch(batch) != batch.leader_epoch()) continue;  // a move copies it as it is
    Writer& writer = writers_.try_emplace({partition, batch.leader_epoch()}, Writer{broker}).first->second;
    if (writer.is_lost) continue;
    if (broker == writer.broker && partition.starts_with(store::transactions_topic)) count_transactions(batch);
    // The leader's last write may have failed.
    if (broker == writer.broker && batch.base_offset() < writer.end_offset) writer.transactions.clear();
    if (batch.next_offset() <= writer.end_offset) continue;
    writer.end_offset = batch.next_offset();
    if (writer.broker != broker) {
      report.violate("one writer per epoch", "broker {} is the first to write offset {} of {} in epoch {} of broker {}",
                     broker, batch.base_offset(), partition, batch.leader_epoch(), writer.broker);
    } else if (follows_its_marker(writer, batch)) {
      report.violate("no late record", "offset {} of {} belongs to a transaction that has ended", batch.base_offset(),
                     partition);
    }
  }
}

}  // namespace castellan::sim::cluster
