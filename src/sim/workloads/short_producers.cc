// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/workloads/short_producers.h"

#include "protocol/record/builder.h"
#include "protocol/wire/messages/init_producer_id_request.h"
#include "protocol/wire/messages/init_producer_id_response.h"
#include "protocol/wire/messages/produce_request.h"
#include "protocol/wire/messages/produce_response.h"

namespace castellan::sim::cluster {

void ShortProducers::start() {
  constexpr int producers_at_once = 4;
  is_stopping_ = false;
  for (; running_ < producers_at_once; ++running_)
    ask_for_id(producers_.emplace_back(Producer{.connection = {fmt::format("short{}", producers_.size())}}));
}

void ShortProducers::ask_for_id(Producer& producer) {
  if (is_stopping_) {
    --running_;
    return;
  }
  const auto broker = static_cast<int>(clients_.random.between(1, clients_.environment.plan.brokers));
  const auto on_response = [this, &producer, was_excused = excuses_repeated_ids_](const auto* response) {
    if (error_of(response) == ErrorCode::NONE)
      return on_id(producer, response->producer_id, was_excused || excuses_repeated_ids_);
    clients_.after(20, 200, [this, &producer] { ask_for_id(producer); });
  };
  clients_.send<wire::InitProducerIdResponse>(producer.connection, broker,
                                              wire::InitProducerIdRequest{.transactional_id = std::nullopt}, 4,
                                              on_response, std::chrono::milliseconds(500));
}

void ShortProducers::on_id(Producer& producer, int64_t id, bool is_excused) {
  clients_.count(Feature::producer_ids);
  const bool is_repeated = !ids_.insert(id).second;
  if (is_repeated && !is_excused)
    clients_.environment.report.violate("producer ids", "the producer id {} is given out twice", id);
  if (is_repeated || partitions_.empty()) return clients_.after(100, 1000, [this, &producer] { ask_for_id(producer); });
  producer.id = id;
  producer.sequence = 0;
  producer.requests_left = clients_.random.between(1, 5);
  producer.partition = partitions_[clients_.random.below(partitions_.size())];
  send_record(producer, next_value());
}

void ShortProducers::send_record(Producer& producer, const std::string& value) {
  const TopicPartition& name = producer.partition;
  record::BatchBuilder builder({.producer_id = producer.id, .producer_epoch = 0, .base_sequence = producer.sequence});
  builder.append(clients_.environment.wall_ms(), std::nullopt, as_bytes(value));
  wire::ProduceRequest request{.acks = -1, .timeout_ms = 400};
  request.topic_data.push_back(
      {.name = name.topic, .partition_data = {{name.index, wire::Records::of_bytes(builder.finish())}}});
  const auto on_response = [this, &producer, value](const wire::ProduceResponse* response) {
    const auto* result = response != nullptr ? &response->responses.at(0).partition_responses.at(0) : nullptr;
    if (error_of(result) != ErrorCode::NONE) return continue_with(producer, value);
    clients_.environment.trace("{} is acknowledged at offset {} of {}", value, result->base_offset,
                               producer.partition.text());
    acknowledged_[producer.partition].emplace(value, result->base_offset);
    clients_.count(Feature::acknowledged_records);
    ++producer.sequence;
    continue_with(producer, next_value());
  };
  clients_.send<wire::ProduceResponse>(producer.connection, clients_.leader_of(name.topic, name.index), request, 12,
                                       on_response, std::chrono::milliseconds(500));
}

// A producer that ends gives up its record, which may or may not be in the log.
void ShortProducers::continue_with(Producer& producer, const std::string& value) {
  clients_.after(0, 150, [this, &producer, value] {
    if (--producer.requests_left > 0 && !is_stopping_) send_record(producer, value);
    else ask_for_id(producer);
  });
}

}  // namespace castellan::sim::cluster
