// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/workloads/record_clients.h"

#include "protocol/record/builder.h"
#include "protocol/wire/messages/describe_log_dirs_request.h"
#include "protocol/wire/messages/describe_log_dirs_response.h"
#include "protocol/wire/messages/describe_producers_request.h"
#include "protocol/wire/messages/describe_producers_response.h"
#include "protocol/wire/messages/fetch_request.h"
#include "protocol/wire/messages/fetch_response.h"
#include "protocol/wire/messages/list_offsets_request.h"
#include "protocol/wire/messages/list_offsets_response.h"
#include "protocol/wire/messages/produce_request.h"
#include "protocol/wire/messages/produce_response.h"

namespace castellan::sim::cluster {

namespace {

wire::ListOffsetsRequest list_offsets(const RecordLedger& ledger, int64_t timestamp) {
  wire::ListOffsetsRequest request{.replica_id = -1};
  request.topics.push_back(
      {.name = ledger.topic, .partitions = {{.partition_index = ledger.index, .timestamp = timestamp}}});
  return request;
}

// Its offset lies beyond every log's end.
std::string nested_batch() {
  record::BatchBuilder builder({.base_offset = 1'000'000});
  builder.append(0, std::nullopt, as_bytes("never produced"));
  return std::string(as_text(builder.finish()));
}

// A replica that is current and future in one log directory shows a move that is half done.
void describe_log_dirs(Clients& clients, ClientConnection& connection, int broker) {
  const auto check = [&clients, broker](const wire::DescribeLogDirsResponse* response) {
    if (!response) return;
    for (const auto& directory : response->results) {
      for (const auto& topic : directory.topics) {
        std::set<int32_t> seen;
        for (const auto& partition : topic.partitions) {
          if (seen.insert(partition.partition_index).second) continue;
          clients.environment.report.violate("no half-done change", "broker {} describes {}-{} twice in {}", broker,
                                             topic.name, partition.partition_index, directory.log_dir);
        }
      }
    }
  };
  clients.send<wire::DescribeLogDirsResponse>(connection, broker, wire::DescribeLogDirsRequest{.topics = std::nullopt},
                                              4, check);
}

}  // namespace

Producer::Producer(Clients& clients, ClientConnection& connection, RecordLedger& ledger,
                   std::optional<int64_t> producer_id)
    : clients_(clients), connection_(connection), ledger_(ledger), producer_id_(producer_id) {
  clients_.after(0, 20, [this] { next_batch(); });
}

std::string Producer::text() const {
  return fmt::format("a producer of {}-{} (last error: {})", ledger_.topic, ledger_.index, error_name(last_error_));
}

void Producer::next_batch() {
  if (clients_.finishing) return;
  Prng& random = clients_.random;
  for (int64_t records = random.between(1, 3); records > 0; --records) {
    StoredRecord& record = batch_.emplace_back(StoredRecord{.timestamp = clients_.environment.wall_ms()});
    if (ledger_.compacted()) record.key = fmt::format("key-{}", random.below(12));
    if (ledger_.compacted() && random.chance(0.15)) continue;
    record.value = fmt::format("{}:{}:{}", connection_.client, written_++, std::string(random.below(80), 'x'));
    if (clients_.environment.plan.nested_batches) record.value->append(nested_batch()).append(20, 'x');
  }
  send();
}

void Producer::send() {
  record::BatchBuilder builder(
      producer_id_
          ? record::BatchOptions{.producer_id = *producer_id_, .producer_epoch = epoch_, .base_sequence = sequence_}
          : record::BatchOptions{});
  static const std::string nested = nested_batch();
  std::vector<record::Header> headers;
  if (clients_.environment.plan.nested_batches) headers.push_back({.key = "batch", .value = as_bytes(nested)});
  for (const StoredRecord& record : batch_) {
    builder.append(record.timestamp, record.key.empty() ? std::nullopt : std::optional(as_bytes(record.key)),
                   record.value ? std::optional(as_bytes(*record.value)) : std::nullopt, headers);
  }
  wire::ProduceRequest request{.acks = static_cast<int16_t>(producer_id_ ? -1 : 1), .timeout_ms = 1000};
  request.topic_data.push_back(
      {.name = ledger_.topic, .partition_data = {{ledger_.index, wire::Records::of_bytes(builder.finish())}}});
  const int broker = clients_.leader_of(ledger_.topic, ledger_.index);
  clients_.send<wire::ProduceResponse>(connection_, broker, request, 12, std::bind_front(&Producer::on_response, this));
  if (clients_.environment.plan.has(Disturbance::move))
    clients_.after(0, 1, [this, broker] { describe_log_dirs(clients_, connection_, broker); });
}

void Producer::on_response(const wire::ProduceResponse* response) {
  const auto* result = response ? &response->responses.at(0).partition_responses.at(0) : nullptr;
  last_error_ = error_of(result);
  if (last_error_ == ErrorCode::NONE) {
    ++acknowledged_;
    sequence_ += static_cast<int32_t>(batch_.size());
    for (size_t i = 0; producer_id_ && i < batch_.size(); ++i) {
      ledger_.committed(result->base_offset + static_cast<int64_t>(i), batch_[i]);
      clients_.count(Feature::acknowledged_records);
    }
  } else if (last_error_ == ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER || last_error_ == ErrorCode::UNKNOWN_PRODUCER_ID) {
    // As clients do (KIP-360). A deposed leader says so too; the ledger decides whether a record was lost.
    for (const StoredRecord& record : batch_) ledger_.abandoned(record);
    ++epoch_;
    sequence_ = 0;
  } else if (producer_id_) {
    return clients_.after(20, 150, [this] { send(); });
  }
  batch_.clear();
  const bool hurries = !producer_id_ && clients_.environment.plan.high_rate && !clients_.calm;
  clients_.after(0, hurries || clients_.random.chance(0.4) ? 5 : 300, [this] { next_batch(); });
}

Consumer::Consumer(Clients& clients, RecordLedger& ledger)
    : clients_(clients), ledger_(ledger), connection_{fmt::format("consumer-{}-{}", ledger.topic, ledger.index)} {
  fetch();
}

std::string Consumer::text() const {
  return fmt::format("the consumer of {}-{} at offset {} (last error: {})", ledger_.topic, ledger_.index, position_,
                     error_name(last_error_));
}

void Consumer::fetch() {
  if (clients_.finishing && at_end()) return clients_.after(200, 200, [this] { fetch(); });
  Prng& random = clients_.random;
  wire::FetchRequest request{.max_wait_ms = 300, .min_bytes = random.chance(0.5) ? 1 : 1 << 20, .max_bytes = 1 << 20};
  request.topics.push_back({.topic = ledger_.topic,
                            .partitions = {{.partition = ledger_.index,
                                            .fetch_offset = position_,
                                            .partition_max_bytes = random.chance(0.3) ? 200 : 1 << 20}}});
  const int broker = clients_.leader_of(ledger_.topic, ledger_.index);
  use_session(broker, request);
  clients_.send<wire::FetchResponse>(connection_, broker, request, 12,
                                     std::bind_front(&Consumer::on_response, this, broker));
  if (random.chance(0.7)) clients_.after(1, 2, [this, broker] { pipeline_request(broker); });
}

void Consumer::use_session(int broker, wire::FetchRequest& request) {
  if (session_.id == 0 || session_.broker != broker || clients_.random.chance(0.05)) {
    request.session_id = session_.broker == broker ? session_.id : 0;
    request.session_epoch = clients_.random.chance(0.1) ? 0 : -1;
    session_ = {.broker = broker, .position = position_};
    return;
  }
  request.session_id = session_.id;
  request.session_epoch = session_.next_epoch++;
  if (std::exchange(session_.position, position_) == position_) request.topics.clear();
}

// The broker must cope with these, whatever has just completed the fetch.
void Consumer::pipeline_request(int broker) {
  const auto ignore = [](const auto*) {};
  switch (clients_.random.below(4)) {
    case 0:
      return clients_.send<wire::ListOffsetsResponse>(
          connection_, broker,
          list_offsets(ledger_, clients_.random.chance(0.5) ? -3 : clients_.environment.wall_ms() - 1000), 7, ignore);
    case 1:
      return clients_.send<wire::DescribeProducersResponse>(
          connection_, broker, wire::DescribeProducersRequest{.topics = {{ledger_.topic, {ledger_.index}}}}, 0, ignore);
    default: return describe_log_dirs(clients_, connection_, broker);
  }
}

void Consumer::on_response(int broker, const wire::FetchResponse* response) {
  session_.id = response && response->error_code == 0 ? response->session_id : 0;
  if (session_.id != 0 && response->responses.empty()) return clients_.after(0, 60, [this] { fetch(); });
  const auto* data = response && !response->responses.empty() ? &response->responses[0].partitions.at(0) : nullptr;
  last_error_ = error_of(data);
  if (last_error_ == ErrorCode::OFFSET_OUT_OF_RANGE) return reset_position();
  if (last_error_ != ErrorCode::NONE) return clients_.after(20, 200, [this] { fetch(); });
  Report& report = clients_.environment.report;
  record::BatchScanner scanner(data->records.view);
  for (auto next = scanner.next(); !next || *next; next = scanner.next()) {
    if (!next || !(*next)->crc_valid() || clients_.environment.flipped_headers.find((*next)->bytes())) {
      // A broker does not check again what it has written or checked since its start.
      if (clients_.environment.plan.has(Disturbance::bit_rot)) break;
      return report.violate("no damage served", "broker {} has sent {} a damaged batch", broker, text());
    }
    const auto& batch = *next;
    // An only replica closes the gap of its lost, unsynced records with an empty batch.
    if (!ledger_.compacted() && batch->base_offset() > position_) {
      if (batch->records_count() > 0)
        return report.violate("acknowledged records", "broker {} has sent {} to offset {}", broker, text(),
                              batch->base_offset());
      ledger_.passed_gap(position_, batch->next_offset());
    }
    record::RecordReader reader(*batch);
    for (record::Record record; reader.next(record).value();) {
      ledger_.committed(record.offset, StoredRecord::of(record));
      clients_.count(Feature::consumed_records);
    }
    position_ = std::max(position_, batch->next_offset());
  }
  // Now and then it reads everything again, also what has been compacted or repaired since.
  if (!clients_.calm && clients_.random.chance(0.01)) position_ = 0;
  // A fetch returns one segment, and thousands may be left at the end of a run.
  const bool hurries = clients_.finishing && clients_.environment.plan.high_rate;
  clients_.after(0, hurries ? 1 : 60, [this] { fetch(); });
}

void Consumer::reset_position() {
  const int broker = clients_.leader_of(ledger_.topic, ledger_.index);
  clients_.send<wire::ListOffsetsResponse>(
      connection_, broker, list_offsets(ledger_, -2), 7, [this, broker](const wire::ListOffsetsResponse* response) {
        const auto* found = response ? &response->topics.at(0).partitions.at(0) : nullptr;
        if (error_of(found) == ErrorCode::NONE) {
          ledger_.check_log_start(broker, found->offset);
          position_ = found->offset;
        }
        clients_.after(1, 50, [this] { fetch(); });
      });
}

}  // namespace castellan::sim::cluster
