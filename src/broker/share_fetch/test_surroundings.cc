// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/share_fetch/test_surroundings.h"

#include "common/config/alter.h"
#include "log/directory/meta_properties.h"
#include "protocol/record/builder.h"
#include "protocol/wire/api.h"
#include "protocol/wire/messages/config_record.h"
#include "protocol/wire/messages/feature_level_record.h"
#include "protocol/wire/messages/partition_change_record.h"
#include "protocol/wire/messages/partition_record.h"
#include "protocol/wire/messages/read_share_group_state_request.h"
#include "protocol/wire/messages/read_share_group_state_response.h"
#include "protocol/wire/messages/remove_topic_record.h"
#include "protocol/wire/messages/topic_record.h"
#include "protocol/wire/messages/write_share_group_state_request.h"
#include "protocol/wire/messages/write_share_group_state_response.h"
#include "replica/manager/topic_names.h"

namespace castellan::share_fetch {

namespace {

template <class T>
void must(const Result<T>& result) {
  CHECK(result.has_value(), "{}", result.error().message);
}

config::ServerConfigPtr server_config(config::ConfigMap given) {
  given.insert({{"process.roles", "broker"},
                {"node.id", "1"},
                {"listeners", "PLAINTEXT://127.0.0.1:9092"},
                {"controller.listener.names", "CONTROLLER"},
                {"controller.quorum.bootstrap.servers", "127.0.0.1:9093"},
                {"log.dirs", "/data"}});
  auto server = config::ServerConfig::parse(given);
  must(server);
  return std::make_shared<config::ServerConfig>(std::move(*server));
}

image::MetadataRecord config_record(config::ResourceType type, std::string resource, std::string key,
                                    std::string value) {
  return {.message = wire::ConfigRecord{.resource_type = static_cast<int8_t>(type),
                                        .resource_name = std::move(resource),
                                        .name = std::move(key),
                                        .value = std::move(value)}};
}

template <class Response, class Request>
Response response_to(const Request& request, const share::State& state, ErrorCode error) {
  Response response;
  for (const auto& topic : request.topics) {
    response.results.push_back({.topic_id = topic.topic_id});
    for (const auto& partition : topic.partitions) {
      auto& result = response.results.back().partitions.emplace_back();
      result.partition = partition.partition;
      result.error_code = static_cast<int16_t>(error);
      share::copy_state(state, result);
    }
  }
  return response;
}

}  // namespace

TestSurroundings::TestSurroundings(const config::ConfigMap& broker_settings)
    : context_{.files = files_,
               .clock = loop_,
               .loop = loop_,
               .workers = loop_,
               .readers = loop_,
               .cleaners = workers_,
               .log_loaders = workers_,
               .controller = loop_,
               .node_id = NodeId{1},
               .static_settings = server_config(broker_settings),
               .settings = server_config(broker_settings),
               .metadata = std::make_shared<image::Image>(),
               .prng = Prng(1),
               .metrics = store::Metrics(registry_)},
      peers_(context_, other_brokers_, [this](int16_t api_key, int16_t version, Bytes body, auto done) {
        sent_.push_back({api_key, version, std::move(body), std::move(done)});
      }) {
  must(files_.make_directories("/data"));
  must(log::write_meta_properties(
      files_, "/data", {.version = 1, .cluster_id = "cluster", .node_id = 1, .directory_id = context_.prng.uuid()},
      loop_.wall()));
  must(partitions_.logs().open());
  set_share_version(2);
  create_topic(std::string(store::share_state_topic), 1);
  topic_ = create_topic("t", 2);
}

void TestSurroundings::run() {
  for (; !loop_.tasks.empty(); context_.deadlines.run_due(loop_.monotonic())) {
    const auto task = std::move(loop_.tasks.front());
    loop_.tasks.pop_front();
    task();
  }
}

void TestSurroundings::pass(std::chrono::milliseconds time) {
  loop_.time = {loop_.monotonic() + time, loop_.wall() + time};
  context_.deadlines.run_due(loop_.monotonic());
  run();
}

void TestSurroundings::apply(const image::MetadataRecord& record) {
  must(image::apply(image_, record, image_.last_offset + 1));
  image_.last_offset = image_.last_offset + 1;
}

void TestSurroundings::publish() {
  context_.metadata = std::make_shared<image::Image>(image_);
  partitions_.on_image(std::exchange(published_, context_.metadata), context_.metadata,
                       [this] { manager_.on_image(); });
  run();
}

TopicId TestSurroundings::create_topic(const std::string& name, int32_t count, const config::ConfigMap& settings) {
  const Uuid id = context_.prng.uuid();
  apply({.message = wire::TopicRecord{.name = name, .topic_id = id}});
  for (const auto& [key, value] : settings) apply(config_record(config::ResourceType::TOPIC, name, key, value));
  for (int32_t index = 0; index < count; ++index) {
    apply({.message = wire::PartitionRecord{.partition_id = index,
                                            .topic_id = id,
                                            .replicas = {1, 2},
                                            .isr = {1},
                                            .leader = 1,
                                            .leader_epoch = 0,
                                            .partition_epoch = 0}});
  }
  publish();
  return TopicId{id};
}

void TestSurroundings::delete_topic() {
  apply({.message = wire::RemoveTopicRecord{.topic_id = topic_.value}});
  publish();
}

void TestSurroundings::configure_group(const config::ConfigMap& settings) {
  for (const auto& [key, value] : settings) apply(config_record(config::ResourceType::GROUP, "g", key, value));
  publish();
}

void TestSurroundings::set_share_version(int16_t level) {
  apply({.message = wire::FeatureLevelRecord{.name = "share.version", .feature_level = level}});
  publish();
}

void TestSurroundings::elect(std::initializer_list<int32_t> leaders) {
  for (const int32_t leader : leaders) {
    apply({.message = wire::PartitionChangeRecord{
               .partition_id = 0, .topic_id = topic_.value, .isr = std::vector{leader}, .leader = leader}});
  }
  publish();
}

void TestSurroundings::append(int records, int32_t index) {
  record::BatchBuilder builder({});
  for (int i = 0; i < records; ++i)
    builder.append(loop_.wall().milliseconds, std::nullopt,
                   as_bytes(fmt::format("v{}", log(index).log_end_offset() + i)));
  Bytes batch = builder.finish();
  store::Partition& led = *partitions_.hosted(partition(index));
  must(partitions_.append_own(led, batch));
  partitions_.after_append(led);
  run();
}

log::Log& TestSurroundings::log(int32_t index) { return *partitions_.hosted(partition(index))->log(); }

share::SessionPtr TestSurroundings::open_session(const std::string& member, uint64_t connection) {
  return manager_.sessions().open("g", member, connection).value();
}

Names TestSurroundings::pending() const {
  Names names;
  for (const Sent& sent : sent_) names.emplace_back(wire::find_api(sent.api_key)->name);
  return names;
}

void TestSurroundings::respond_to_read(const share::State& state, ErrorCode error) {
  run();
  respond(response_to<wire::ReadShareGroupStateResponse>(request<wire::ReadShareGroupStateRequest>(), state, error));
}

share::State TestSurroundings::respond_to_write(ErrorCode error) {
  run();
  const auto write = request<wire::WriteShareGroupStateRequest>();
  share::State state;
  share::copy_state(write.topics.back().partitions.back(), state);
  respond(response_to<wire::WriteShareGroupStateResponse>(write, {}, error));
  return state;
}

}  // namespace castellan::share_fetch
