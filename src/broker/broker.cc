// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/broker.h"

#include <spdlog/spdlog.h>

#include "broker/api_table.h"
#include "broker/membership/handover.h"
#include "broker/membership/lease.h"
#include "broker/membership/lifecycle.h"
#include "broker/observability/metrics.h"
#include "broker/observability/metrics_sample.h"
#include "broker/own_request.h"
#include "broker/processor.h"
#include "broker/produce/producer_ids.h"
#include "broker/quotas.h"
#include "broker/produce/refused_batches.h"
#include "broker/fetch/shared_fetch_sessions.h"
#include "broker/state_limit.h"
#include "broker/tier/remote_log_manager.h"
#include "broker/topic_creation.h"
#include "common/base/planted_fault.h"
#include "common/config/alter.h"
#include "coordinator/service/groups.h"
#include "coordinator/service/peers.h"
#include "coordinator/service/share_persister.h"
#include "coordinator/service/share_states.h"
#include "coordinator/service/transaction_verifier.h"
#include "coordinator/service/transactions.h"
#include "broker/share_fetch/share_partition_manager.h"
#include "replica/fetcher/replication.h"
#include "metadata/authorizer/authorizer.h"
#include "replica/manager/maintenance/compaction.h"
#include "replica/manager/moves/directory_balancer.h"
#include "replica/manager/maintenance/maintenance.h"
#include "replica/manager/replica_manager.h"
#include "replica/manager/maintenance/scrub.h"
#include "broker/client_metrics/client_metrics.h"

