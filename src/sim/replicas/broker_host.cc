// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/replicas/broker_host.h"

#include "common/config/properties.h"
#include "log/directory/meta_properties.h"
#include "protocol/wire/api.h"
#include "replica/manager/replica_manager.h"

namespace castellan::sim {

namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;

constexpr std::string_view directory = "/data";

// A request as the network brings it; the response goes back without its header.
class Arrived final : public broker::Request {
 public:
  Arrived(quorum::MetadataRequest request, quorum::MetadataNode::Reply reply)
      : body_(std::move(request.body)), reply_(std::move(reply)) {
    start_.api = wire::find_api(request.api_key);
    start_.version = request.api_version;
    start_.client_id = request.client_id;
  }
  const wire::RequestStart& start() const override { return start_; }
  std::span<uint8_t> body() override { return body_; }
  const std::string& listener() const override { return listener_; }
  const std::string& client_host() const override { return host_; }
  const std::string& principal() const override { return principal_; }
  uint64_t connection() const override { return 1; }
  void send(wire::OutputChain frame) override {
    const Bytes bytes = frame.to_bytes();
    wire::Reader reader(BytesView(bytes).subspan(4));
    CHECK(wire::read_response_header(*start_.api, start_.version, reader).has_value());
    reply_(Bytes(bytes.end() - static_cast<ptrdiff_t>(reader.remaining()), bytes.end()));
  }
  void send_nothing() override {}
  void close(const std::string& reason) override { reply_(fail(ErrorCode::NETWORK_EXCEPTION, "{}", reason)); }

 private:
  wire::RequestStart start_;
  Bytes body_;
  quorum::MetadataNode::Reply reply_;
  std::string listener_ = "PLAINTEXT";
  std::string host_ = "client";
  std::string principal_ = "User:ANONYMOUS";
};

config::ServerConfigPtr parsed(int id, const std::string& properties) {
  static std::map<std::pair<int, std::string>, config::ServerConfigPtr> known;
  auto& config = known[{id, properties}];
  if (config) return config;
  const auto text = fmt::format(
      "process.roles=broker\nnode.id={}\nlisteners=PLAINTEXT://{}:9092\ncontroller.listener.names=CONTROLLER\n"
      "controller.quorum.bootstrap.servers={}:9093\nlog.dirs={}\n{}",
      id, Network::name_of(id), Network::name_of(ControllerHost::id), directory, properties);
  const auto given = config::parse_properties(text, "server.properties");
  CHECK(given.has_value(), "{}", given.error().message);
  auto server = config::ServerConfig::parse(*given);
  CHECK(server.has_value(), "{}", server.error().message);
  return config = std::make_shared<const config::ServerConfig>(std::move(*server));
}

}  // namespace

class BrokerHost::Helpers final : public io::Workers {
 public:
  explicit Helpers(Schedule::Lane& lane) : lane_(lane) {}
  void run(Task task) override { lane_.post(std::move(task)); }

 private:
  Schedule::Lane& lane_;
};

BrokerHost::BrokerHost(Schedule& schedule, Network& network, Prng& random, const Trace& trace,
                       const ControllerHost& controller, int id, size_t reactors, const std::string& properties)
    : schedule_(schedule),
      network_(network),
      random_(random),
      trace_(trace),
      controller_(controller),
      id_(id),
      reactor_count_(reactors),
      config_(parsed(id, properties)),
      clock_(schedule.now_source(), 0) {
  network_.add(id, this);
  const log::MetaProperties identity{
      .version = 1,
      .cluster_id = "cluster",
      .node_id = id,
      .directory_id = Uuid{0x1234'4000u, 0x8000'0000'0000'0000 + static_cast<uint64_t>(id)}};
  CHECK(disk_.make_directories(std::string(directory)).has_value() &&
        log::write_meta_properties(disk_, std::string(directory), identity, clock_.wall()).has_value());
  CHECK(disk_.sync_directory("/").has_value() && disk_.sync_directory(std::string(directory)).has_value());
}

BrokerHost::~BrokerHost() { drop(); }

