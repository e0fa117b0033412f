// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "consumer.h"

#include "protocol/record/reader.h"
#include "protocol/wire/messages/fetch_response.h"
#include "protocol/wire/messages/offset_commit_response.h"

namespace castellan::keyed_load {
namespace {

// The settings of the Java consumer in the OpenMessaging Benchmark.
constexpr int32_t fetch_max_wait_ms = 500;
constexpr int32_t fetch_max_bytes = 50 << 20;
constexpr int32_t partition_max_bytes = 10 << 20;
constexpr size_t max_poll_records = 500;
constexpr int max_commits_in_flight = 100;

// In steps, a fetch must not expire, however slow the broker is.
constexpr auto step_max_wait_ms = static_cast<int32_t>(std::chrono::milliseconds(progress_timeout).count());
constexpr int32_t final_session_epoch = -1;

}  // namespace

Consumer::Consumer(size_t index, const Options& options, const Topic& topic, const Group& group, const Poller& poller,
                   Ledger& ledger)
    : topic_(topic),
      ledger_(ledger),
      positions_(topic.partitions.size()),
      brokers_(topic.ports.size()),
      coordinator_(poller, group.coordinator_port, wire::ApiKey::OFFSET_COMMIT, on_commit_response),
      commit_{.group_id = group.id, .topics = {{.topic_id = topic.id}}},
      max_poll_records_(options.mode == Mode::rate ? max_poll_records : SIZE_MAX) {
  const size_t end = (index + 1) * positions_.size() / options.consumers;
  for (size_t partition = index * positions_.size() / options.consumers; partition < end; ++partition) {
    positions_[partition].offset = topic.partitions[partition].end_offset;
    positions_[partition].next_sequences.resize(options.producers);
    brokers_[topic.partitions[partition].leader].partitions.push_back(partition);
  }
  for (size_t i = 0; i < brokers_.size(); ++i) {
    Broker& broker = brokers_[i];
    if (broker.partitions.empty()) continue;
    const auto handler = [this, &broker](wire::Reader& body) { on_fetch_response(broker, body); };
    broker.connection = std::make_unique<Connection>(poller, topic.ports[i], wire::ApiKey::FETCH, handler);
    broker.request = {.max_wait_ms = options.mode == Mode::rate ? fetch_max_wait_ms : step_max_wait_ms,
                      .min_bytes = 1,
                      .max_bytes = fetch_max_bytes,
                      .session_epoch = 0};
    for (const size_t partition : broker.partitions) add_to_fetch(broker, partition);
    send_fetch(broker);
  }
}

void Consumer::add_to_fetch(Broker& broker, size_t partition) const {
  if (broker.request.topics.empty()) broker.request.topics.push_back({.topic_id = topic_.id});
  broker.request.topics[0].partitions.push_back({.partition = static_cast<int32_t>(partition),
                                                 .current_leader_epoch = topic_.partitions[partition].leader_epoch,
                                                 .fetch_offset = positions_[partition].offset,
                                                 .partition_max_bytes = partition_max_bytes});
}

void Consumer::send_fetch(Broker& broker) {
  broker.connection->send(broker.request);
  broker.request.topics.clear();
  ++broker.request.session_epoch;
  ++ledger_.counts.fetch_requests;
}

void Consumer::on_fetch_response(Broker& broker, wire::Reader& body) {
  const TimePoint now = Clock::now();
  const auto response = decode_response<wire::FetchResponse>(body);
  require_no_error(response.error_code, "Fetch in session {}", broker.request.session_id);
  if (response.session_id == 0)
    exit_with("a broker refused a fetch session. Raise its max.incremental.fetch.session.cache.slots");
  broker.request.session_id = response.session_id;
  for (const auto& topic : response.responses) {
    for (const auto& data : topic.partitions) {
      require_no_error(data.error_code, "Fetch of partition {}", data.partition_index);
      const auto partition = static_cast<size_t>(data.partition_index);
      if (partition >= positions_.size() || positions_[partition].next_sequences.empty())
        exit_with("a Fetch response has partition {}, which its session does not have", data.partition_index);
      if (consume(partition, data.records.view, now)) add_to_fetch(broker, partition);
    }
  }
  send_fetch(broker);
}

bool Consumer::consume(size_t partition, BytesView batches, TimePoint now) {
  Position& position = positions_[partition];
  const int64_t old_offset = position.offset;
  record::BatchScanner scanner(batches);
  while (const auto batch = value_or_exit(scanner.next(), "read a fetched batch")) {
    consume_batch(partition, *batch, now);
    if (std::exchange(position.is_committed, false)) uncommitted_.push_back(partition);
    if (uncommitted_records_ >= max_poll_records_) commit();
  }
  return position.offset != old_offset;
}

void Consumer::consume_batch(size_t partition, record::BatchView batch, TimePoint now) {
  Position& position = positions_[partition];
  if (!batch.crc_valid()) exit_with("partition {} has a wrong checksum at offset {}", partition, batch.base_offset());
  record::RecordReader reader(batch);
  record::Record record;
  while (value_or_exit(reader.next(record), "read a fetched record")) {
    if (record.offset != position.offset)
      exit_with("partition {} returned offset {} instead of {}", partition, record.offset, position.offset);
    Stamp stamp{.producer = UINT32_MAX};
    if (record.value && record.value->size() == value_size) std::memcpy(&stamp, record.value->data(), sizeof stamp);
    if (stamp.producer >= position.next_sequences.size())
      exit_with("partition {} has a foreign record at offset {}. Stop the other producers", partition, record.offset);
    int32_t& expected = position.next_sequences[stamp.producer];
    if (stamp.sequence != expected) {
      exit_with("partition {} has record {} of producer {} at offset {}, and record {} is next", partition,
                stamp.sequence, stamp.producer, record.offset, expected);
    }
    expected = record::sequence_plus(expected, 1);
    ++position.offset;
    ++uncommitted_records_;
    ++ledger_.counts.consumed;
    if (stamp.due >= ledger_.measured_from) ledger_.latencies.add(now - stamp.due);
  }
  ledger_.last_consumed = now;
}

void Consumer::commit() {
  if (uncommitted_.empty() || coordinator_.in_flight() >= max_commits_in_flight) return;
  auto& partitions = commit_.topics[0].partitions;
  partitions.clear();
  for (const size_t partition : uncommitted_) {
    Position& position = positions_[partition];
    partitions.push_back({.partition_index = static_cast<int32_t>(partition), .committed_offset = position.offset});
    position.is_committed = true;
  }
  coordinator_.send(commit_);
  uncommitted_.clear();
  uncommitted_records_ = 0;
  ++ledger_.counts.commit_requests;
}

void Consumer::on_commit_response(wire::Reader& body) {
  for (const auto& topic : decode_response<wire::OffsetCommitResponse>(body).topics) {
    for (const auto& partition : topic.partitions)
      require_no_error(partition.error_code, "OffsetCommit of partition {}", partition.partition_index);
  }
}

// A waiting Fetch blocks each session's own connection, so this uses new ones.
void Consumer::close_sessions() const {
  for (size_t i = 0; i < brokers_.size(); ++i) {
    const wire::FetchRequest request{.session_id = brokers_[i].request.session_id,
                                     .session_epoch = final_session_epoch};
    if (request.session_id == 0) continue;
    const auto response = call<wire::FetchResponse>(topic_.ports[i], request);
    require_no_error(response.error_code, "closing fetch session {}", request.session_id);
  }
}

}  // namespace castellan::keyed_load