namespace castellan::broker {

namespace {

// `first` is thread 0, unless the kind has one of its own.
io::ParallelWorkers::Threads threads_of(const Surroundings& surroundings, std::string_view kind, io::Workers* first) {
  return [more = surroundings.threads, kind, first, &workers = surroundings.workers](size_t number) {
    io::Workers* thread = number == 0 ? first : nullptr;
    if (!thread && more) thread = more(kind, number);
    return !thread && number == 0 ? &workers : thread;
  };
}

std::unique_ptr<store::DirectoryThreads> directory_threads_of(const Surroundings& surroundings, const config::ServerConfig& server) {
  if (!surroundings.threads) return nullptr;
  return std::make_unique<store::DirectoryThreads>(server.log_dirs, [&](std::string name, store::DiskWork work) {
    io::Workers* shared = work == store::DiskWork::cold_read && surroundings.readers ? surroundings.readers : &surroundings.workers;
    return [more = surroundings.threads, name = std::move(name), shared](size_t number) {
      io::Workers* thread = more(name, number);
      return !thread && number == 0 ? shared : thread;
    };
  });
}

// A chosen default of the cluster overrides each broker's file. With ELR, the first controller stores the value of its own file there.
void warn_if_min_isr_is_shadowed(const config::ServerConfig& file, const config::ServerConfig& effective, const config::ConfigMap& own_dynamic) {
  constexpr config::IntegerKey key = "min.insync.replicas";
  const int64_t wanted = file.values.integer(key), actual = effective.values.integer(key);
  if (actual == wanted || !file.given.contains(key) || own_dynamic.contains(key)) return;
  spdlog::warn("{0}={1} in this broker's file has no effect, because the cluster's dynamic default is {2}. To change that, run: "
               "kafka-configs.sh --bootstrap-server HOST:PORT --alter --entity-type brokers --entity-default --add-config {0}={1}",
               key, wanted, actual);
}

}  // namespace

Broker::Broker(Surroundings surroundings, Options options)
    : options_(std::move(options)),
      own_registry_(options_.metrics ? nullptr : std::make_unique<metrics::Registry>()),
      cleaners_(threads_of(surroundings, "cleaner", surroundings.cleaners)),
      log_loaders_(threads_of(surroundings, "recovery", surroundings.recovery)),
      directory_threads_(directory_threads_of(surroundings, *options_.server)),
      context_{.files = surroundings.files,
               .clock = surroundings.clock,
               .loop = surroundings.loop,
               .workers = surroundings.workers,
               .readers = surroundings.readers ? *surroundings.readers : surroundings.workers,
               .cleaners = cleaners_,
               .log_loaders = log_loaders_,
               .controller = surroundings.controller,
               .node_id = options_.server->node_id,
               .static_settings = options_.server,
               .settings = options_.server,
               .metadata = std::make_shared<image::Image>(),
               .prng = Prng(options_.seed),
               .metrics = store::Metrics(options_.metrics ? *options_.metrics : *own_registry_),
               .recovery = surroundings.recovery,
               .before_lock = surroundings.before_lock,
               .keeps_reserve = surroundings.keeps_reserve,
               .write_behind = surroundings.write_behind,
               .directory_threads = directory_threads_.get(),
               .is_in_memory = options_.is_in_memory,
               .may_start_threads = surroundings.may_start_threads,
               .journal_id = options_.journal_id,
               .cleaner_bytes = options_.cleaner_bytes},
      metrics_(std::make_unique<Metrics>(options_.metrics ? *options_.metrics : *own_registry_)),
      client_metrics_(std::make_unique<client_metrics::ClientMetrics>(options_.metrics ? *options_.metrics : *own_registry_,
                                                                 static_cast<int32_t>(server().values.integer("telemetry.max.bytes")))),
      replica_listener_(make_replica_listener()),
      partitions_(std::make_unique<store::ReplicaManager>(context_, *replica_listener_, 1 + surroundings.other_reactors.size())),
      peers_(std::make_unique<coordinator::Peers>(context_, surroundings.brokers, [this](int16_t key, int16_t version, Bytes body, auto done) {
        handle(own_request(static_server().inter_broker_listener_name, key, version, std::move(body), std::move(done)));
      })),
      share_persister_(std::make_unique<coordinator::SharePersister>(context_, *peers_)),
      share_states_(std::make_unique<coordinator::ShareStates>(context_, *partitions_, options_.metrics ? *options_.metrics : *own_registry_)),
      transactions_(std::make_unique<coordinator::Transactions>(context_, *partitions_, *peers_, [this](auto done) { producer_ids_->next(std::move(done)); })),
      transaction_verifier_(std::make_unique<coordinator::TransactionVerifier>(context_, *partitions_, *peers_, *transactions_,
                                                                               options_.metrics ? *options_.metrics : *own_registry_)),
      groups_(std::make_unique<coordinator::Groups>(context_, *partitions_, *peers_, *share_persister_, options_.metrics ? *options_.metrics : *own_registry_)),
      refused_batches_(std::make_unique<RefusedBatches>()),
      fetch_sessions_(std::make_unique<SharedFetchSessions>(
          static_cast<size_t>(options_.server->values.integer("max.incremental.fetch.session.cache.slots")), context_.prng.next(), options_.fetch_session_bytes)),
      queues_(std::make_unique<share_fetch::SharePartitionManager>(share_fetch::Surroundings{
          context_, *partitions_, *peers_, *share_persister_, share_fetch::Metrics(options_.metrics ? *options_.metrics : *own_registry_)}, options_.fetch_session_bytes / 4)),
      lifecycle_(std::make_unique<Lifecycle>(*this)),
      maintenance_(std::make_unique<store::Maintenance>(context_, *partitions_)),
      compaction_(std::make_unique<store::Compaction>(context_, *partitions_, *maintenance_)),
      moves_(std::make_unique<store::DirectoryMoves>(context_, *partitions_)),
      directory_balancer_(std::make_unique<store::DirectoryBalancer>(context_, *partitions_, *moves_)),
      lease_(std::make_unique<Lease>(*this)),
      handover_(std::make_unique<Handover>(*this)),
      producer_ids_(std::make_unique<ProducerIds>(*this)),
      topic_creation_(std::make_unique<TopicCreation>(*this)),
      scrub_(std::make_unique<store::Scrub>(context_, *partitions_)),
      quotas_(std::make_unique<Quotas>(context_.clock, *options_.server,
                                       options_.metrics ? *options_.metrics : *own_registry_)),
      authorizer_(security::Authorizer::configured(*options_.server)),
      published_({context_.metadata, context_.settings, authorizer_}) {
  make_processors(surroundings);
  if (options_.remote_storage) make_remote_logs(surroundings);
  coordinators_.push_back(share_states_.get());
  coordinators_.push_back(transactions_.get());
  coordinators_.push_back(groups_.get());
  replication_->isr_changes().on_fenced_leader_epoch = [this] {
    if (lease_->end()) lifecycle_->hurry();
  };
}

Broker::~Broker() = default;

void Broker::make_processors(const Surroundings& surroundings) {
  processors_.push_back(std::make_unique<Processor>(*this, nullptr));
  fetcher::FetchReactors fetch_reactors{.all = {{&processor(0).partitions(), &surroundings.brokers}}};
  for (const Surroundings::Reactor& reactor : surroundings.other_reactors) {
    std::unique_ptr<store::Context> own(new store::Context{.files = context_.files,
                                                           .clock = context_.clock,
                                                           .loop = *reactor.loop,
                                                           .workers = context_.workers,
                                                           .readers = context_.readers,
                                                           .cleaners = cleaners_,
                                                           .log_loaders = log_loaders_,
                                                           .controller = context_.controller,
                                                           .node_id = context_.node_id,
                                                           .static_settings = context_.static_settings,
                                                           .settings = context_.settings,
                                                           .metadata = context_.metadata,
                                                           .prng = Prng(options_.seed + processors_.size()),
                                                           .metrics = context_.metrics,
                                                           .before_lock = reactor.before_lock,
                                                           .write_behind = context_.write_behind,
                                                           .directory_threads = directory_threads_.get()});
    processors_.push_back(std::make_unique<Processor>(*this, std::move(own), surroundings.reactor_0_busy_since));
    fetch_reactors.all.push_back({&processors_.back()->partitions(), reactor.brokers});
    fetch_reactors.balancer = surroundings.balancer;
  }
  for (const ValidationTier& tier : validation_tiers) validators_.emplace_back(threads_of(surroundings, tier.threads, nullptr)).set_threads(processors_.size());
  replication_ = std::make_unique<fetcher::Replication>(context_, *partitions_, std::move(fetch_reactors),
                                                            options_.metrics ? *options_.metrics : *own_registry_);
}

void Broker::make_remote_logs(const Surroundings& surroundings) {
  tier_workers_ = std::make_unique<io::ParallelWorkers>(threads_of(surroundings, "tier", nullptr));
  tier_workers_->set_threads(std::max<size_t>(2, processors_.size()));
  remote_logs_ = std::make_shared<tier::RemoteLogManager>(
      tier::Surroundings{.context = context_,
                         .partitions = *partitions_,
                         .peers = *peers_,
                         .workers = *tier_workers_,
                         .registry = options_.metrics ? *options_.metrics : *own_registry_,
                         .create_topic = [this](TopicCreation::Topic topic) { topic_creation_->create_for_broker(std::move(topic)); },
                         .has_lease = [this] { return lease_->is_held(now()); },
                         .cluster_id = options_.cluster_id},
      options_.remote_storage);
  partitions_->set_remote_tier(remote_logs_.get());
}

void Broker::publish() {
  published_.set({context_.metadata, context_.settings, authorizer_, stopped_});
  processor(0).refresh();  // or it would keep the old image in memory until its next request
}

void Broker::set_recovery_threads() {
  log_loaders_.set_threads(static_cast<size_t>(server().values.integer("num.recovery.threads.per.data.dir")) * server().log_dirs.size());
}

Result<void> Broker::open_directories() { return partitions_->logs().open(); }

void Broker::start(std::function<void()> ready, std::function<void(std::string)> failed) {
  failed_ = failed;
  for (auto* coordinator : coordinators_) coordinator->configure();
  lifecycle_->start(std::move(ready), std::move(failed));
}

void Broker::on_image(ImagePtr image, std::function<void()> applied) {
  if (stopped_) return;
  if (auto newest = options_.authorizer ? options_.authorizer() : authorizer_; newest != authorizer_) {
    authorizer_ = std::move(newest);
    publish();
  }
  if (applying_) {
    next_image_ = std::move(image);
    next_applied_ = std::move(applied);
    return;
  }
  // Before its registration, the node may give up a snapshot that the quorum's leader does not have.
  if (following_ && image->last_offset < context_.metadata->last_offset) return applied();
  applying_ = true;
  const ImagePtr before = std::exchange(context_.metadata, std::move(image));
  const ImagePtr now = context_.metadata;
  const bool settings_changed = apply_dynamic_settings(*before);
  if (!planted(Fault::image_published_late)) publish();
  set_recovery_threads();
  if (!before->configs.resources.same_version(now->configs.resources)) apply_subscriptions();
  if (!before->client_quotas.same_version(now->client_quotas)) {
    quotas_->on_changed(*now);
    if (options_.quotas_changed) options_.quotas_changed(*now, server());
  }
  // Until this node's registration is in it, the metadata says nothing about what this broker keeps.
  const auto* self = now->cluster.broker(node_id());
  if (!following_ && (!self || self->incarnation_id != options_.incarnation)) return on_applied(applied);
  const bool first = !std::exchange(following_, true);
  for (auto* coordinator : coordinators_) coordinator->configure();
  groups_->on_image(first ? nullptr : before.get(), *now);
  partitions_->on_image(first ? nullptr : before, now, [this, first, settings_changed, applied = std::move(applied)] {
    if (settings_changed) {
      partitions_->on_settings_changed();
      replication_->on_settings_changed();
      compaction_->on_settings_changed();
    }
    replication_->on_image();
    queues_->on_image();
    if (remote_logs_) remote_logs_->on_image();
    if (first) {
      replication_->on_settings_changed();  // they may have changed before this broker registered
      maintenance_->start();
      compaction_->start();
      scrub_->start();
      replication_->start();
      if (remote_logs_) remote_logs_->start();
      for (const auto& [partition, directory] : partitions_->logs().unfinished_moves()) {
        if (auto* found = partitions_->find(partition.topic, partition.partition).partition) moves_->begin(*found, directory);
      }
    }
    if (first || settings_changed) {
      directory_balancer_->on_settings_changed();
      warn_if_min_isr_is_shadowed(*options_.server, server(), this->image().configs.of_broker(node_id()));
    }
    on_applied(applied);
  });
}

void Broker::on_applied(const std::function<void()>& applied) {
  applying_ = false;
  applied_offset_ = image().last_offset;
  lease_->on_image();
  if (following_ && !stopped_) handover_->on_image();
  if (following_) lifecycle_->on_image();
  else lifecycle_->on_image_before_registration();
  // A broker in a controlled shutdown waits until all others have read the last of its changes, which may be in any image.
  const auto is_leaving = [](const auto& entry) { return entry.value.in_controlled_shutdown && !entry.value.fenced; };
  if (std::ranges::any_of(image().cluster.brokers, is_leaving)) lifecycle_->hurry();
  applied();
  if (planted(Fault::image_published_late)) deadlines().add(now().monotonic + std::chrono::milliseconds(20), [this] { publish(); });
  if (auto next = std::exchange(next_image_, nullptr)) on_image(std::move(next), std::exchange(next_applied_, nullptr));
}

bool Broker::apply_dynamic_settings(const image::Image& before) {
  const auto& cluster = image().configs.of_cluster();
  const auto& own = image().configs.of_broker(node_id());
  if (cluster == before.configs.of_cluster() && own == before.configs.of_broker(node_id())) return false;
  const auto cordoned = partitions_->directories().cordoned_ids();
  context_.settings = std::make_shared<config::ServerConfig>(options_.server->with_dynamic(cluster, own));
  for (size_t i = options_.server->warnings.size(); i < server().warnings.size(); ++i) {
    context_.metrics.metadata_errors.add();
    spdlog::warn("{}", server().warnings[i]);
  }
  for (auto* coordinator : coordinators_) coordinator->configure();
  if (partitions_->directories().cordoned_ids() != cordoned) lifecycle_->hurry();
  if (options_.settings_changed) options_.settings_changed(server());
  return true;
}

void Broker::apply_subscriptions() {
  constexpr auto type = static_cast<int8_t>(config::ResourceType::CLIENT_METRICS);
  const auto& resources = image().configs.resources;
  client_metrics::SubscriptionSettings settings;
  for (auto at = resources.lower_bound(image::ConfigResource{type, ""}); at != resources.end(); ++at) {
    const auto& [resource, shared] = *at;
    if (resource.type != type) break;
    settings[resource.name] = image().configs.of(resource);
  }
  for (const auto& warning : client_metrics_->subscribe(std::move(settings))) spdlog::warn("{}", warning);
}

void Broker::handle(RequestPtr request) {
  Processor& here = processor(request->reactor);
  here.refresh();
  if (here.is_stopped()) {
    if (here.is_reactor_0()) return dropped_.push_back(std::move(request));
    return here.pass_to_reactor_0([this, request = std::move(request)](Processor&) { dropped_.push_back(request); });
  }
  const auto* api = find_api(static_cast<int16_t>(request->start().api->key));
  if (!api) return request->close(fmt::format("{} is not served here", request->start().api->name));
  if (const auto served = served_versions(*api, here.server()); request->start().version_supported && !served.contains(request->version())) {
    return request->close(fmt::format("{} version {} is not served, {} to {} are", request->start().api->name, request->version(),
                                      served.first, served.last));
  }
  if (!quotas_->any()) return api->handle(*this, std::move(request));
  const auto charge = request->charge = quotas_->open(*request);
  api->handle(*this, std::move(request));
  if (charge) charge->on_handled();
}

const StateLimit* Broker::reached_state_limit() const {
  return options_.state_limit && options_.state_limit->is_reached() ? options_.state_limit : nullptr;
}

void Broker::on_closed(uint64_t connection) {
  quotas_->on_closed(connection);
  client_metrics_->on_closed(connection);
  // A connection may close while a response is being sent.
  context_.loop.defer([this, connection] {
    if (!stopped_) queues_->on_closed(connection);
  });
}

void Broker::on_controller_disconnected() {
  if (stopped_ || planted(Fault::lease_survives_disconnect)) return;
  if (lease_->end()) lifecycle_->hurry();
}

// A new controller may fence this broker at once. Its first heartbeat should not wait for a backoff either.
void Broker::on_controller_changed() {
  if (stopped_) return;
  lease_->end();
  lifecycle_->on_controller_changed();
}

void Broker::tick(size_t reactor) { processor(reactor).tick(); }

void Broker::update_metrics(std::function<void(MetricsSample)> done) {
  client_metrics_->expire(now().monotonic);
  quotas_->update_metrics();
  queues_->update_metrics();
  replication_->update_metrics();
  sample_metrics(*this, *compaction_, std::move(done));
}

std::string Broker::not_ready_because() const { return stopped_ ? "the broker has stopped" : lifecycle_->not_ready_because(); }

void Broker::when_workers_are_idle(const std::function<void()>& then) {
  const auto after_helper = [this, then] { context_.workers.run([this, then] { context_.loop.post(then); }); };
  const auto after_syncs = [this, after_helper] { directory_threads_ ? directory_threads_->when_idle(after_helper) : after_helper(); };
  log_loaders_.when_idle([this, after_syncs] { context_.recovery_workers().run([this, after_syncs] { cleaners_.when_idle(after_syncs); }); });
}

void Broker::begin_shutdown(std::function<void()> done) {
  // The controller changes each partition of this broker, and confirms only when all other brokers have applied that.
  constexpr std::chrono::microseconds time_per_replica{250};
  const auto timeout = server().milliseconds("controller.quorum.request.timeout.ms") * 2 +
                       time_per_replica * static_cast<int64_t>(image().topics.of_broker(node_id()).size());
  lifecycle_->leave(
      [this, done = std::move(done)] {
        stopped_ = true;
        publish();
        validations_cancelled_ = true;
        peers_->stop();
        replication_->stop();
        if (remote_logs_) remote_logs_->stop();
        directory_balancer_->stop();
        moves_->stop();
        maintenance_->stop();
        compaction_->stop();
        scrub_->stop();
        partitions_->stop();
        const auto close_logs = [this, done] {
          // If the controller still has the previous registration, this stop must not cost the place in the ELR.
          const int64_t epoch = context_.broker_epoch;
          partitions_->close(epoch >= 0 ? epoch : partitions_->directories().previous_broker_epoch());
          done();
        };
        // What the workers were given is done before the logs are closed under it.
        if (!options_.close_connections) return when_workers_are_idle(close_logs);
        // Closing many logs blocks the loop for seconds, and a client with old metadata would wait that long. Requests that
        // wait for a sync get their responses first.
        when_workers_are_idle([this, close_logs] { options_.close_connections([this, close_logs] { when_workers_are_idle(close_logs); }); });
      },
      timeout);
}

}  // namespace castellan::broker