void BrokerHost::start() {
  if (running()) return;
  ++life_;
  loop_ = schedule_.lane({microseconds(1), microseconds(60)}, random_);
  helpers_ = schedule_.lane({microseconds(100), microseconds(8'000)}, random_);
  workers_ = std::make_unique<Helpers>(*helpers_);
  broker::Options options;
  options.server = config_;
  options.cluster_id = "cluster";
  options.incarnation = IncarnationId{random_.uuid()};
  options.seed = random_.next();
  options.advertised_listeners = config_->advertised_broker_listeners;
  reactors_ = std::make_unique<BrokerReactors>(
      schedule_, random_, reactor_count_, network_.channel(id_),
      BrokerReactors::Owner{.run = [](const auto& task) { task(); },
                            .tick = [this](size_t reactor) { broker_->tick(reactor); }});
  broker::Surroundings surroundings{.files = volume_,
                                    .clock = clock_,
                                    .loop = *this,
                                    .workers = *workers_,
                                    .controller = *this,
                                    .brokers = network_.channel(id_)};
  reactors_->add_to(surroundings);
  broker_ = std::make_unique<broker::Broker>(std::move(surroundings), std::move(options));
  if (trace_) trace_("broker {} starts, life {}", id_, life_);
  if (auto opened = broker_->open_directories(); !opened) {
    failure_ = opened.error().message;
    return drop();
  }
  post([this] {
    broker_->start([] {}, [this](const std::string& reason) { failure_ = reason; });
    follow_metadata();
  });
}

void BrokerHost::follow_metadata() {
  Bytes has(sizeof(int64_t));
  store_big_endian<int64_t>(has.data(), broker_->image().last_offset.value);
  network_.channel(id_).send({Network::name_of(ControllerHost::id), 9093}, ControllerHost::metadata_key, 17,
                             std::move(has), milliseconds(500), [this](const Result<Bytes>& response) {
                               if (!response) {
                                 schedule_.after(milliseconds(20), [this, life = life_] {
                                   if (running() && life == life_) post([this] { follow_metadata(); });
                                 });
                                 return;
                               }
                               broker_->on_image(controller_.image(), [] {});
                               follow_metadata();
                             });
}

void BrokerHost::post(Task task) {
  if (reactor_count_ == 1) return loop_->post(std::move(task));
  loop_->post([this, task = std::move(task)] {
    task();
    reactors_->end_handler();
  });
}

void BrokerHost::wake_at(MonotonicTime due) {
  const Duration delay = std::max<Duration>(due - schedule_.now(), Duration(1));
  if (due == MonotonicTime::never()) return;
  schedule_.after(delay, [this, life = life_] {
    if (running() && life == life_) post([this] { broker_->tick(); });
  });
}

void BrokerHost::call(io::ControllerRequest request, io::ControllerChannel::Callback done) {
  network_.channel(id_).send({Network::name_of(ControllerHost::id), 9093}, request.api_key, request.api_version,
                             std::move(request.body), milliseconds(1000), std::move(done));
}

void BrokerHost::deliver(quorum::MetadataRequest request, quorum::MetadataNode::Reply reply) {
  post([this, request = std::make_shared<Arrived>(std::move(request), std::move(reply))] {
    reactors_->handle(*broker_, request, placement_);
  });
}

// Work first: nothing may run for a broker that is gone.
void BrokerHost::drop() {
  ending_ = false;
  loop_.reset();
  helpers_.reset();
  if (reactors_) {
    reactors_->stop();
    reactors_->end_handler();
  }
  broker_.reset();
  reactors_.reset();
  workers_.reset();
  network_.gone(id_);
}

void BrokerHost::kill() {
  if (trace_) trace_("broker {} is killed", id_);
  drop();
}

void BrokerHost::crash() {
  if (trace_) trace_("broker {} loses power", id_);
  drop();
  disk_.crash(&random_);
}

void BrokerHost::stop(std::function<void()> ended) {
  if (trace_) trace_("broker {} is told to end", id_);
  ending_ = true;
  post([this, ended = std::move(ended), life = life_] {
    broker_->begin_shutdown([this, ended, life] {
      schedule_.after(Duration(1), [this, ended, life] {
        if (!running() || life != life_) return;
        if (trace_) trace_("broker {} has ended", id_);
        drop();
        ended();
      });
    });
  });
}

void BrokerHost::pause_until(MonotonicTime time) {
  if (trace_) trace_("broker {} stands still", id_);
  loop_->hold_until(time);
  helpers_->hold_until(time);
  reactors_->hold_all_until(time);
}

store::Partition* BrokerHost::partition(TopicId topic, int32_t index) {
  auto* partition = running() ? broker_->partitions().hosted({topic, index}) : nullptr;
  return partition && !partition->offline() ? partition : nullptr;
}

}  // namespace castellan::sim
