// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/replicas/applications.h"

#include "protocol/record/builder.h"
#include "protocol/record/reader.h"
#include "protocol/wire/codec.h"
#include "protocol/wire/messages/fetch_request.h"
#include "protocol/wire/messages/fetch_response.h"
#include "protocol/wire/messages/produce_request.h"
#include "protocol/wire/messages/produce_response.h"

namespace castellan::sim {

namespace {

using std::chrono::milliseconds;

constexpr int16_t produce_version = 13;
constexpr int16_t fetch_version = 17;
constexpr milliseconds response_timeout{1500};

}  // namespace

// One producer's records for one partition.
struct Applications::Writing {
  int client = -1;
  int64_t producer = 0;
  int32_t partition = 0;
  int leader = 0;
  int32_t next = 0;   // number of the next record, which is its sequence too
  int32_t count = 0;  // records of the batch on its way; none: 0
  int done = 0;
};

struct Applications::Reading {
  int client = -1;
  int32_t partition = 0;
  int leader = 0;
  int64_t next = 0;
};

Applications::Applications(Schedule& schedule, Network& network, Prng random, const ControllerHost& controller,
                           History& history, Report& report, TopicId topic, int32_t partitions)
    : schedule_(schedule),
      network_(network),
      random_(random),
      controller_(controller),
      history_(history),
      report_(report),
      topic_(topic),
      partitions_(partitions) {}

Applications::~Applications() = default;

int Applications::leader_of(int32_t partition) const {
  const auto* topic = controller_.image()->topics.topic(topic_);
  return topic->partition(partition)->leader().value;
}

void Applications::begin(int producers, int consumers) {
  int client = 0;
  for (int i = 0; i < producers; ++i) {
    --client;
    for (int32_t partition = 0; partition < partitions_; ++partition) {
      writings_.push_back(std::make_unique<Writing>(
          Writing{.client = client, .producer = 1000 + i, .partition = partition, .leader = leader_of(partition)}));
      write(*writings_.back());
    }
  }
  for (int i = 0; i < consumers; ++i) {
    --client;
    for (int32_t partition = 0; partition < partitions_; ++partition) {
      readings_.push_back(
          std::make_unique<Reading>(Reading{.client = client, .partition = partition, .leader = leader_of(partition)}));
      read(*readings_.back());
    }
  }
}

bool Applications::finished() const {
  return std::ranges::all_of(writings_, [](const auto& writing) { return writing->count == 0; });
}

bool Applications::read_up_to(int32_t partition, int64_t offset) const {
  return std::ranges::all_of(
      readings_, [&](const auto& reading) { return reading->partition != partition || reading->next >= offset; });
}

int Applications::acknowledged_by_the_slowest() const {
  int least = INT32_MAX;
  for (const auto& writing : writings_) least = std::min(least, writing->done);
  return least;
}

void Applications::write(Writing& writing) {
  const auto pause = random_.chance(0.5) ? milliseconds(random_.between(0, 5)) : milliseconds(random_.between(5, 120));
  schedule_.after(pause, [this, &writing] {
    if (finishing_) return;
    writing.count = static_cast<int32_t>(random_.between(1, 3));
    send(writing);
  });
}

void Applications::send(Writing& writing) {
  record::BatchBuilder builder({.producer_id = writing.producer, .producer_epoch = 0, .base_sequence = writing.next});
  for (int32_t i = 0; i < writing.count; ++i) {
    builder.append(1'700'000'000'000, std::nullopt,
                   as_bytes(fmt::format("p{}:{}", writing.producer, writing.next + i)));
  }
  const Bytes batch = builder.finish();
  wire::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = 1000;
  auto& topic = request.topic_data.emplace_back();
  topic.topic_id = topic_.value;
  auto& data = topic.partition_data.emplace_back();
  data.index = writing.partition;
  data.records = wire::Records::of(batch);
  network_.request(writing.client, writing.leader,
                   {.api_key = wire::ProduceRequest::info().key,
                    .api_version = produce_version,
                    .body = *wire::encode_to_bytes(request, produce_version),
                    .listener = "PLAINTEXT"},
                   response_timeout, nullptr,
                   [this, &writing](const Result<Bytes>& body) { on_written(writing, body); });
}

void Applications::on_written(Writing& writing, const Result<Bytes>& body) {
  auto response = body ? wire::decode_exactly<wire::ProduceResponse>(produce_version, *body) : unexpected(body.error());
  const auto* result = response ? &response->responses.at(0).partition_responses.at(0) : nullptr;
  const auto error = result ? static_cast<ErrorCode>(result->error_code) : response.error().code;
  // One that was isolated may still take itself for the leader, and know nothing of what its successor has taken.
  if (error == ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER && writing.leader == leader_of(writing.partition)) {
    return report_.violate(
        History::lost,
        "broker {} does not know the records before {} of producer {} in partition {}, which were acknowledged",
        writing.leader, writing.next, writing.producer, writing.partition);
  }
  if (error != ErrorCode::NONE) {
    if (const int leader = leader_of(writing.partition); leader > 0) writing.leader = leader;
    schedule_.after(milliseconds(random_.between(1, 60)), [this, &writing] { send(writing); });
    return;
  }
  for (int32_t i = 0; i < writing.count; ++i) {
    history_.acknowledged(writing.partition, result->base_offset + i,
                          fmt::format("p{}:{}", writing.producer, writing.next + i));
  }
  writing.next += std::exchange(writing.count, 0);
  ++writing.done;
  write(writing);
}

void Applications::read(Reading& reading) {
  wire::FetchRequest request;
  request.max_wait_ms = 300;
  request.min_bytes = 1;
  request.max_bytes = 1 << 20;
  auto& topic = request.topics.emplace_back();
  topic.topic_id = topic_.value;
  topic.partitions.push_back(
      {.partition = reading.partition, .fetch_offset = reading.next, .partition_max_bytes = 1 << 20});
  network_.request(reading.client, reading.leader,
                   {.api_key = wire::FetchRequest::info().key,
                    .api_version = fetch_version,
                    .body = *wire::encode_to_bytes(request, fetch_version),
                    .listener = "PLAINTEXT"},
                   response_timeout, nullptr, [this, &reading](const Result<Bytes>& body) { on_read(reading, body); });
}

void Applications::on_read(Reading& reading, const Result<Bytes>& body) {
  auto response = body ? wire::decode_exactly<wire::FetchResponse>(fetch_version, *body) : unexpected(body.error());
  const auto* data = response && !response->responses.empty() ? &response->responses[0].partitions.at(0) : nullptr;
  const auto error = data ? static_cast<ErrorCode>(data->error_code) : ErrorCode::NETWORK_EXCEPTION;
  if (error == ErrorCode::NONE) {
    record::BatchScanner scanner(data->records.view);
    for (auto batch = *scanner.next(); batch; batch = *scanner.next()) {
      record::RecordReader reader(*batch);
      record::Record record;
      while (*reader.next(record)) {
        if (record.offset < reading.next) continue;
        if (record.offset != reading.next)
          report_.violate(History::gone, "a consumer of partition {} was led from offset {} to {}", reading.partition,
                          reading.next, record.offset);
        history_.seen(reading.partition, record.offset, std::string(as_text(*record.value)));
        ++reading.next;
      }
    }
  } else {
    if (const int leader = leader_of(reading.partition); leader > 0) reading.leader = leader;
  }
  schedule_.after(error == ErrorCode::NONE ? milliseconds(1) : milliseconds(random_.between(5, 60)),
                  [this, &reading] { read(reading); });
}

}  // namespace castellan::sim
