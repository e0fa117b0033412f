// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The broker half of a node: takes requests from its listeners and puts its parts together: the partitions that the metadata gives it
// (store/), their replication (replication/), the coordinators of groups (coordinator/). All of that runs on reactor 0.
// Produce, Fetch and Metadata run on every reactor (broker/processor.h). What blocks (syncs, compaction) goes to workers.
//
//   Broker broker(surroundings, options);
//   broker.open_directories();                    // locks are held by the caller already
//   broker.on_image(image, [] { ... });           // each newer image; the first one opens the logs
//   broker.handle(request);
//   broker.tick();                                // at Loop::wake_at, or earlier
//   broker.begin_shutdown([] { ... });            // leaders move away, logs are closed
//
// Owner: node/. Thread: reactor 0, unless a function says otherwise. The accessors of the parts may be called from any.

#pragma once

#include <atomic>
#include <deque>
#include <memory>

#include "common/base/published.h"
#include "common/base/topic_partition.h"
#include "broker/request.h"
#include "system/io/channel.h"
#include "system/io/reactor_balancer.h"
#include "metadata/authorizer/rights.h"
#include "replica/manager/context.h"

namespace castellan::coordinator {
class Groups;
class Peers;
class Runtime;
class SharePersister;
class ShareStates;
class Transactions;
class TransactionVerifier;
}
namespace castellan::share_fetch {
class SharePartitionManager;
}
namespace castellan::fetcher {
class Replication;
}
namespace castellan::store {
class Compaction;
class DirectoryBalancer;
class DirectoryMoves;
class Maintenance;
class Partition;
class ReplicaManager;
class ReplicaListener;
class Scrub;
}
namespace castellan::tier {
class RemoteLogManager;
struct Settings;
}
namespace castellan::client_metrics {
class ClientMetrics;
}

namespace castellan::broker {

class Handover;
class Lease;
class Lifecycle;
class Metrics;
struct MetricsSample;
class Processor;
class ProducerIds;
class Quotas;
class RefusedBatches;
class SharedFetchSessions;
class StateLimit;
class TopicCreation;

using image::ImagePtr;
using security::AclOperation;
using security::Resource;
using security::Rights;
using store::Partition;

// All of it outlives the broker.
struct Surroundings {
  io::FileSystem& files;
  io::Clock& clock;
  io::Loop& loop;
  io::Workers& workers;
  io::ControllerChannel& controller;
  io::Channel& brokers;            // to other brokers, for what this one replicates and what its coordinators ask
  io::Workers* readers = nullptr;   // for cold reads; none: workers
  io::Workers* cleaners = nullptr;  // for compaction, behind which nothing else should wait; none: workers
  io::Workers* recovery = nullptr;  // for recoveries, repairs and the scrub; none: workers
  // Further threads, asked for by any thread when they are first needed: "cleaner" and "recovery" from number 1 on, those of validation_tiers
  // and of store::DirectoryThreads from 0 on. None, or null: there is no such thread.
  std::function<io::Workers*(std::string_view kind, size_t number)> threads;

  struct Reactor {
    io::Loop* loop = nullptr;
    io::Channel* brokers = nullptr;  // sends from reactor 0, and calls back on `loop`
    std::function<void()> before_lock;  // for the simulator
  };
  std::vector<Reactor> other_reactors;      // from number 1 on
  io::ReactorBalancer* balancer = nullptr;  // places the replica fetchers; none: on reactor 0
  std::function<void()> before_lock;        // of reactor 0
  // When reactor 0's present turn began, or never. Any reactor asks. May be empty.
  std::function<MonotonicTime()> reactor_0_busy_since;
  bool keeps_reserve = false;  // `files` is an io::SpaceLimitedFiles
  io::WriteBehindFiles* write_behind = nullptr;  // a layer of `files`, or none
  bool may_start_threads = false;                // which close the logs at a stop
};

struct Options {
  config::ServerConfigPtr server;         // as the file gave it
  std::string cluster_id;
  IncarnationId incarnation;              // new for each start
  uint64_t seed = 0;
  uint64_t journal_id = 0;                // random, and independent of all that clients see
  bool is_in_memory = false;              // all log directories are
  // What the node registers: listener name, host, port, with what was 0 or empty filled in.
  std::vector<config::Listener> advertised_listeners;
  // The finalized level of kraft.version, which the quorum knows; none: not told to clients.
  std::function<int16_t()> kraft_version;
  // The leader of the quorum as this node knows it, or no_node. None: the lease goes by the broker's own settings.
  std::function<NodeId()> active_controller;
  // The last time at which the image with that last offset had all committed metadata. None: every image is current.
  std::function<MonotonicTime(Offset)> metadata_current_as_of;
  // Where the broker counts, outliving it; none: for itself only.
  metrics::Registry* metrics = nullptr;
  // The effective settings are others now: what the broker itself does not hold may follow. On its loop.
  std::function<void(const config::ServerConfig&)> settings_changed;
  // Whether its own dynamic settings may change so, as far as only the node can tell: keystores. None: they may.
  std::function<Result<void>(const config::ConfigMap& before, const config::ConfigMap& after)> check_settings;
  // The quotas of clients are others now. On its loop.
  std::function<void(const image::Image&, const config::ServerConfig&)> quotas_changed;
  // The registration is refused, because an earlier process of this broker may still run. On its loop.
  std::function<void()> registration_is_duplicate;
  // A stopping broker has sent its last response. It closes its logs after `closed` is called. Both run on its loop.
  std::function<void(std::function<void()> closed)> close_connections;
  // The node's authorizer, asked for with each image. Without it, where one is configured, only super users pass.
  std::function<security::AuthorizerPtr()> authorizer;
  // It is null without tiered storage.
  std::shared_ptr<tier::Settings> remote_storage;
  size_t fetch_session_bytes = SIZE_MAX;  // share sessions get a quarter of it in addition
  size_t cleaner_bytes = SIZE_MAX;        // limits the default of log.cleaner.dedupe.buffer.size
  const StateLimit* state_limit = nullptr;  // It outlives the broker. Null means no limit.
};

class Broker {
 public:
  Broker(Surroundings surroundings, Options options);
  ~Broker();

