// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/cluster/machines.h"

#include <fmt/ranges.h>

#include "common/config/properties.h"
#include "log/directory/meta_properties.h"
#include "replica/manager/replica_manager.h"
#include "server/forwarding/envelope.h"

namespace castellan::sim::cluster {

namespace {

Node::Setup node_setup(const Plan& plan, int id) {
  Node::Setup setup{.id = id, .controller = id >= first_controller_id, .properties = plan.quorum_properties()};
  for (int number = 0; number < plan.controllers; ++number) setup.voters.push_back(first_controller_id + number);
  setup.controllers = setup.voters;
  return setup;
}

// Thousands of runs use the same few.
config::ServerConfigPtr broker_config(const Plan& plan, int id, const std::vector<std::string>& directories) {
  static std::map<std::string, config::ServerConfigPtr> known;
  const std::string text = fmt::format(
      "process.roles=broker\nnode.id={}\nlisteners=PLAINTEXT://{}:9092\ncontroller.listener.names=CONTROLLER\n"
      "controller.quorum.bootstrap.servers={}:9093\nlog.dirs={}\nmetadata.log.dir={}\n{}",
      id, Network::name_of(id), Network::name_of(first_controller_id), fmt::join(directories, ","), Node::directory,
      plan.broker_properties());
  auto& config = known[text];
  if (config) return config;
  const auto given = config::parse_properties(text, "server.properties");
  CHECK(given.has_value(), "{}", given.error().message);
  auto server = config::ServerConfig::parse(*given);
  CHECK(server.has_value(), "{}", server.error().message);
  return config = std::make_shared<const config::ServerConfig>(std::move(*server));
}

}  // namespace

Machine::Machine(Environment& environment, int id)
    : environment_(environment),
      node_(environment.schedule, environment.network, environment.random, environment.trace,
            node_setup(environment.plan, id)) {
  node_.format();
  environment_.network.add(id, this);
}

bool Machine::start_node() {
  const auto started = node_.start();
  if (!started) environment_.report.violate("start", "node {} does not start: {}", id(), started.error().message);
  return started.has_value();
}

// What node::ControllerListener does for brokers.
void ControllerMachine::deliver(quorum::MetadataRequest request, quorum::MetadataNode::Reply reply) {
  if (request.api_key == wire::EnvelopeRequest::info().key) {
    const auto envelope = wire::decode_exactly<wire::EnvelopeRequest>(request.api_version, request.body).value();
    auto wrapped = node::unwrap(envelope).value();
    auto inner = std::move(wrapped.request);
    inner.listener = request.listener;
    inner.forwarded = true;
    return node_.deliver(std::move(inner), [wrapped, reply = std::move(reply)](const Result<Bytes>& response) {
      reply(wire::encode_to_bytes(node::answer_envelope(wrapped, response), node::envelope_version));
    });
  }
  request.principal = "User:ANONYMOUS";
  node_.deliver(request, [request, reply = std::move(reply)](Result<Bytes> response) {
    if (!response && response.error().code == ErrorCode::NOT_CONTROLLER)
      response = quorum::MetadataNode::error_body(request, response.error());
    reply(std::move(response));
  });
}

BrokerMachine::BrokerMachine(Environment& environment, int id)
    : Machine(environment, id),
      config_(broker_config(environment.plan, id, environment.plan.directories())),
      disk_(environment, id) {
  for (const std::string& directory : environment.plan.directories())
    format_directory(directory, environment.random.uuid());
  disk_.on_kill = [this] { exit_and_restart(); };
}

BrokerMachine::~BrokerMachine() { end_process(); }

void BrokerMachine::format_directory(const std::string& directory, Uuid id) {
  io::MemoryFileSystem& files = disk_.memory();
  const log::MetaProperties identity{
      .version = 1, .cluster_id = Node::cluster_id, .node_id = this->id(), .directory_id = id};
  CHECK(files.make_directories(directory) &&
        log::write_meta_properties(files, directory, identity, node_.clock().wall()) &&
        files.sync_directory(directory) && files.sync_directory("/"));
}

void BrokerMachine::replace_directory(const std::string& directory, std::optional<Uuid> id) {
  if (!id) id = log::read_meta_properties(disk_.memory(), directory).value()->directory_id;
  CHECK(disk_.memory().remove_all(directory).has_value());
  ++disk_replacements;
  format_directory(directory, *id);
}

void BrokerMachine::remove_directory(const std::string& directory) {
  replace_directory(directory, std::nullopt);
  std::vector<std::string> remaining = directories();
  std::erase(remaining, directory);
  config_ = broker_config(environment_.plan, id(), remaining);
}

void BrokerMachine::reverse_directories() {
  config_ = broker_config(environment_.plan, id(), {directories().rbegin(), directories().rend()});
}

void BrokerMachine::restore_directories(const io::FileSystem& copy) {
  for (const std::string& directory : directories())
    CHECK(disk_.memory().remove_all(directory) && copy_directory(copy, disk_.memory(), directory));
  ++disk_replacements;
}

void BrokerMachine::start() {
  if (running()) return;
  if (while_down) std::exchange(while_down, nullptr)();
  if (!start_node()) return;
  may_fail = std::ranges::any_of(environment_.plan.directories(), [&](const std::string& directory) {
    return disk_.faults(directory).io_error > 0 || disk_.faults(directory).sync_failure > 0;
  });
  if (environment_.plan.tiered) disk_.metadata_files = &node_.disk().memory();
  process_ = std::make_unique<BrokerProcess>(environment_, node_, disk_, config_,
                                             std::bind_front(&BrokerMachine::on_failure, this));
  starting_ = true;
  process_->start();
  starting_ = false;
}

void BrokerMachine::on_failure(const std::string& reason) {
  if (disk_.detached) return;
  if (environment_.trace) environment_.trace("broker {} exits: {}", id(), reason);
  if (starting_ && disk_.is_failing()) environment_.coverage.count(Feature::failed_starts);
  else if (!may_fail) environment_.report.violate("exit", "broker {} has stopped by itself: {}", id(), reason);
  exit_and_restart();
}

void BrokerMachine::exit_and_restart() {
  disk_.detached = ending_ = true;
  process_->halt();
  environment_.at_top_level({}, [this, life = life()] {
    if (!running() || life != this->life()) return;
    if (std::exchange(loses_power_at_kill, false)) lose_power();
    else kill();
    environment_.at_top_level(std::chrono::milliseconds(environment_.random.between(50, 1500)), [this] { start(); });
  });
}

void BrokerMachine::end_process() {
  disk_.detached = true;
  process_.reset();
  disk_.detached = ending_ = false;
}

void BrokerMachine::kill() {
  end_process();
  node_.kill();
}

void BrokerMachine::lose_power() {
  end_process();
  node_.crash(&environment_.random);
  disk_.memory().crash(&environment_.random, environment_.plan.page_bytes);
}

void BrokerMachine::stop(std::function<void()> ended) {
  if (environment_.trace) environment_.trace("broker {} gets SIGTERM", id());
  ending_ = true;
  process_->stop([this, ended = std::move(ended)] {
    environment_.at_top_level({}, [this, ended, life = life()] {
      if (!running() || life != this->life()) return;
      kill();  // an observer has nothing to hand over
      ended();
    });
  });
}

void BrokerMachine::pause(Duration time) {
  node_.pause_until(environment_.schedule.now() + time);
  process_->pause_until(environment_.schedule.now() + time);
}

void BrokerMachine::deliver(quorum::MetadataRequest request, quorum::MetadataNode::Reply reply) {
  process_->receive(std::move(request), [this, reply = std::move(reply)](Result<Bytes> response) {
    if (!disk_.detached) reply(std::move(response));
  });
}

bool BrokerMachine::ready() { return running() && !ending_ && process_->broker().not_ready_because().empty(); }

store::Partition* BrokerMachine::replica(TopicId topic, int32_t index) {
  return running() && !disk_.detached ? process_->broker().partitions().hosted({topic, index}) : nullptr;
}

}  // namespace castellan::sim::cluster
