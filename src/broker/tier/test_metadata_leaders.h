// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// For tests: a MetadataTopic on broker 1, and scripted brokers 1 to 3 that serve one set of partition logs. Broker 1
// is reached through the loopback.

#pragma once

#include <gtest/gtest.h>
#include <spdlog/sinks/ostream_sink.h>
#include <spdlog/spdlog.h>

#include <list>
#include <sstream>

#include "broker/tier/metadata_topic.h"
#include "coordinator/service/peers.h"
#include "protocol/record/builder.h"
#include "protocol/wire/api.h"
#include "protocol/wire/messages/api_versions_response.h"
#include "protocol/wire/messages/fetch_request.h"
#include "protocol/wire/messages/fetch_response.h"
#include "protocol/wire/messages/list_offsets_request.h"
#include "protocol/wire/messages/list_offsets_response.h"
#include "protocol/wire/messages/produce_request.h"
#include "protocol/wire/messages/produce_response.h"
#include "replica/manager/context.h"
#include "system/io/memory/memory_file_system.h"

namespace castellan::tier {

class ScriptedLeaders final : public io::Channel {
 public:
  static constexpr int16_t produce = 0, fetch = 1, list_offsets = 2, api_versions = 18;
  struct Log {
    void append(Bytes batch) {
      record::set_base_offset(batch, end());
      record::set_leader_epoch(batch, epoch);
      batches.push_back(std::move(batch));
    }
    int64_t end() const { return batches.empty() ? 0 : record::BatchView(batches.back()).next_offset(); }

    int32_t leader = 1, epoch = 0;
    std::vector<Bytes> batches;
    int64_t start = 0;
    std::optional<int64_t> outdated_high_watermark;
    std::map<int16_t, ErrorCode> errors;  // by API key
  };

  // The port is the broker's id.
  void send(const io::Endpoint& to, int16_t key, int16_t version, Bytes body, Duration, Callback done) override {
    ++requests[key];
    waiting_.push_back({to.port, key, version, std::move(body), std::move(done)});
  }
  // Responds to the first request that has a response. Returns false if none has.
  bool respond(bool expires_fetches = false) {
    for (auto at = waiting_.begin(); at != waiting_.end(); ++at) {
      auto response = silent.contains(at->broker) ? std::nullopt : response_to(*at, expires_fetches);
      if (!response) continue;
      const Callback done = std::move(at->done);
      waiting_.erase(at);
      done(std::move(*response));
      return true;
    }
    return false;
  }
  size_t waiting() const { return waiting_.size(); }

  std::vector<Log> logs;
  std::set<int32_t> silent, down;
  std::map<int16_t, int> requests;  // by API key

 private:
  struct Sent {
    int32_t broker;
    int16_t key, version;
    Bytes body;
    Callback done;
  };

  std::optional<Result<Bytes>> response_to(const Sent& sent, bool expires) {
    if (down.contains(sent.broker)) return fail(ErrorCode::BROKER_NOT_AVAILABLE, "connection refused");
    if (sent.key == produce) return wire::encode_to_bytes(on_produce(sent), sent.version);
    if (sent.key == list_offsets) return wire::encode_to_bytes(on_list_offsets(sent), sent.version);
    if (sent.key == api_versions) {  // Apache Kafka 4.0 has these.
      const wire::ApiVersionsResponse versions{.api_keys = {{produce, 3, 12}, {fetch, 4, 17}, {list_offsets, 1, 10}}};
      return wire::encode_to_bytes(versions, sent.version);
    }
    const wire::FetchResponse response = on_fetch(sent);
    const bool has_news = std::ranges::any_of(response.responses[0].partitions, [](const auto& data) {
      return data.error_code != 0 || data.records.size() > 0 || data.diverging_epoch.epoch >= 0;
    });
    return has_news || expires ? std::optional(wire::encode_to_bytes(response, sent.version)) : std::nullopt;
  }