  // --- for the node
  // Reads the log directories. An error when none can be used.
  Result<void> open_directories();
  // Registers with the controller and heartbeats; `ready` is called once, when the broker is unfenced, `failed` when the node
  // must stop: it could not register, or no log directory is left.
  void start(std::function<void()> ready, std::function<void(std::string)> failed);
  // `applied` is called once, when all partitions are as this image says or a newer one: at once when that is quick, else after some
  // turns of the loop, in which clients are served. Never after a stop.
  void on_image(ImagePtr image, std::function<void()> applied);
  static bool serves_on_any_reactor(wire::ApiKey key) {
    using enum wire::ApiKey;
    return key == PRODUCE || key == FETCH || key == METADATA || key == DESCRIBE_CLUSTER || key == DESCRIBE_TOPIC_PARTITIONS;
  }
  // On Request::reactor.
  void handle(RequestPtr request);
  // Nothing more will come of that Request::connection().
  void on_closed(uint64_t connection);
  // A connection that has carried heartbeats has ended. That controller may fence this broker before its session times out.
  void on_controller_disconnected();
  // The quorum has another leader, or none that this node knows.
  void on_controller_changed();
  // On that reactor.
  void tick(size_t reactor = 0);
  // Updates the gauges in the registry, and collects the rest in slices (broker/observability/metrics_sample.h).
  void update_metrics(std::function<void(MetricsSample)> done);
  // Why this broker should not be sent clients, in words; empty when it is unfenced and up to date.
  std::string not_ready_because() const;
  // Leaders move away, connections are closed, then everything is written down and closed; `done` is called once, also when the controller does
  // not answer. No request is answered after that.
  void begin_shutdown(std::function<void()> done);

  // --- for handlers and parts
  // What the other reactors act by. It is published before an image is reported as applied.
  struct State {
    ImagePtr image;
    config::ServerConfigPtr settings;
    security::AuthorizerPtr authorizer;
    bool stopped = false;
  };
  const Published<State>& published() const { return published_; }
  Processor& processor(size_t reactor) { return *processors_[reactor]; }
  // For validations that cannot be split into short steps. Any reactor.
  io::Workers& validators(size_t tier) { return validators_[tier]; }
  // Set by the shutdown. Any thread.
  const std::atomic<bool>& validations_cancelled() const { return validations_cancelled_; }
  store::Context& context() { return context_; }
  Now now() const { return context_.now(); }
  const image::Image& image() const { return context_.image(); }
  // Partitions are being opened or deleted as image() says; all of them are as the image at applied_offset() says.
  bool applying() const { return applying_; }
  Offset applied_offset() const { return applied_offset_; }
  // The file's settings, and those with what the image's dynamic settings say.
  const config::ServerConfig& static_server() const { return context_.static_server(); }
  const config::ServerConfig& server() const { return context_.server(); }
  // Null when none is configured.
  const security::AuthorizerPtr& authorizer() const { return authorizer_; }
  // Good in this turn of the loop, and until the request is answered.
  Rights rights(const Request& request) {
    if (!authorizer_) return {};
    return Rights(authorizer_.get(), request.principal(), request.client_host(), &recent_decisions_, request.connection()).for_api(request.start().api->name);
  }
  NodeId node_id() const { return context_.node_id; }
  const Options& options() const { return options_; }
  // Returns the limit on stored state if it is reached, and otherwise null. Any reactor.
  const StateLimit* reached_state_limit() const;
  Deadlines& deadlines() { return context_.deadlines; }
  Prng& prng() { return context_.prng; }

