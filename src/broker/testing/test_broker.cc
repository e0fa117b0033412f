// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/testing/test_broker.h"

#include "log/directory/meta_properties.h"
#include "protocol/record/builder.h"
#include "protocol/wire/messages/allocate_producer_ids_request.h"
#include "protocol/wire/messages/allocate_producer_ids_response.h"
#include "protocol/wire/messages/broker_heartbeat_request.h"
#include "protocol/wire/messages/broker_heartbeat_response.h"
#include "protocol/wire/messages/broker_registration_request.h"
#include "protocol/wire/messages/broker_registration_response.h"
#include "protocol/wire/messages/config_record.h"
#include "protocol/wire/messages/partition_record.h"
#include "protocol/wire/messages/produce_request.h"
#include "protocol/wire/messages/produce_response.h"
#include "protocol/wire/messages/register_broker_record.h"
#include "protocol/wire/messages/remove_topic_record.h"
#include "protocol/wire/messages/topic_record.h"

namespace castellan::broker {

TestBroker::TestBroker(config::ConfigMap settings, std::shared_ptr<io::MemoryFileSystem> disk, const std::function<void(Surroundings&)>& adapt)
    : files(disk ? std::move(disk) : std::make_shared<io::MemoryFileSystem>()), controller(loop) {
  config::ConfigMap given = {{"process.roles", "broker,controller"},
                             {"node.id", "1"},
                             {"listeners", "PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093"},
                             {"controller.listener.names", "CONTROLLER"},
                             {"controller.quorum.bootstrap.servers", "127.0.0.1:9093"},
                             {"log.dirs", "/data"},
                             {"offsets.topic.num.partitions", "2"},
                             {"group.initial.rebalance.delay.ms", "0"}};
  for (auto& [key, value] : settings) given[key] = value;
  auto parsed = config::ServerConfig::parse(given);
  CHECK(parsed.has_value(), "{}", parsed.error().message);
  Options options;
  options.server = std::make_shared<config::ServerConfig>(*parsed);
  options.cluster_id = "cluster";
  options.incarnation = IncarnationId{Uuid{5, 0x8000000000000005}};
  options.seed = 1;
  options.registration_is_duplicate = [this] { ++duplicate_registrations; };
  options.advertised_listeners = parsed->advertised_broker_listeners;
  for (const auto& directory : parsed->log_dirs) {
    must(files->make_directories(directory));
    must(files->sync_directory("/"));
    if (files->exists(io::join(directory, log::meta_properties_name))) continue;
    log::MetaProperties properties{.version = 1, .cluster_id = "cluster", .node_id = 1, .directory_id = test_directory};
    must(log::write_meta_properties(*files, directory, properties, clock.wall()));
  }
  Surroundings surroundings{.files = *files, .clock = clock, .loop = loop, .workers = workers, .controller = controller, .brokers = brokers};
  if (adapt) adapt(surroundings);
  broker = std::make_unique<Broker>(std::move(surroundings), std::move(options));
  controller.on_call = [this](const io::ControllerRequest& request) { return answer(request); };
}

void TestBroker::start() {
  must(broker->open_directories());
  broker->start([this] { ready = true; }, [this](std::string reason) { failure = reason; });
  loop.run();
  start_after_registration();
}

void TestBroker::start_after_registration() {
  wire::RegisterBrokerRecord registration;
  registration.broker_id = 1;
  registration.incarnation_id = Uuid{5, 0x8000000000000005};
  registration.broker_epoch = 10;
  registration.end_points.push_back({.name = "PLAINTEXT", .host = "127.0.0.1", .port = 9092});
  registration.fenced = false;
  registration.log_dirs = {test_directory};
  apply(registration, 3);
  publish();
}

void TestBroker::apply_record(image::MetadataRecord record) {
  must(image::apply(image, record, image.last_offset + 1));
  image.last_offset = image.last_offset + 1;
}

void TestBroker::publish() {
  broker->on_image(std::make_shared<image::Image>(image), [this] { ++applied; });
  loop.run();
}

TopicId TestBroker::create_topic(const std::string& name, int32_t partitions, config::ConfigMap settings) {
  wire::TopicRecord topic;
  topic.name = name;
  topic.topic_id = Uuid{++last_topic_, 0x8000000000000000};
  apply(topic, 0);
  for (auto& [key, value] : settings) {
    wire::ConfigRecord config;
    config.resource_type = 2;
    config.resource_name = name;
    config.name = key;
    config.value = value;
    apply(config, 0);
  }
  for (int32_t index = 0; index < partitions; ++index) {
    wire::PartitionRecord partition;
    partition.partition_id = index;
    partition.topic_id = topic.topic_id;
    partition.replicas = partition.isr = {1};
    partition.leader = 1;
    partition.leader_epoch = partition.partition_epoch = 0;
    partition.directories = {test_directory};
    apply(partition, 1);
  }
  publish();
  return TopicId{topic.topic_id};
}

void TestBroker::delete_topic(TopicId id) {
  wire::RemoveTopicRecord remove;
  remove.topic_id = id.value;
  apply(remove, 0);
  publish();
}

std::shared_ptr<TestRequest> TestBroker::send_message(const wire::MessageInfo& info, const void* body, int16_t version) {
  auto request = std::make_shared<TestRequest>(info, body, version);
  broker->handle(request);
  loop.run();
  return request;
}

void TestBroker::read_message(const wire::MessageInfo& info, void* response, const TestRequest& request) {
  CHECK(request.answer.has_value(), "no answer: {}", request.closed.value_or("it waits"));
  wire::Reader reader(BytesView(*request.answer).subspan(4));
  const auto correlation = wire::read_response_header(*request.start_.api, request.start_.version, reader);
  CHECK(correlation.has_value() && *correlation == 7);
  must(wire::decode_message(info, response, request.start_.version, reader));
  CHECK(reader.remaining() == 0);
}

void TestBroker::produce(const std::string& topic, int64_t timestamp) {
  record::BatchBuilder builder({});
  builder.append(timestamp, std::nullopt, as_bytes("value"));
  const Bytes batch = builder.finish();
  wire::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = 1000;
  request.topic_data.push_back({.name = topic, .partition_data = {{.index = 0, .records = wire::Records::of(batch)}}});
  const auto response = call<wire::ProduceResponse>(request, 9);
  CHECK(response.responses.at(0).partition_responses.at(0).error_code == 0, "the record is refused");
}

void TestBroker::pass(std::chrono::milliseconds time) {
  clock.advance(time);
  broker->tick();
  loop.run();
}

Result<Bytes> TestBroker::answer(const io::ControllerRequest& request) {
  if (request.api_key == wire::BrokerRegistrationRequest::info().key) {
    return wire::encode_to_bytes(wire::BrokerRegistrationResponse{.broker_epoch = 10}, request.api_version);
  }
  if (request.api_key == wire::BrokerHeartbeatRequest::info().key) {
    auto beat = wire::decode_exactly<wire::BrokerHeartbeatRequest>(request.api_version, request.body);
    wire::BrokerHeartbeatResponse response;
    response.is_caught_up = true;
    response.is_fenced = beat->want_fence;
    response.should_shut_down = beat->want_shut_down;
    return wire::encode_to_bytes(response, request.api_version);
  }
  if (request.api_key == wire::AllocateProducerIdsRequest::info().key) {
    return wire::encode_to_bytes(wire::AllocateProducerIdsResponse{.producer_id_start = 1000 * ++blocks_, .producer_id_len = 1000}, request.api_version);
  }
  return fail(ErrorCode::NOT_CONTROLLER, "the test controller does not serve {}", request.api_key);
}

}  // namespace castellan::broker
