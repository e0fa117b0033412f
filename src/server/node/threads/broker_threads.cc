// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/threads/broker_threads.h"

#include "common/logging/logger.h"
#include "server/node/descriptors.h"
#include "server/node/threads/usable_cpus.h"

namespace castellan::node {

size_t reactor_count(const config::ServerConfig& config) {
  constexpr size_t max_by_default = 64;
  if (!config.is_broker) return 1;
  const auto configured = static_cast<size_t>(config.values.integer("castellan.reactors"));
  return configured > 0 ? configured : std::min(usable_cpus(), max_by_default);
}

// The broker gets it before the reactor exists, and uses it only after the balancer has sent work there.
class BrokerThreads::OtherReactor final : public io::Loop, public io::Channel {
 public:
  void attach(net::Reactor& reactor, net::TcpChannelOptions options) {
    reactor_ = &reactor;
    options.post = [&reactor](const Task& work) {
      reactor.turns().run(work, [] { return "a response of another broker"; });
    };
    channel_ = std::make_unique<net::TcpChannel>(reactor, std::move(options));
  }
  void close() { channel_->close(); }

  void post(Task task) override { reactor_->post(std::move(task)); }
  void defer(Task task) override { reactor_->defer(std::move(task)); }
  void defer_behind_input(Task task) override { reactor_->defer_behind_input(std::move(task)); }
  void after_handler(Task task) override { reactor_->turns().after_handler(std::move(task)); }
  void run_timed(const Task& task) override { reactor_->turns().run(task); }
  void wake_at(MonotonicTime due) override { reactor_->arm(due); }
  void send(const io::Endpoint& to, int16_t api_key, int16_t api_version, Bytes body, Duration timeout,
            Callback done) override {
    channel_->send(to, api_key, api_version, std::move(body), timeout, std::move(done));
  }

 private:
  net::Reactor* reactor_ = nullptr;
  std::unique_ptr<net::TcpChannel> channel_;
};

BrokerThreads::BrokerThreads(net::Reactor& main, const config::ServerConfig& config, const io::Clock& clock,
                             uint64_t seed)
    : clock_(clock),
      pool_(main, {.size = reactor_count(config),
                   .random_seed =
                       config.values.boolean("castellan.reactors.random.moves") ? std::optional(seed) : std::nullopt,
                   .descriptor_limit = descriptor_shares().clients,
                   .adapts_to_contention = config.values.integer("castellan.reactors") == 0,
                   .prepare = std::bind_front(&BrokerThreads::prepare, this)}) {
  for (size_t i = 1; i < pool_.size(); ++i) others_.push_back(std::make_unique<OtherReactor>());
}

BrokerThreads::~BrokerThreads() {
  stop_reactors();
  stop_workers();
}

void BrokerThreads::add_to(broker::Surroundings& surroundings, net::TcpChannelOptions channel) {
  channel_options_ = std::move(channel);
  surroundings.threads = std::bind_front(&BrokerThreads::worker, this);
  surroundings.balancer = &pool_.balancer();
  surroundings.reactor_0_busy_since = [&turns = pool_.find(0)->turns()] { return turns.running_since(); };
  for (const auto& other : others_) surroundings.other_reactors.push_back({other.get(), other.get()});
}

void BrokerThreads::prepare(size_t index, net::Reactor& reactor) {
  others_[index - 1]->attach(reactor, channel_options_);
  reactor.post([this, index, &reactor] { on_started(index, reactor); });
  reactor.on_alarm([this, index] { on_alarm(index); });
}

io::Workers* BrokerThreads::worker(std::string_view kind, size_t number) {
  const std::string name = fmt::format("{}-{}", kind, number);
  const std::lock_guard lock(mutex_);
  if (workers_stopped_) return nullptr;
  const auto [entry, is_new] = workers_.try_emplace(name);
  if (!is_new) return entry->second.get();
  try {
    auto thread = std::make_unique<WorkerThread>(name);
    thread->start(clock_);
    entry->second = std::move(thread);
  } catch (const std::system_error& error) {
    logging::server.warn("thread {} cannot start: {}. Others do its work. Raise the limit of threads", name,
                         error.what());
  }
  return entry->second.get();
}

void BrokerThreads::stop_reactors() {
  pool_.stop([this](size_t index) { others_[index - 1]->close(); });
}

void BrokerThreads::stop_workers() {
  {
    const std::lock_guard lock(mutex_);
    workers_stopped_ = true;
  }
  for (const auto& [name, thread] : workers_) {
    if (thread) thread->stop();
  }
}

}  // namespace castellan::node