  store::ReplicaManager& partitions() { return *partitions_; }
  store::DirectoryMoves& moves() { return *moves_; }
  coordinator::Peers& peers() { return *peers_; }
  coordinator::SharePersister& share_persister() { return *share_persister_; }
  coordinator::ShareStates& share_states() { return *share_states_; }
  coordinator::Groups& groups() { return *groups_; }
  coordinator::Transactions& transactions() { return *transactions_; }
  coordinator::TransactionVerifier& transaction_verifier() { return *transaction_verifier_; }
  share_fetch::SharePartitionManager& queues() { return *queues_; }
  fetcher::Replication& replication() { return *replication_; }
  SharedFetchSessions& fetch_sessions() { return *fetch_sessions_; }
  RefusedBatches& refused_batches() { return *refused_batches_; }  // any reactor
  Lifecycle& lifecycle() { return *lifecycle_; }
  Lease& lease() { return *lease_; }
  Handover& handover() { return *handover_; }
  ProducerIds& producer_ids() { return *producer_ids_; }
  TopicCreation& topic_creation() { return *topic_creation_; }
  client_metrics::ClientMetrics& client_metrics() { return *client_metrics_; }
  Metrics& metrics() { return *metrics_; }

 private:
  class ReplicaEvents;  // replica_events.cc
  std::unique_ptr<store::ReplicaListener> make_replica_listener();
  // True when this broker's effective settings changed.
  bool apply_dynamic_settings(const image::Image& before);
  void apply_subscriptions();
  void publish();
  void make_processors(const Surroundings& surroundings);
  void make_remote_logs(const Surroundings& surroundings);
  void set_recovery_threads();
  void on_applied(const std::function<void()>& applied);
  // Calls `then` on the loop, behind all tasks that the other threads have now.
  void when_workers_are_idle(const std::function<void()>& then);

  Options options_;
  std::unique_ptr<metrics::Registry> own_registry_;
  io::ParallelWorkers cleaners_, log_loaders_;
  std::unique_ptr<io::ParallelWorkers> tier_workers_;
  std::unique_ptr<store::DirectoryThreads> directory_threads_;  // none without Surroundings::threads
  std::deque<io::ParallelWorkers> validators_;  // by tier
  std::atomic<bool> validations_cancelled_ = false;
  store::Context context_;
  bool following_ = false;  // the image is applied to the partitions
  bool applying_ = false;
  Offset applied_offset_{-1};
  ImagePtr next_image_;  // came meanwhile; only the latest counts
  std::function<void()> next_applied_;
  bool stopped_ = false;
  std::vector<RequestPtr> dropped_;  // came after the end; their connections are closed by the node
  std::unique_ptr<Metrics> metrics_;
  std::unique_ptr<client_metrics::ClientMetrics> client_metrics_;

  std::function<void(std::string)> failed_;  // of start
  std::unique_ptr<store::ReplicaListener> replica_listener_;
  std::unique_ptr<store::ReplicaManager> partitions_;
  std::unique_ptr<coordinator::Peers> peers_;
  std::unique_ptr<coordinator::SharePersister> share_persister_;
  std::unique_ptr<coordinator::ShareStates> share_states_;
  std::unique_ptr<coordinator::Transactions> transactions_;
  std::unique_ptr<coordinator::TransactionVerifier> transaction_verifier_;
  std::unique_ptr<coordinator::Groups> groups_;
  std::vector<coordinator::Runtime*> coordinators_;  // all of them
  std::unique_ptr<fetcher::Replication> replication_;
  std::unique_ptr<RefusedBatches> refused_batches_;
  std::unique_ptr<SharedFetchSessions> fetch_sessions_;
  std::unique_ptr<share_fetch::SharePartitionManager> queues_;
  std::unique_ptr<Lifecycle> lifecycle_;
  std::unique_ptr<store::Maintenance> maintenance_;
  std::unique_ptr<store::Compaction> compaction_;
  std::unique_ptr<store::DirectoryMoves> moves_;
  std::unique_ptr<store::DirectoryBalancer> directory_balancer_;
  std::unique_ptr<Lease> lease_;
  std::unique_ptr<Handover> handover_;
  std::unique_ptr<ProducerIds> producer_ids_;
  std::unique_ptr<TopicCreation> topic_creation_;
  std::unique_ptr<store::Scrub> scrub_;
  std::shared_ptr<tier::RemoteLogManager> remote_logs_;  // null without tiered storage
  std::unique_ptr<Quotas> quotas_;
  security::AuthorizerPtr authorizer_;
  security::RecentDecisions recent_decisions_;
  Published<State> published_;
  std::vector<std::unique_ptr<Processor>> processors_;
};

}  // namespace castellan::broker
