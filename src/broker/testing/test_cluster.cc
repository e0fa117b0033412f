// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/testing/test_cluster.h"

#include "broker/tier/settings.h"
#include "common/metrics/registry.h"
#include "log/directory/meta_properties.h"
#include "protocol/wire/messages/allocate_producer_ids_request.h"
#include "protocol/wire/messages/allocate_producer_ids_response.h"
#include "protocol/wire/messages/alter_partition_request.h"
#include "protocol/wire/messages/alter_partition_response.h"
#include "protocol/wire/messages/assign_replicas_to_dirs_request.h"
#include "protocol/wire/messages/assign_replicas_to_dirs_response.h"
#include "protocol/wire/messages/broker_heartbeat_request.h"
#include "protocol/wire/messages/broker_heartbeat_response.h"
#include "protocol/wire/messages/broker_registration_request.h"
#include "protocol/wire/messages/broker_registration_response.h"
#include "protocol/wire/messages/config_record.h"
#include "protocol/wire/messages/partition_change_record.h"
#include "protocol/wire/messages/partition_record.h"
#include "protocol/wire/messages/register_broker_record.h"
#include "protocol/wire/messages/remove_topic_record.h"
#include "protocol/wire/messages/topic_record.h"

namespace castellan::broker {

namespace {

constexpr uint16_t first_port = 9000;

Uuid directory_of(int32_t broker) { return {static_cast<uint64_t>(0x1000 + broker), 0x8000000000000001}; }
Uuid incarnation_of(int32_t broker) { return {static_cast<uint64_t>(0x2000 + broker), 0x8000000000000001}; }

}  // namespace

class TestCluster::Channel : public io::Channel {
 public:
  Channel(TestCluster& cluster, int32_t from) : cluster_(cluster), from_(from) {}

  void send(const io::Endpoint& to, int16_t api_key, int16_t api_version, Bytes body, Duration,
            Callback done) override {
    const int32_t broker = to.port - first_port;
    cluster_.last_versions[api_key] = api_version;
    const auto request = std::make_shared<Forwarded>(api_key, api_version, std::move(body));
    request->arrived = [this, broker, life = life_, done = std::move(done)](Result<Bytes> response) {
      if (lost(broker)) response = fail(ErrorCode::NETWORK_EXCEPTION, "the connection has ended");
      cluster_.loop_.post([this, life, done, response = std::move(response)]() mutable {
        if (life == life_) done(std::move(response));
      });
    };
    cluster_.loop_.post([this, broker, request] {
      if (lost(broker)) return request->arrived(fail(ErrorCode::BROKER_NOT_AVAILABLE, "connection refused"));
      cluster_.at(broker).handle(request);
    });
  }

  // Responses to the requests of the process that has ended are dropped.
  void on_restart() { ++life_; }

 private:
  // The response goes back to the sender, without its header.
  struct Forwarded : TestRequest {
    Forwarded(int16_t key, int16_t version, Bytes body) : TestRequest(wire::find_api(key), version, std::move(body)) {}
    void send(wire::OutputChain frame) override {
      const Bytes bytes = frame.to_bytes();
      wire::Reader reader(BytesView(bytes).subspan(4));
      const auto header = wire::read_response_header(*start().api, start().version, reader);
      CHECK(header.has_value());
      arrived(Bytes(bytes.end() - static_cast<ptrdiff_t>(reader.remaining()), bytes.end()));
    }
    void close(const std::string& reason) override { arrived(fail(ErrorCode::NETWORK_EXCEPTION, "{}", reason)); }
    std::function<void(Result<Bytes>)> arrived;
  };

  bool lost(int32_t broker) const {
    return cluster_.away_.contains(broker) || cluster_.away_.contains(from_) || !cluster_.nodes_.contains(broker);
  }

  TestCluster& cluster_;
  int32_t from_;
  int life_ = 0;
};

struct TestCluster::Node {
  Node(TestCluster& cluster, int32_t id) : controller(cluster.loop_), brokers(cluster, id) {}

