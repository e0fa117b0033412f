// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "producer.h"

#include "protocol/record/builder.h"
#include "protocol/wire/messages/produce_response.h"

namespace castellan::keyed_load {
namespace {

// The defaults of the Java producer.
constexpr size_t max_requests_in_flight = 5;
constexpr size_t max_request_size = 1 << 20;
constexpr int32_t request_timeout_ms = 30'000;

// The OpenMessaging Benchmark's keys have this length. Their content means nothing to a broker.
constexpr std::string_view record_key = "0123456789";
constexpr size_t encoded_record_size = value_size + record_key.size() + 10;  // an upper bound

int64_t wall_clock_ms() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
}

}  // namespace

Producer::Producer(uint32_t index, const Options& options, const Topic& topic, const Poller& poller, Ledger& ledger)
    : index_(index),
      topic_(topic),
      ledger_(ledger),
      id_(new_producer_id(topic)),
      has_keys_(options.has_keys),
      linger_(std::chrono::milliseconds(options.mode == Mode::rate ? 1 : 0)),
      records_per_batch_((options.batch_size - record::batch_header_size) / encoded_record_size),
      random_(options.seed + 1 + index),
      queues_(topic.partitions.size()),
      brokers_(topic.ports.size()),
      batches_(topic.partitions.size()),
      request_{.acks = -1, .timeout_ms = request_timeout_ms, .topic_data = {{.topic_id = topic.id}}} {
  for (uint8_t& byte : value_) byte = static_cast<uint8_t>(random_.next());
  for (size_t i = 0; i < brokers_.size(); ++i) {
    const auto handler = [this, i](wire::Reader& body) { on_response(brokers_[i], body); };
    brokers_[i].connection = std::make_unique<Connection>(poller, topic.ports[i], wire::ApiKey::PRODUCE, handler);
  }
}

size_t Producer::choose_partition() {
  if (has_keys_) return random_.below(queues_.size());
  if (sticky_records_left_ == 0) {
    sticky_partition_ = random_.below(queues_.size());
    sticky_records_left_ = records_per_batch_;
  }
  --sticky_records_left_;
  return sticky_partition_;
}

void Producer::offer(size_t partition, TimePoint due) {
  Queue& queue = queues_[partition];
  Broker& broker = brokers_[topic_.partitions[partition].leader];
  if (queue.due.empty()) broker.waiting.push_back(partition);
  queue.due.push_back(due);
  broker.ready_at = std::min(broker.ready_at, ready_time_of(queue));
  ++ledger_.counts.offered;
}

TimePoint Producer::ready_time_of(const Queue& queue) const {
  return queue.due.size() >= records_per_batch_ ? queue.due.front() : queue.due.front() + linger_;
}

TimePoint Producer::send_ready(TimePoint now) {
  TimePoint next = TimePoint::max();
  for (Broker& broker : brokers_) {
    while (broker.in_flight.size() < max_requests_in_flight && broker.ready_at <= now) send_request(broker);
    if (broker.in_flight.size() < max_requests_in_flight) next = std::min(next, broker.ready_at);
  }
  return next;
}

void Producer::send_request(Broker& broker) {
  auto& partitions = request_.topic_data[0].partition_data;
  partitions.clear();
  Sent sent;
  size_t size = 0;
  for (size_t left = broker.waiting.size(); left > 0; --left) {
    const size_t partition = broker.waiting.front();
    Queue& queue = queues_[partition];
    const size_t records = std::min(queue.due.size(), records_per_batch_);
    size += record::batch_header_size + records * encoded_record_size;
    if (size > max_request_size) break;
    Bytes& batch = batches_[sent.batches++];
    batch = take_batch(queue, records, std::move(batch));
    partitions.push_back({.index = static_cast<int32_t>(partition), .records = wire::Records::of(batch)});
    sent.records += records;
    broker.waiting.pop_front();
    if (!queue.due.empty()) broker.waiting.push_back(partition);
  }
  broker.connection->send(request_);
  broker.in_flight.push_back(sent);
  ledger_.counts.batches += sent.batches;
  ++ledger_.counts.produce_requests;

  broker.ready_at = TimePoint::max();
  for (const size_t partition : broker.waiting)
    broker.ready_at = std::min(broker.ready_at, ready_time_of(queues_[partition]));
}

Bytes Producer::take_batch(Queue& queue, size_t records, Bytes memory) {
  record::BatchBuilder builder(
      {.producer_id = id_.id, .producer_epoch = id_.epoch, .base_sequence = queue.next_sequence}, std::move(memory));
  const auto key = has_keys_ ? std::optional(as_bytes(record_key)) : std::nullopt;
  const int64_t timestamp = wall_clock_ms();
  for (size_t i = 0; i < records; ++i) {
    const Stamp stamp{.due = queue.due.front(), .producer = index_, .sequence = queue.next_sequence};
    std::memcpy(value_.data(), &stamp, sizeof stamp);
    builder.append(timestamp, key, value_);
    queue.due.pop_front();
    queue.next_sequence = record::sequence_plus(queue.next_sequence, 1);
  }
  return builder.finish();
}

void Producer::on_response(Broker& broker, wire::Reader& body) {
  const Sent sent = broker.in_flight.front();
  broker.in_flight.pop_front();
  size_t batches = 0;
  for (const auto& topic : decode_response<wire::ProduceResponse>(body).responses) {
    for (const auto& partition : topic.partition_responses)
      require_no_error(partition.error_code, "Produce to partition {}", partition.index);
    batches += topic.partition_responses.size();
  }
  if (batches != sent.batches)
    exit_with("a Produce response has {} partitions, and its request had {}", batches, sent.batches);
  ledger_.counts.acknowledged += sent.records;
}

}  // namespace castellan::keyed_load
