// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/cluster/broker_process.h"

#include "common/base/planted_fault.h"
#include "log/written_batches.h"
#include "protocol/wire/messages/broker_registration_request.h"
#include "sim/cluster/broker_thread.h"
#include "sim/cluster/disk_writer.h"
#include "system/io/cached_reads.h"

namespace castellan::sim::cluster {

using std::chrono::microseconds;

// The network calls back on the observer's lane; a broker is called back on its own loop.
class BrokerProcess::Channel final : public io::Channel {
 public:
  explicit Channel(BrokerProcess& process) : process_(process) {}

  void send(const io::Endpoint& to, int16_t key, int16_t version, Bytes body, Duration timeout,
            Callback done) override {
    if (!*process_.alive_) return;
    if (key == wire::BrokerRegistrationRequest::info().key && !process_.environment_.plan.controller_knows_default)
      body = without_default_copies(body, version);
    const auto call = calls_.emplace(++last_call_, std::pair(to, std::move(done))).first->first;
    process_.environment_.network.channel(process_.observer_.id())
        .send(to, key, version, std::move(body), timeout,
              [this, alive = process_.alive_, call](Result<Bytes> response) {
                if (*alive) finish(call, std::move(response));
              });
  }

  // Ends the calls to all controllers but the leader, as net::TcpChannel::keep_only does.
  void keep_only(const io::Endpoint& leader) {
    std::vector<uint64_t> closed;
    for (const auto& [number, call] : calls_) {
      if (call.first.port == controller_port && call.first != leader) closed.push_back(number);
    }
    for (const uint64_t call : closed)
      finish(call, fail(ErrorCode::NETWORK_EXCEPTION, "the quorum has another leader"));
  }

  // Callbacks may own requests, which must end before the broker does.
  void clear() { calls_.clear(); }

 private:
  static constexpr uint16_t controller_port = 9093;

  // A controller that does not know the feature decides as if no broker had it.
  static Bytes without_default_copies(BytesView body, int16_t version) {
    auto request =
        wire::decode_exactly<wire::BrokerRegistrationRequest>(version, body, wire::DecodeMode::LENIENT).value();
    std::erase_if(request.features, [](const auto& feature) { return feature.name == image::default_copies_feature; });
    return wire::encode_to_bytes(request, version).value();
  }

  void finish(uint64_t number, Result<Bytes> response) {
    auto call = calls_.extract(number);
    if (call.empty()) return;
    process_.post([done = std::move(call.mapped().second), response = std::move(response)]() mutable {
      done(std::move(response));
    });
  }