  std::optional<metrics::Registry> registry;
  io::MemoryFileSystem disk;
  TestController controller;
  Channel brokers;
  std::shared_ptr<io::MemoryObjectStore> store;
  std::unique_ptr<Broker> broker;
};

TestCluster::TestCluster(int brokers, const config::ConfigMap& settings) {
  for (int32_t id = 1; id <= brokers; ++id) {
    auto& node = *(nodes_[id] = std::make_unique<Node>(*this, id));
    config::ConfigMap given = {{"process.roles", "broker"},
                               {"node.id", std::to_string(id)},
                               {"listeners", fmt::format("PLAINTEXT://127.0.0.1:{}", first_port + id)},
                               {"controller.listener.names", "CONTROLLER"},
                               {"controller.quorum.bootstrap.servers", "127.0.0.1:8999"},
                               {"log.dirs", "/data"}};
    for (const auto& [key, value] : settings) given[key] = value;
    // A key such as "broker-2.NAME" sets NAME for that broker alone.
    const std::string own_prefix = fmt::format("broker-{}.", id);
    for (const auto& [key, value] : settings) {
      if (key.starts_with("broker-")) given.erase(key);
      if (key.starts_with(own_prefix)) given[key.substr(own_prefix.size())] = value;
    }
    auto parsed = config::ServerConfig::parse(given);
    CHECK(parsed.has_value(), "{}", parsed.error().message);
    TestBroker::must(node.disk.make_directories("/data"));
    const log::MetaProperties properties{
        .version = 1, .cluster_id = "cluster", .node_id = id, .directory_id = directory_of(id)};
    TestBroker::must(log::write_meta_properties(node.disk, "/data", properties, clock_.wall()));
    Options options;
    options.server = std::make_shared<config::ServerConfig>(*parsed);
    options.cluster_id = "cluster";
    options.incarnation = IncarnationId{incarnation_of(id)};
    options.seed = static_cast<uint64_t>(id);
    options.advertised_listeners = parsed->advertised_broker_listeners;
    options.active_controller = [this] { return active_controller; };
    options.metadata_current_as_of = [this, id](Offset /*applied*/) {
      return without_metadata_.contains(id) ? without_metadata_.at(id) : clock_.monotonic();
    };
    add_remote_storage(node, options);
    node.controller.on_call = [this, id](const io::ControllerRequest& request) { return control(id, request); };
    node.broker = std::make_unique<Broker>(Surroundings{.files = node.disk,
                                                        .clock = clock_,
                                                        .loop = loop_,
                                                        .workers = workers_,
                                                        .controller = node.controller,
                                                        .brokers = node.brokers},
                                           std::move(options));
    TestBroker::must(node.broker->open_directories());
    node.broker->start([] {}, [this, id](const std::string& why) { ended.emplace(id, why); });
    wire::RegisterBrokerRecord registration;
    registration.broker_id = id;
    registration.incarnation_id = incarnation_of(id);
    registration.broker_epoch = 10 + id;
    registration.end_points.push_back(
        {.name = "PLAINTEXT", .host = "127.0.0.1", .port = static_cast<uint16_t>(first_port + id)});
    registration.fenced = false;
    registration.log_dirs = {directory_of(id)};
    registration.features.push_back({std::string(image::castellan_broker_feature), 0, 1});
    apply(registration, 3);
  }
  publish();
}

void TestCluster::drop_features(int32_t broker) {
  image.cluster.brokers.mutate(NodeId{broker})->features.clear();
  apply(wire::NoOpRecord{}, 0);
  publish();
}

TestCluster::~TestCluster() {
  settle();
  for (const auto& [id, why] : ended) CHECK(may_end, "broker {}: {}", id, why);
}

void TestCluster::restart(int32_t broker, const std::function<void()>& while_down) {
  settle();
  Node& node = *nodes_.at(broker);
  Options options = node.broker->options();
  node.broker.reset();
  node.brokers.on_restart();
  add_remote_storage(node, options);
  while_down();
  const Surroundings same{.files = node.disk,
                          .clock = clock_,
                          .loop = loop_,
                          .workers = workers_,
                          .controller = node.controller,
                          .brokers = node.brokers};
  node.broker = std::make_unique<Broker>(same, std::move(options));
  TestBroker::must(node.broker->open_directories());
  node.broker->start([] {}, [this, broker](const std::string& why) { ended.emplace(broker, why); });
  publish();
}

void TestCluster::add_remote_storage(Node& node, Options& options) {
  if (!options.server->values.boolean("remote.log.storage.system.enable")) return;
  if (node.store) node.store->stop();
  node.store = std::make_shared<io::MemoryObjectStore>(bucket, [this](auto task) { loop_.post(std::move(task)); });
  node.store->fault_when([this](auto operation, const std::string& key) {
    return store_faults ? store_faults(operation, key) : io::MemoryObjectStore::Fault::none;
  });
  options.remote_storage = std::make_shared<tier::Settings>(
      tier::Settings{.store = node.store, .metadata = {.partitions = 1, .replication_factor = 1, .min_isr = 1}});
  std::set<std::string>& users = reserve_users[options.server->node_id.value];
  options.remote_storage->on_deletion_due = [&users](const std::string& folder, bool is_due) {
    if (is_due) users.insert(folder);
    else users.erase(folder);
  };
  options.metrics = &node.registry.emplace();
  options.seed *= 1000;  // A segment id must not repeat after a restart.
}

void TestCluster::release_stores() {
  for (auto& [id, node] : nodes_) node->store->release();
  settle();
}

Broker& TestCluster::at(int32_t broker) { return *nodes_.at(broker)->broker; }
io::MemoryFileSystem& TestCluster::disk(int32_t broker) { return nodes_.at(broker)->disk; }
TestController& TestCluster::controller(int32_t broker) { return nodes_.at(broker)->controller; }

template <class M>
void TestCluster::apply(M record, int16_t version) {
  TestBroker::must(image::apply(image, {.version = version, .message = std::move(record)}, image.last_offset + 1));
  image.last_offset = image.last_offset + 1;
}

void TestCluster::publish() {
  const auto shared = std::make_shared<image::Image>(image);
  for (auto& [id, node] : nodes_) {
    if (!without_metadata_.contains(id)) node->broker->on_image(shared, [] {});
  }
  settle();
}

void TestCluster::release_metadata(int32_t broker) {
  without_metadata_.erase(broker);
  publish();
}

// Fetches that wait for records never end, so the loop is run until nothing is posted.
void TestCluster::settle() { loop_.run(); }

void TestCluster::run_for(std::chrono::milliseconds time) {
  constexpr std::chrono::milliseconds step{200};
  for (; time.count() > 0; time -= step) pass(step);
}

void TestCluster::pass(std::chrono::milliseconds time) {
  clock_.advance(time);
  for (auto& [id, node] : nodes_) node->broker->tick();
  settle();
}

void TestCluster::enable_directory_assignment() { set_metadata_version(17); }

void TestCluster::set_metadata_version(int16_t level) {
  apply(wire::FeatureLevelRecord{.name = "metadata.version", .feature_level = level}, 0);
  publish();
}

int32_t TestCluster::leader(const std::string& topic) const {
  return image.topics.by_name(topic)->partition(0)->leader().value;
}

void TestCluster::set_config(const std::string& topic, const std::string& name, const std::string& value) {
  apply(wire::ConfigRecord{.resource_type = 2, .resource_name = topic, .name = name, .value = value}, 0);
  publish();
}

void TestCluster::create_topic(const std::string& name, std::vector<int32_t> replicas,
                               const config::ConfigMap& settings) {
  const Uuid id{++last_topic_, 0x8000000000000000};
  apply(wire::TopicRecord{.name = name, .topic_id = id}, 0);
  for (const auto& [key, value] : settings)
    apply(wire::ConfigRecord{.resource_type = 2, .resource_name = name, .name = key, .value = value}, 0);
  add_partition(name, 0, std::move(replicas));
}

void TestCluster::add_partition(const std::string& topic, int32_t index, std::vector<int32_t> replicas) {
  wire::PartitionRecord partition{.partition_id = index,
                                  .topic_id = image.topics.by_name(topic)->id.value,
                                  .replicas = replicas,
                                  .isr = replicas,
                                  .leader = replicas.front(),
                                  .leader_epoch = 0,
                                  .partition_epoch = 0};
  for (const int32_t replica : replicas) partition.directories.push_back(directory_of(replica));
  apply(partition, 1);
  publish();
}

void TestCluster::delete_topic(const std::string& name) {
  apply(wire::RemoveTopicRecord{.topic_id = image.topics.by_name(name)->id.value}, 0);
  publish();
}

void TestCluster::elect(const std::string& topic, int32_t leader, std::vector<int32_t> isr, std::vector<int32_t> elr) {
  wire::PartitionChangeRecord change{.partition_id = 0, .topic_id = image.topics.by_name(topic)->id.value};
  change.leader = leader;
  change.isr = std::move(isr);
  if (!elr.empty()) change.eligible_leader_replicas = std::move(elr);
  apply(change, change.eligible_leader_replicas ? 2 : 1);
  publish();
}

std::vector<int32_t> TestCluster::isr(const std::string& topic) const {
  std::vector<int32_t> ids;
  for (const NodeId id : image.topics.by_name(topic)->partition(0)->isr()) ids.push_back(id.value);
  return ids;
}

ErrorCode TestCluster::produce(int32_t broker, const std::string& topic, std::string_view value, int16_t acks) {
  return error_of(call<wire::ProduceResponse>(broker, broker::produce(topic, 0, batch_of({value}), acks), 9));
}

store::Partition& TestCluster::partition(int32_t broker, const std::string& topic) {
  return *at(broker).partitions().find(topic, 0).partition;
}

std::vector<std::string> TestCluster::values(int32_t broker, const std::string& topic) {
  log::Log& log = *partition(broker, topic).log();
  std::vector<std::string> values;
  for (int64_t at = log.log_start_offset(); at < log.log_end_offset();) {
    const auto read = log.read(at, 1 << 20, log.log_end_offset(), true);
    CHECK(read.has_value(), "{}", read.error().message);
    const auto bytes = read->load();
    record::BatchScanner scanner(*bytes);
    while (auto batch = *scanner.next()) {
      record::RecordReader reader(*batch);
      record::Record record;
      while (*reader.next(record)) values.emplace_back(as_text(*record.value));
      at = batch->next_offset();
    }
  }
  return values;
}

// A replica whose directory is lost leaves the ISR, unless it is the last one there, and does not lead.
Result<Bytes> TestCluster::assign_directories(int32_t broker, const io::ControllerRequest& request) {
  TRY(const auto asked, wire::decode_exactly<wire::AssignReplicasToDirsRequest>(request.api_version, request.body));
  for (const auto& directory : asked.directories) {
    for (const auto& topic : directory.topics) {
      const image::Topic& known = *image.topics.topic(TopicId{topic.topic_id});
      const image::Partition& now = *known.partition(0);
      wire::PartitionChangeRecord change{.partition_id = 0, .topic_id = topic.topic_id};
      change.directories.emplace();
      for (const NodeId replica : now.replicas())
        change.directories->push_back(replica.value == broker ? directory.id : now.directory_of(replica).value);
      if (DirectoryId{directory.id} == directory_lost) {
        std::vector<int32_t> others = isr(known.name);
        std::erase(others, broker);
        if (now.leader().value == broker) change.leader = others.empty() ? -1 : others.front();
        if (!others.empty()) change.isr = others;
      } else if (now.leader() == no_node && image::contains(now.isr(), NodeId{broker})) {
        change.leader = broker;
      }
      apply(change, 1);
    }
  }
  loop_.post([this] { publish(); });
  return wire::encode_to_bytes(wire::AssignReplicasToDirsResponse{}, request.api_version);
}

Result<Bytes> TestCluster::allocate_producer_ids(int32_t broker) {
  wire::AllocateProducerIdsResponse response{.error_code = static_cast<int16_t>(ErrorCode::NOT_CONTROLLER)};
  if (grants) {
    response = {.producer_id_start = std::max<int64_t>(image.next_producer_id, 0), .producer_id_len = 1000};
    apply(wire::ProducerIdsRecord{.broker_id = broker, .next_producer_id = response.producer_id_start + 1000}, 0);
    loop_.post([this] { publish(); });
  }
  return wire::encode_to_bytes(response, 0);
}

Result<Bytes> TestCluster::control(int32_t broker, const io::ControllerRequest& request) {
  if (away_.contains(broker)) return fail(ErrorCode::NETWORK_EXCEPTION, "cut off");
  if (request.api_key == wire::AssignReplicasToDirsRequest::info().key) return assign_directories(broker, request);
  if (request.api_key == wire::AllocateProducerIdsRequest::info().key) return allocate_producer_ids(broker);
  if (request.api_key == wire::BrokerRegistrationRequest::info().key) {
    return wire::encode_to_bytes(wire::BrokerRegistrationResponse{.broker_epoch = 10 + broker}, request.api_version);
  }
  if (request.api_key == wire::BrokerHeartbeatRequest::info().key) {
    return wire::encode_to_bytes(wire::BrokerHeartbeatResponse{.is_caught_up = true, .is_fenced = false},
                                 request.api_version);
  }
  if (request.api_key != wire::AlterPartitionRequest::info().key)
    return fail(ErrorCode::NOT_CONTROLLER, "the test does not serve {}", request.api_key);
  const auto asked = wire::decode_exactly<wire::AlterPartitionRequest>(request.api_version, request.body);
  CHECK(asked.has_value());
  wire::AlterPartitionResponse response;
  for (const auto& topic : asked->topics) {
    auto& topic_response = response.topics.emplace_back();
    topic_response.topic_id = topic.topic_id;
    for (const auto& wanted : topic.partitions) {
      const auto& now = *image.topics.topic(TopicId{topic.topic_id})->partition(wanted.partition_index);
      auto& told = topic_response.partitions.emplace_back();
      told.partition_index = wanted.partition_index;
      if (!grants || wanted.leader_epoch != now.leader_epoch().value ||
          wanted.partition_epoch != now.partition_epoch()) {
        told.error_code = static_cast<int16_t>(grants ? ErrorCode::FENCED_LEADER_EPOCH : ErrorCode::INELIGIBLE_REPLICA);
        continue;
      }
      wire::PartitionChangeRecord change{.partition_id = wanted.partition_index, .topic_id = topic.topic_id};
      change.isr.emplace();
      for (const auto& member : wanted.new_isr_with_epochs) change.isr->push_back(member.broker_id);
      told.isr = *change.isr;
      apply(change, 1);
      ++alterations;
      const auto& after = *image.topics.topic(TopicId{topic.topic_id})->partition(wanted.partition_index);
      told.leader_id = after.leader().value;
      told.leader_epoch = after.leader_epoch().value;
      told.partition_epoch = after.partition_epoch();
    }
  }
  loop_.post([this] { publish(); });
  return wire::encode_to_bytes(response, request.api_version);
}

}  // namespace castellan::broker
