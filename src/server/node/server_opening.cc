// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a server does before it runs: directories, ports, and its parts put together.

#include <spdlog/spdlog.h>

#include "common/metrics/table.h"
#include "log/written_batches.h"
#include "metadata/image/image.h"
#include "system/io/posix/posix_file_system.h"
#include "metadata/quorum/zookeeper_migration.h"
#include "server/node/listeners/broker_listener.h"
#include "server/node/listeners/client_limits.h"
#include "server/node/listeners/controller_listener.h"
#include "server/node/descriptors.h"
#include "server/node/listeners/host_names.h"
#include "server/node/security/closed_directories.h"
#include "server/node/server.h"
#include "server/node/threads/usable_memory.h"
#include "server/node/logging/server_log.h"
#include "replica/manager/replica_manager.h"
#include "system/io/posix/volume_limits.h"
#include "system/io/space_limited_files.h"

namespace castellan::node {

constexpr auto heartbeat_key = static_cast<int16_t>(wire::ApiKey::BROKER_HEARTBEAT);
constexpr double fsync_bounds[] = {0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10};

static bool can_group_writes(const std::string& directory) {
  if (io::is_free_space_reliable(directory)) return true;
  logging::server.info("small appends to {} cost more CPU time, because it may have a quota, or is not on ext4 or XFS", directory);
  return false;
}

static io::OpenFileCache::Options open_file_options() {
  const auto capacity = static_cast<size_t>(descriptor_shares().open_files());
  const auto on_full = [capacity] {
    spdlog::info("partitions use more than {} files, so the least recently used ones are closed. A higher limit of open files "
                 "(ulimit -n, LimitNOFILE) saves that work", capacity);
  };
  return {.capacity = capacity, .protection_of = log::protection_of, .on_full = on_full};
}

Server::Server(const config::ServerConfig& config, config::ConfigMap unresolved)
    : config_(std::make_shared<config::ServerConfig>(config)),
      unresolved_(std::move(unresolved)),
      files_(io::make_posix_file_system(INT_MAX, &metrics_.histogram(metric::castellan_fsync_seconds, fsync_bounds, {{"log", "metadata"}}))),
      partition_files_(io::make_posix_file_system(descriptor_shares().partitions,
                                                  &metrics_.histogram(metric::castellan_fsync_seconds, fsync_bounds, {{"log", "partitions"}}))),
      retention_reserves_(*partition_files_, *config_),
      open_files_(retention_reserves_, open_file_options()),
      clock_(io::make_system_clock()),
      entropy_(io::make_system_entropy()) {}

void Server::limit_controller_listeners(const image::Image& image) {
  const auto& cluster = image.configs.of_cluster();
  const auto& own = image.configs.of_broker(config_->node_id);
  if (cluster == cluster_settings_ && own == own_settings_) return;
  cluster_settings_ = cluster;
  own_settings_ = own;
  quorum_reactor_.post([this, config = config_->with_dynamic(cluster, own)] {
    for (auto& listener : controller_listeners_) {
      auto limits = connection_limits(config, listener->name());
      limits.descriptors = descriptor_shares().controllers;
      listener->set_limits(std::move(limits));
    }
  });
}

void Server::apply_controller_quotas(const image::Image& image) {
  if (quotas_seen_.client_quotas.same_version(image.client_quotas)) return;
  quotas_seen_.client_quotas = image.client_quotas;
  quorum_reactor_.post([this, quotas = quotas_seen_] {
    controller_quotas_.on_changed(broker::limits_request_time(quotas) ? quotas : image::Image());
    controller_sink_.wants_network_time = controller_quotas_.any();
    limit_addresses(controller_address_rates_, quotas, *config_);
  });
}

// What others are told: an empty host is this machine, a port of 0 the one that was bound.
std::vector<config::Listener> Server::advertised(const std::vector<config::Listener>& listeners) const {
  std::vector<config::Listener> told = listeners;
  for (auto& listener : told) {
    if (listener.host.empty()) listener.host = own_host_name();
    const auto bound = bound_ports_.find(listener.name);
    if (listener.port == 0 && bound != bound_ports_.end()) listener.port = bound->second;
  }
  return told;
}

Result<void> Server::open() {
  TRY_VOID(config_->check_supported());
  TRY_VOID(quorum::check_no_zookeeper_migration(*files_, *config_));
  std::vector<std::string> warnings = config_->warnings;
  remote_files_ = io::make_posix_file_system();
  TRY(remote_storage_, open_remote_storage(*config_, *remote_files_, warnings));
  for (const auto& warning : warnings) spdlog::warn("{}", warning);
  TRY(directories_, claim_directories(*files_, *entropy_, *config_, clock_->wall()));
  for (const auto& note : directories_.notes) spdlog::warn("{}", note);
  for (const auto& directory : config_->all_directories()) close_to_other_users(*files_, directory);
  TRY(audit_log_, AuditLog::open(*config_, *clock_, metrics_));
  security_ = std::make_unique<ListenerSecurity>(config_, std::move(unresolved_), *clock_);
  // A node that has never run has no dynamic settings, so a mistake in its file is found before its log is begun.
  const bool has_run = files_->exists(io::join(config_->metadata_log_dir, "__cluster_metadata-0/partition.metadata"));
  if (!has_run) TRY_VOID(security_->load({}, metrics_));
  TRY_VOID(bind_listeners());

  quorum::Options options;
  options.config = config_;
  options.cluster_id = directories_.cluster_id;
  options.directory = config_->metadata_log_dir;
  options.directory_id = directories_.metadata_directory_id;
  for (const auto& listener : advertised(config_->advertised_controller_listeners)) {
    options.controller_listeners[listener.name] = {listener.host, listener.port};
    options.own_addresses.push_back({listener.host, listener.port});
  }
  for (const auto& listener : config_->controller_listeners) {
    const bool is_wildcard = listener.host.empty() || listener.host == "0.0.0.0" || listener.host == "::";
    options.own_addresses.push_back({is_wildcard ? unresolved_host_name() : listener.host, listener.port});
  }
  options.seed = entropy_->next();
  options.metrics = &metrics_;
  // A broker is to know at once what is committed; a standby controller only has to be near.
  if (!config_->is_broker) options.standby_patience = std::chrono::milliseconds(20);
  options.print = printer_for(logging::raft);
  options.print_controller = printer_for(logging::controller);
  options.print_denial = printer_for(logging::authorizer);
  options.decisions = &authorizer_log();
  options.fatal = [this](const std::string& reason) { fail_with(reason); };
  options.published = [this](const image::Image& image) {
    security_->follow(image);
    state_change_log_.follow(image);
    if (!config_->is_controller) return;
    limit_controller_listeners(image);
    apply_controller_quotas(image);
  };
  image::Image logged;
  if (security_->is_needed()) options.logged_access = [&logged](const image::Image& image) { logged = image; };
  quorum_channel_ = std::make_unique<net::TcpChannel>(
      quorum_reactor_, net::TcpChannelOptions{.client_id = fmt::format("raft-client-{}", config_->node_id),
                                              .post = [this](Task work) { raft_.post(std::move(work)); },
                                              .make_transport = security_->towards_controllers(), .handshake_pool = &quorum_logins_});
  counted_quorum_channel_ = std::make_unique<CountedRaftChannel>(*quorum_channel_, metrics_);
  // Snapshots can wait for room, and are large.
  metadata_files_ = std::make_unique<io::ReservedFiles>(
      *files_, io::ReservedFiles::Options{.path = io::join(config_->metadata_log_dir, "castellan.reserve"),
                                          .can_wait = [](const std::string& path) { return path.ends_with(".part"); }});
  quorum::Surroundings surroundings{.files = *metadata_files_,
                                    .clock = *clock_,
                                    .channel = counted_quorum_channel_.get(),
                                    .raft = raft_,
                                    .metadata = metadata_thread_.mailbox(),
                                    .log_sync = sync_thread_.mailbox(),
                                    .workers = worker_thread_.mailbox(),
                                    .snapshots = snapshot_thread_.mailbox(),
                                    .connector = &connector_};
  TRY(metadata_, quorum::MetadataNode::open(surroundings, std::move(options)));
  metadata_files_->keep();
  if (has_run) TRY_VOID(security_->load(logged, metrics_));
  security_->follow(logged);
  security_->check_own_rights(logged);
  controller_sink_.sink =
      std::make_unique<ControllerListener>(*metadata_, quorum_reactor_, worker_thread_.mailbox(), *clock_,
                                           controller_quotas_, *state_limit_, config_, directories_.cluster_id);
  if (config_->is_broker) TRY_VOID(open_broker());
  export_turns();
  if (!observability_->address().empty() && page_access(*config_) != PageAccess::off) {
    page_ = std::make_unique<PageService>(PageService::Parts{
        .config = config_, .cluster_id = directories_.cluster_id,
        .clock = *clock_, .http_reactor = quorum_reactor_,
        .metadata = *metadata_, .towards_controllers = security_->towards_controllers(),
        .towards_brokers = config_->is_broker ? security_->towards_brokers() : nullptr});
  }
  return {};
}

void Server::export_turns() {
  if (broker_) loop_metrics_.add("broker", EventLoopMetrics::Role::broker, reactor_.turns());
  loop_metrics_.add("quorum", EventLoopMetrics::Role::quorum, quorum_reactor_.turns());
  metrics_.on_read([this](metrics::Readings& to) { loop_metrics_.read(to); });
}

void Server::open_heartbeat_keeper() {
  heartbeat_channel_ = std::make_unique<net::TcpChannel>(
      quorum_reactor_, net::TcpChannelOptions{.client_id = fmt::format("broker-{}", config_->node_id),
                                              .post = [](const Task& work) { work(); },
                                              .make_transport = security_->towards_controllers(), .handshake_pool = &quorum_logins_,
                                              .watched = {heartbeat_key, [this] { reactor_.post([this] { broker_->on_controller_disconnected(); }); }}});
  const Duration interval = config_->milliseconds("broker.heartbeat.interval.ms");
  const auto send = [this](const io::ControllerRequest& heartbeat) {
    const auto ignore = [](const Result<Bytes>&) {};
    if (const auto view = metadata_->view(); view.active || view.is_leader) {
      metadata_->handle({.api_key = heartbeat.api_key, .api_version = heartbeat.api_version, .body = heartbeat.body}, ignore);
    } else if (view.leader_endpoint) {
      heartbeat_channel_->send({view.leader_endpoint->host, view.leader_endpoint->port}, heartbeat.api_key, heartbeat.api_version,
                               heartbeat.body, config_->milliseconds("broker.session.timeout.ms") / 2, ignore);
    }
  };
  heartbeat_keeper_ = std::make_unique<HeartbeatKeeper>(*controller_, quorum_reactor_, *clock_, interval, send);
}

Result<void> Server::open_broker() {
  const auto as_turn = [this](const char* what) {
    return [this, what](const Task& work) { reactor_.turns().run(work, [what] { return what; }); };
  };
  broker_channel_ = std::make_unique<net::TcpChannel>(
      reactor_, net::TcpChannelOptions{.client_id = fmt::format("broker-{}", config_->node_id), .post = as_turn("a response of the controller"),
                                       .make_transport = security_->towards_controllers(), .handshake_pool = &quorum_logins_,
                                       .watched = {heartbeat_key, [this] { reactor_.defer([this] { broker_->on_controller_disconnected(); }); }}});
  const net::TcpChannelOptions to_brokers{.client_id = fmt::format("broker-{}-fetcher-0", config_->node_id), .post = as_turn("a response of another broker"),
                                          .connections_max = 1024,  // up to five for each fetcher, and those of coordinator::Peers
                                          .make_transport = security_->towards_brokers(), .handshake_pool = &broker_logins_};
  replica_channel_ = std::make_unique<net::TcpChannel>(reactor_, to_brokers);
  controller_ = std::make_unique<ActiveController>(*metadata_, *this, *broker_channel_, [this](const io::Endpoint& leader) { broker_channel_->keep_only(leader); }, *clock_,
                                                   ActiveController::Limits{.client_patience = config_->milliseconds("request.timeout.ms"),
                                                                            .own_timeout = config_->milliseconds("controller.socket.timeout.ms")});
  metadata_->on_view_changed([this, changes = uint64_t{0}](const quorum::QuorumView& view) mutable {
    controller_->on_view(view);
    if (std::exchange(changes, view.leader_changes) != view.leader_changes) reactor_.post([this] { broker_->on_controller_changed(); });
  });
  open_heartbeat_keeper();
  Prng prng(entropy_->next());
  broker::Options options;
  options.server = config_;
  options.remote_storage = remote_storage_;
  const MemoryLimits memory = memory_limits(*config_, usable_memory());
  options.fetch_session_bytes = memory.fetch_sessions;
  options.cleaner_bytes = memory.cleaner;
  options.state_limit = state_limit_.get();
  if (remote_storage_) remote_storage_->objects.memory_bytes = memory.remote_reads;
  if (remote_storage_) remote_storage_->on_deletion_due = std::bind_front(&RetentionReserves::set_deletion_due, &retention_reserves_);
  options.cluster_id = directories_.cluster_id;
  options.incarnation = IncarnationId{prng.uuid()};
  options.seed = entropy_->next();
  options.journal_id = entropy_->next();
  options.is_in_memory = std::ranges::all_of(config_->log_dirs, io::is_in_memory);
  options.advertised_listeners = broker_endpoints_ = advertised(config_->advertised_broker_listeners);
  state_change_log_.start_with(config_->node_id, options.incarnation);
  open_dynamic_listeners();
  options.authorizer = [this] { return metadata_->authorizer(); };
  options.kraft_version = [this] { return metadata_->view().finalized_kraft_version(); };
  options.active_controller = [this] { return metadata_->view().leader.value_or(no_node); };
  options.metadata_current_as_of = [this](Offset applied) { return metadata_->current_as_of(applied); };
  options.metrics = &metrics_;
  options.settings_changed = [this](const config::ServerConfig& config) {
    for (auto& listener : broker_listeners_) listener->set_limits(connection_limits(config, listener->name()));
    dynamic_listeners_->on_settings(broker_->image().configs.of_broker(config_->node_id));
  };
  options.registration_is_duplicate = [this] {
    // The controller takes the earlier process for dead when an address that has accepted refuses connections
    // (metadata/controller/broker_watch.h). It tries the addresses when it refuses the registration.
    constexpr std::chrono::milliseconds time_for_probe{200};
    for (auto& listener : broker_listeners_) listener->turn_away_after(time_for_probe);
  };
  options.close_connections = [this](const std::function<void()>& closed) { drain_broker_listeners(closed); };
  options.check_settings = [this](const auto& before, const auto& after) { return security_->check(before, after); };
  options.quotas_changed = [this](const image::Image& image, const config::ServerConfig& config) {
    broker_sink_.wants_network_time = broker::limits_request_time(image);
    limit_addresses(broker_address_rates_, image, config);
  };
  log_files_.emplace(open_files_, *clock_, io::WriteBehindFiles::Options{
      .directories = config_->log_dirs, .size_of = io::posix_file_size, .is_closed = io::OpenFileCache::is_closed,
      .is_free_space_reliable = can_group_writes}, config_->values.boolean("castellan.log.write.behind.enable"));
  broker::Surroundings surroundings{.files = log_files_->files(), .clock = *clock_, .loop = *this, .workers = helper_thread_, .controller = *heartbeat_keeper_,
                                    .brokers = *replica_channel_, .cleaners = &cleaner_thread_, .recovery = &recovery_thread_};
  surroundings.keeps_reserve = true;
  surroundings.may_start_threads = true;
  surroundings.write_behind = log_files_->write_behind();
  broker_threads_.add_to(surroundings, to_brokers);
  broker_ = std::make_unique<broker::Broker>(std::move(surroundings), std::move(options));
  broker_threads_.on_started = [this](size_t index, net::Reactor& reactor) {
    io::WriteBehindFiles::set_event_loop(true);
    loop_metrics_.add(fmt::format("broker-{}", index), EventLoopMetrics::Role::broker, reactor.turns());
  };
  broker_threads_.on_alarm = [this](size_t reactor) { broker_->tick(reactor); };
  TRY_VOID(broker_->open_directories());
  broker_sink_.sink = std::make_unique<BrokerListener>(*broker_);
  reactor_.on_alarm([this] {
    controller_->tick(clock_->monotonic());
    broker_->tick();
    reactor_.arm(controller_->next_deadline());
  });
  return {};
}

}  // namespace castellan::node