  BrokerProcess& process_;
  std::map<uint64_t, std::pair<io::Endpoint, Callback>> calls_;
  uint64_t last_call_ = 0;
};

BrokerProcess::BrokerProcess(Environment& environment, Node& observer, DataDisk& disk, config::ServerConfigPtr config,
                             std::function<void(const std::string&)> failed)
    : environment_(environment),
      observer_(observer),
      disk_(disk),
      open_files_(disk, {.capacity = environment.plan.open_files, .protection_of = log::protection_of}),
      config_(std::move(config)),
      log_files_(environment.plan.open_files > 0 ? static_cast<io::FileSystem&>(open_files_) : disk, observer.clock(),
                 write_behind_options(environment, disk, config_->log_dirs),
                 config_->values.boolean("castellan.log.write.behind.enable")),
      failed_(std::move(failed)),
      loop_(environment.schedule.lane({microseconds(1), microseconds(60)}, environment.random)),
      channel_(std::make_unique<Channel>(*this)),
      reactors_(std::make_unique<BrokerReactors>(
          environment.schedule, environment.random, environment.plan.reactors, *channel_,
          BrokerReactors::Owner{.run = std::bind_front(&BrokerProcess::run_on_reactor, this),
                                .tick = [this](size_t reactor) { broker_->tick(reactor); },
                                .before_lock = std::bind_front(&BrokerProcess::before_lock, this)})),
      connections_(environment, *this,
                   [this](broker::RequestPtr request, io::Placement& placement) {
                     reactors_->handle(*broker_, std::move(request), placement);
                   }),
      helper_(std::make_unique<Thread>(*this, "helper")),
      cleaner_(std::make_unique<Thread>(*this, "cleaner")),
      reader_(std::make_unique<Thread>(*this, "reader")),
      recovery_(std::make_unique<Thread>(*this, "recovery")) {
  controller_ = std::make_unique<node::ActiveController>(
      observer_.metadata(), *this, *channel_, [this](const io::Endpoint& leader) { channel_->keep_only(leader); },
      observer_.clock(),
      node::ActiveController::Limits{config_->milliseconds("request.timeout.ms"),
                                     config_->milliseconds("controller.socket.timeout.ms")});
  broker::Options options;
  options.server = config_;
  options.cluster_id = Node::cluster_id;
  options.incarnation = IncarnationId{environment_.random.uuid()};
  options.seed = environment_.random.next();
  options.advertised_listeners = config_->advertised_broker_listeners;
  options.metadata_current_as_of = [this](Offset applied) { return observer_.metadata().current_as_of(applied); };
  if (environment_.plan.tiered)
    options.remote_storage = store_.emplace(environment_, observer_.id(), alive_).settings();
  broker::Surroundings surroundings{.files = observed_files_,
                                    .clock = observer_.clock(),
                                    .loop = *this,
                                    .workers = *helper_,
                                    .controller = *controller_,
                                    .brokers = *channel_,
                                    .readers = reader_.get(),
                                    .cleaners = cleaner_.get(),
                                    .recovery = recovery_.get(),
                                    .threads = std::bind_front(&BrokerProcess::thread, this)};
  surroundings.keeps_reserve = true;
  surroundings.write_behind = log_files_.write_behind();
  reactors_->add_to(surroundings);
  broker_ = std::make_unique<broker::Broker>(std::move(surroundings), std::move(options));
  disk_.before_operation = std::bind_front(&BrokerProcess::before_file_operation, this);
  observed_files_.before_truncation = std::bind_front(&BrokerProcess::before_truncation, this);
  observed_files_.before_rename = [this](const std::string& from, const std::string& to) {
    if (*alive_ && environment_.before_rename) environment_.before_rename(observer_.id(), from, to);
  };
}

// Queued work first: it may own parts of the broker.
BrokerProcess::~BrokerProcess() {
  halt();
  disk_.before_operation = nullptr;
  if (images_) observer_.metadata().remove_reader(images_.get());
  if (store_) store_->close();
  loop_.reset();
  reactors_->stop();
  reactors_->end_handler();
  for (const auto& [name, more] : more_threads_) more->clear();
  channel_->clear();
  for (Thread* thread : {helper_.get(), cleaner_.get(), reader_.get(), recovery_.get()}) thread->clear();
}

void BrokerProcess::start() {
  environment_.running_broker = observer_.id();
  if (const auto opened = broker_->open_directories(); !opened) return failed_(opened.error().message);
  observer_.metadata().on_view_changed([this, alive = alive_](const quorum::QuorumView& view) {
    if (*alive) controller_->on_view(view);
  });
  images_ = std::make_unique<quorum::ImageReader>([this] { post([this] { on_image(); }); });
  observer_.metadata().add_reader(images_.get());
  post([this] { broker_->start([] {}, failed_); });
}

void BrokerProcess::on_image() {
  const auto image = images_->take();
  if (!image) return;
  for (const auto& [id, topic] : image->topics.by_id) seen_topics_.insert(id);
  broker_->on_image(image, [this, image] {
    if (Published<broker::Broker::State>::Reader(broker_->published())->image->last_offset < image->last_offset)
      environment_.report.violate("image on every reactor", "broker {} has applied an image that only reactor 0 has",
                                  observer_.id());
    images_->applied(*image);
    controller_->on_image(image->last_offset);
  });
}

void BrokerProcess::stop(std::function<void()> done) {
  stopping_ = true;
  post([this, done = std::move(done)] { broker_->begin_shutdown(done); });
}

void BrokerProcess::halt() {
  *alive_ = false;
  connections_.close();
}

void BrokerProcess::pause_until(MonotonicTime time) {
  paused_until_ = std::max(paused_until_, time);
  stalled_until_ = std::max(stalled_until_, time);
  loop_->hold_until(time);
  reactors_->hold_all_until(time);
}

bool BrokerProcess::is_behind() const {
  return log_files_.write_behind() && log_files_.write_behind()->is_any_behind();
}

bool BrokerProcess::has_grouped_writes() const {
  return log_files_.write_behind() && log_files_.write_behind()->has_any_group();
}

bool BrokerProcess::is_idle() const { return !loop_->has_work() && !reactors_->have_work() && !reader_->is_busy(); }

void BrokerProcess::receive(quorum::MetadataRequest request, quorum::MetadataNode::Reply reply) {
  post([this, request = std::move(request), reply = std::move(reply)]() mutable {
    connections_.receive(std::move(request), std::move(reply));
  });
}

void BrokerProcess::post(Task task) {
  if (!*alive_) return;
  loop_->post([this, task = std::move(task)] {
    run_on_reactor(task);
    reactors_->end_handler();
  });
}

void BrokerProcess::set_on_loop(bool on_loop) {
  on_loop_ = on_loop;
  io::WriteBehindFiles::set_event_loop(on_loop);
}

void BrokerProcess::run_on_reactor(const Task& task) {
  if (!*alive_) return;
  environment_.running_broker = observer_.id();
  set_on_loop(true);
  locks_of_task_ = 0;
  const bool had_grouped_writes = has_grouped_writes();
  task();
  set_on_loop(false);
  if (!had_grouped_writes && has_grouped_writes()) environment_.coverage.count(Feature::grouped_writes);
}

// The other reactors, and all the rest of the world, run between two holds of a partition's lock.
void BrokerProcess::before_lock(size_t reactor) {
  const Plan& plan = environment_.plan;
  if (plan.preempted_api && plan.preempted_api != reactors_->api_in_handler()) return;
  // Before its first lock a task has seen little that could change. Reactor 0 has the heartbeats too.
  const bool is_rare = locks_of_task_++ == 0 || reactor == 0 || environment_.calm;
  if (!environment_.can_interleave() || !environment_.random.chance(plan.preemption / (is_rare ? 20 : 1))) return;
  const Duration time = microseconds(environment_.random.between(1, plan.max_preemption_ms * 1000));
  const MonotonicTime until = environment_.schedule.now() + time + Duration(1);
  if (reactor == 0) loop_->hold_until(until);
  else reactors_->hold_until(reactor, until);
  stalled_until_ = std::max(stalled_until_, until);
  environment_.coverage.count(Feature::preempted_reactors);
  set_on_loop(false);
  const io::WaitingReads others_may_wait;  // this reactor may be in a read that must not, and all share one thread
  environment_.interleave(time);
  set_on_loop(true);
  locks_of_task_ = 1;
}

// Holds the flushes back at times, while the journal works. A real flush after a truncation is slow too.
void BrokerProcess::before_truncation() {
  if (!environment_.plan.syncs || environment_.calm || !environment_.random.chance(0.5)) return;
  flushes_hang_until_ = environment_.schedule.now() + microseconds(environment_.random.between(1, 300'000));
}

io::Workers* BrokerProcess::thread(std::string_view kind, size_t number) {
  if (number >= reactors_->count() || kind.starts_with("reader")) return nullptr;  // is_idle() knows one reader
  auto& more = more_threads_[{kind, number}];
  if (!more) more = std::make_unique<Thread>(*this, kind);
  return more.get();
}

// As net::Reactor::arm: one alarm, at the earliest time asked for since it last rang.
void BrokerProcess::wake_at(MonotonicTime due) {
  if (due >= alarm_) return;
  alarm_ = due;
  environment_.schedule.after(std::max<Duration>(due - environment_.schedule.now(), {}), [this, alive = alive_, due] {
    if (!*alive || alarm_ != due) return;
    alarm_ = MonotonicTime::never();
    post([this] {
      controller_->tick(environment_.schedule.now());
      broker_->tick();
      wake_at(controller_->next_deadline());
    });
  });
}

void BrokerProcess::before_file_operation(FileOperation operation, FileKind kind) {
  Prng& random = environment_.random;
  // The hooks of these two sync on the loop, but the faults are to be found by the harm that they do.
  const bool may_sync = stopping_ || planted(Fault::retention_needs_space) || planted(Fault::markers_dropped_at_once);
  if (operation == FileOperation::sync && on_loop_ && !may_sync && broker_->not_ready_because().empty())
    environment_.report.violate("no sync on the loop", "broker {} syncs on its event loop", observer_.id());
  const bool slow = operation == FileOperation::sync && sync_time_max > Duration::zero();
  if (!slow && !(running_thread_ && random.chance(environment_.plan.interleaving))) return;
  const Duration time =
      slow ? Duration(random.between(0, sync_time_max.count())) : microseconds(random.between(20, 3000));
  const MonotonicTime now = environment_.schedule.now();
  if (slow) stalled_until_ = std::max(stalled_until_, now + time);
  if (!running_thread_) return loop_->hold_until(now + time);
  // The files of a log directory are written under a mutex, which this thread would wait for in vain.
  // So are the cache of remote segments, and the names that the cache of open files claims.
  const bool may_claim_name =
      environment_.plan.open_files > 0 && (operation == FileOperation::open || operation == FileOperation::list ||
                                           operation == FileOperation::remove || operation == FileOperation::rename);
  const bool may_hold_lock = may_claim_name || kind == FileKind::log_directory ||
                             kind == FileKind::log_directory_file || kind == FileKind::remote_cache;
  // A task runs at one instant, so hundreds of its syncs could be slow although the disk would have recovered
  // meanwhile.
  constexpr std::chrono::seconds slow_task_max{20};
  Thread* thread = std::exchange(running_thread_, nullptr);
  if (!may_hold_lock && environment_.interleave(time)) environment_.coverage.count(Feature::interleaved_steps);
  else if (slow) thread->delay = std::min<Duration>(thread->delay + time, slow_task_max);
  stalled_until_ = std::max(stalled_until_, now + thread->delay);
  running_thread_ = thread;
}

}  // namespace castellan::sim::cluster