  int16_t error_of(const Sent& sent, int32_t index) {
    if (index >= std::ssize(logs)) return static_cast<int16_t>(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
    Log& log = logs[index];
    return static_cast<int16_t>(log.leader == sent.broker ? log.errors[sent.key] : ErrorCode::NOT_LEADER_OR_FOLLOWER);
  }

  wire::ProduceResponse on_produce(const Sent& sent) {
    const auto request = wire::decode_exactly<wire::ProduceRequest>(sent.version, sent.body).value();
    EXPECT_EQ(request.acks, -1);
    wire::ProduceResponse response;
    auto& partitions = response.responses.emplace_back().partition_responses;
    for (const auto& data : request.topic_data.at(0).partition_data) {
      partitions.push_back({.index = data.index, .error_code = error_of(sent, data.index)});
      if (partitions.back().error_code != 0) continue;
      partitions.back().base_offset = logs[data.index].end();
      logs[data.index].append(to_bytes(data.records.view));
    }
    return response;
  }

  wire::ListOffsetsResponse on_list_offsets(const Sent& sent) {
    const auto request = wire::decode_exactly<wire::ListOffsetsRequest>(sent.version, sent.body).value();
    EXPECT_EQ(request.replica_id, -1);
    wire::ListOffsetsResponse response;
    auto& partitions = response.topics.emplace_back().partitions;
    for (const auto& asked : request.topics.at(0).partitions) {
      auto& listed = partitions.emplace_back();
      listed.partition_index = asked.partition_index;
      listed.error_code = error_of(sent, asked.partition_index);
      if (listed.error_code != 0) continue;
      const Log& log = logs[asked.partition_index];
      if (log.outdated_high_watermark) listed.error_code = static_cast<int16_t>(ErrorCode::OFFSET_NOT_AVAILABLE);
      else listed.offset = asked.timestamp == -2 ? log.start : log.end();
    }
    return response;
  }

  wire::FetchResponse on_fetch(const Sent& sent) {
    const auto request = wire::decode_exactly<wire::FetchRequest>(sent.version, sent.body).value();
    wire::FetchResponse response;
    auto& partitions = response.responses.emplace_back().partitions;
    for (const auto& asked : request.topics.at(0).partitions) {
      auto& data = partitions.emplace_back();
      data.partition_index = asked.partition;
      data.error_code = error_of(sent, asked.partition);
      if (data.error_code != 0) continue;
      const Log& log = logs[asked.partition];
      if (asked.fetch_offset < log.start || asked.fetch_offset > log.end()) {
        data.error_code = static_cast<int16_t>(ErrorCode::OFFSET_OUT_OF_RANGE);
        continue;
      }
      data.high_watermark = log.outdated_high_watermark.value_or(log.end());
      Bytes records;
      for (const Bytes& bytes : log.batches) {
        const record::BatchView batch(bytes);
        if (asked.last_fetched_epoch >= 0 && batch.base_offset() < asked.fetch_offset &&
            batch.leader_epoch() > asked.last_fetched_epoch && data.diverging_epoch.epoch < 0)
          data.diverging_epoch = {.epoch = asked.last_fetched_epoch, .end_offset = batch.base_offset()};
        if (batch.next_offset() > asked.fetch_offset && batch.next_offset() <= data.high_watermark)
          records.insert(records.end(), bytes.begin(), bytes.end());
      }
      if (data.diverging_epoch.epoch < 0) data.records = wire::Records::of_bytes(std::move(records));
    }
    return response;
  }

  std::list<Sent> waiting_;
};

class MetadataTopicFixture : public testing::Test,
                             private io::Clock,
                             private io::Loop,
                             private io::Workers,
                             private io::ControllerChannel {
 protected:
  MetadataTopicFixture() {
    spdlog::set_default_logger(
        std::make_shared<spdlog::logger>("test", std::make_shared<spdlog::sinks::ostream_sink_st>(lines_)));
    leaders_.logs = {{.leader = 1}, {.leader = 2}, {.leader = 2}};
    topic_.on_changed = [this](const TopicIdPartition& partition) { changed_.push_back(partition); };
  }
  ~MetadataTopicFixture() override { spdlog::set_default_logger(logger_); }

  void start() {
    publish_image();
    topic_.start();
    settle();
  }
  void publish_image(int brokers = 3) {
    auto image = std::make_shared<image::Image>();
    for (int id = 1; id <= 3; ++id) {
      image->cluster.brokers.set(
          NodeId{id},
          {.id = NodeId{id}, .endpoints = {{"PLAINTEXT", "host", static_cast<uint16_t>(id)}}, .fenced = id > brokers});
    }
    image::Topic topic{.name = std::string(catalog::metadata_topic), .id = topic_id_};
    for (int32_t index = 0; const auto& log : leaders_.logs) {
      const image::PartitionState state{.leader = NodeId{log.leader}, .leader_epoch = Epoch{log.epoch}};
      topic.partitions.set(index++, image::Partition(state));
    }
    if (!leaders_.logs.empty()) {
      image->topics.ids.set(topic.name, topic.id);
      image->topics.by_id.set(topic.id, topic);
    }
    if (other_topic_) image->topics.by_id.set(other_topic_->id, *other_topic_);
    context_.metadata = std::move(image);
    topic_.on_image();
  }
  void elect(int32_t index, int32_t leader) {
    leaders_.logs[index].leader = leader;
    ++leaders_.logs[index].epoch;
    publish_image();
  }
  void run_posted() {
    for (; !tasks_.empty(); tasks_.pop_front()) tasks_.front()();
  }
  void settle() {
    for (run_posted(); leaders_.respond();) run_posted();
  }
  void pass(std::chrono::milliseconds time) {
    settle();
    for (const MonotonicTime end = now_ + time; now_ < end; settle()) {
      now_ = std::min(end, context_.deadlines.next());
      context_.deadlines.run_due(now_);
    }
  }
  bool logged(std::string_view text) const { return lines_.view().contains(text); }

  std::ostringstream lines_;
  ScriptedLeaders leaders_;
  std::optional<image::Topic> other_topic_;
  TopicId topic_id_{Uuid{5, 5}};
  std::vector<wire::CreateTopicsRequest::CreatableTopic> creations_;
  std::vector<TopicIdPartition> changed_;

 private:
  MonotonicTime monotonic() const override { return now_; }
  WallTime wall() const override { return {1000}; }
  void post(Task task) override { tasks_.push_back(std::move(task)); }
  void wake_at(MonotonicTime) override {}
  void run(Task) override { ADD_FAILURE() << "no worker is needed"; }
  void call(io::ControllerRequest, Callback) override { ADD_FAILURE() << "no controller is needed"; }

  static config::ServerConfigPtr server_config() {
    auto server = config::ServerConfig::parse({{"process.roles", "broker"},
                                               {"node.id", "1"},
                                               {"listeners", "PLAINTEXT://127.0.0.1:9092"},
                                               {"controller.listener.names", "CONTROLLER"},
                                               {"controller.quorum.bootstrap.servers", "127.0.0.1:9093"}});
    return std::make_shared<config::ServerConfig>(std::move(server).value());
  }

  std::shared_ptr<spdlog::logger> logger_ = spdlog::default_logger();
  MonotonicTime now_{1'000'000'000};
  std::deque<Task> tasks_;
  io::MemoryFileSystem files_;
  io::ParallelWorkers workers_{nullptr};
  metrics::Registry registry_;
  store::Context context_{.files = files_,
                          .clock = *this,
                          .loop = *this,
                          .workers = *this,
                          .readers = *this,
                          .cleaners = workers_,
                          .log_loaders = workers_,
                          .controller = *this,
                          .node_id = NodeId{1},
                          .static_settings = server_config(),
                          .settings = server_config(),
                          .prng = Prng(1),
                          .metrics = store::Metrics(registry_)};
  coordinator::Peers peers_{context_, leaders_, [this](int16_t key, int16_t version, Bytes body, auto done) {
                              leaders_.send({"host", 1}, key, version, std::move(body), {}, std::move(done));
                            }};

 protected:
  MetadataTopic topic_{context_, peers_, {.partitions = 3}, [this](const auto& topic) { creations_.push_back(topic); }};
};

}  // namespace castellan::tier
