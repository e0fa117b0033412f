// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The Fetch requests, and the records in their responses.

#include "broker/tier/metadata_reader.h"
#include "coordinator/service/peers.h"
#include "protocol/record/reader.h"
#include "protocol/wire/messages/fetch_request.h"
#include "protocol/wire/messages/fetch_response.h"
#include "remote/catalog/events.h"
#include "replica/manager/context.h"

namespace castellan::tier {

void MetadataReader::fetch(NodeId broker, Source& source, Epochs led) {
  // A waiting Fetch cannot be changed, so another one replaces it when the broker leads further partitions.
  constexpr int max_fetches = 4;
  std::erase_if(led, [&](const auto& entry) { return cursor(entry.first).is_out_of_range; });
  if (std::ranges::includes(source.fetching, led) || source.fetches.in_flight >= max_fetches) return;
  wire::FetchRequest request{.max_wait_ms = leaders_.max_wait_ms(), .min_bytes = 1, .max_bytes = max_fetch_bytes};
  request.topics.push_back({.topic = std::string(catalog::metadata_topic), .topic_id = leaders_.topic_id().value});
  for (const auto& [index, epoch] : led) {
    request.topics[0].partitions.push_back({.partition = index,
                                            .current_leader_epoch = epoch,
                                            .fetch_offset = cursor(index).position,
                                            .last_fetched_epoch = cursor(index).last_epoch,
                                            .partition_max_bytes = max_fetch_bytes});
  }
  source.fetching = std::move(led);
  ++source.fetches.in_flight;
  // The records point into the response's bytes, which end with this callback.
  auto on_response = [this, broker, &source,
                      number = ++source.last_fetch](const Result<wire::FetchResponse>& response) {
    if (!leaders_.is_running()) return;
    Result<void> result;
    if (number == source.last_fetch)
      result = response ? on_fetched(broker, source.fetching, *response) : unexpected(response.error());
    schedule();
    leaders_.finish(source.fetches, "read", broker, result, [this, &source, number] {
      if (number == source.last_fetch) source.fetching.clear();
      schedule();
    });
  };
  peers_.ask<wire::FetchResponse>(broker, std::move(request), std::move(on_response));
}

// The failure of one partition does not slow down the replay of the others.
Result<void> MetadataReader::on_fetched(NodeId broker, const Epochs& asked, const wire::FetchResponse& response) {
  if (response.error_code != 0) return unexpected(metadata_error(response.error_code));
  Result<void> result;
  int records_left = max_records_per_turn;
  for (const auto& topic : response.responses) {
    for (const auto& data : topic.partitions) {
      const int32_t index = data.partition_index;
      if (!is_current(broker, asked, index)) continue;
      Cursor& read = cursor(index);
      if (data.error_code != 0) {
        read.is_out_of_range = data.error_code == static_cast<int16_t>(ErrorCode::OFFSET_OUT_OF_RANGE);
        result = unexpected(metadata_error(data.error_code));
      } else if (data.diverging_epoch.epoch >= 0) {
        read_again(index);
      } else if (auto applied = read_batches(index, data.records.view, records_left); !applied) {
        leaders_.complain(fmt::format(
            "{}-{} is damaged at offset {} on broker {}: {}. Its reader waits for a repair or for another leader",
            catalog::metadata_topic, index, read.position, broker, applied.error().message));
        result = std::move(applied);
      } else if (data.records.size() == 0) {
        // An end that the partition does not reach was lost since, or belongs to a deleted topic.
        for (Waiter& waiter : read.waiters)
          if (waiter.end > std::max(read.position, data.high_watermark)) waiter.end.reset();
      }
    }
  }
  return records_left < max_records_per_turn ? Result<void>() : result;
}

// A wrong checksum stops the partition: a skipped record could hide a segment, and another replica may have it.
Result<void> MetadataReader::read_batches(int32_t index, BytesView batches, int& records_left) {
  Cursor& read = cursor(index);
  record::BatchScanner scanner(batches);
  while (records_left > 0) {
    TRY(const auto batch, scanner.next());
    if (!batch) break;
    TRY_VOID(record::check_batch(batch->bytes()));
    if (batch->next_offset() <= read.position) continue;
    // A replay's Fetch does not name the epoch before the rewind, so the leader cannot report this divergence.
    if (batch->base_offset() < read.replay_end && batch->leader_epoch() > read.replay_epoch) {
      read_again(index);
      break;
    }
    read.last_epoch = batch->leader_epoch();
    const Result<void> records = batch->is_control() ? Result<void>() : read_records(index, *batch, records_left);
    if (!records) {
      leaders_.complain(fmt::format("the batch at offset {} of {}-{} is malformed, and is skipped: {}",
                                    batch->base_offset(), catalog::metadata_topic, index, records.error().message));
    }
    if (records_left > 0) read.position = batch->next_offset();
  }
  return {};
}

Result<void> MetadataReader::read_records(int32_t index, const record::BatchView& batch, int& records_left) {
  constexpr size_t max_record_bytes = 4 << 20;
  Cursor& read = cursor(index);
  record::RecordReader reader(batch, record::Detail::whole, max_record_bytes);
  for (record::Record record; records_left > 0;) {
    TRY(const bool has_record, reader.next(record));
    if (!has_record) break;
    if (record.offset < read.position || record.offset > batch.last_offset()) continue;
    read.position = saturating_add(record.offset, 1);
    --records_left;
    if (const auto applied = listener_.on_record(record, record.offset < read.replay_end); !applied) {
      leaders_.complain(fmt::format("the record at offset {} of {}-{} is skipped: {}", record.offset,
                                    catalog::metadata_topic, index, applied.error().message));
    }
  }
  return {};
}

}  // namespace castellan::tier
