// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The parts of a running server, and the threads that they live on: the quorum's connections and its core on one reactor, the broker on
// others, the metadata, syncs and other disk work on threads of their own.
//
//   Server server(config);
//   TRY_VOID(server.open());      // directories are claimed and ports taken; nothing runs yet
//   server.start();
//   server.stop();                // clients have their answers when it returns

#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "broker/broker.h"
#include "broker/quotas.h"
#include "broker/state_limit.h"
#include "server/node/observability/event_loop_metrics.h"
#include "server/node/observability/raft_channel_metrics.h"
#include "server/node/retention_reserves.h"
#include "system/io/clock.h"
#include "system/io/file.h"
#include "system/io/open_file_cache.h"
#include "system/io/reserved_files.h"
#include "system/io/log_files.h"
#include "common/metrics/registry.h"
#include "system/net/address_rates.h"
#include "system/net/handshake_pool.h"
#include "system/net/listener.h"
#include "system/net/reactor.h"
#include "system/net/tcp_channel.h"
#include "system/net/tcp_connector.h"
#include "server/forwarding/active_controller.h"
#include "server/node/threads/broker_threads.h"
#include "server/node/directories.h"
#include "server/node/listeners/dynamic_listeners.h"
#include "server/node/heartbeat_keeper.h"
#include "server/node/remote_storage.h"
#include "server/node/security/listener_security.h"
#include "server/node/observability/observability.h"
#include "server/node/threads/reactor_executor.h"
#include "server/node/logging/audit_log.h"
#include "server/node/logging/state_change_log.h"
#include "server/node/threads/worker_thread.h"
#include "metadata/quorum/metadata_node.h"

namespace castellan::node {

class Server : public io::Loop {
 public:
  Server(const config::ServerConfig& config, config::ConfigMap unresolved);  // see run_server()
  ~Server() override { shut_threads(); }

  Result<void> open();
  void start();
  // Any thread, after start. Empty once the node has metadata from a leader and its broker serves clients.
  std::string not_ready_because() const;
  // Why the node cannot go on, when it was not a signal that ended it.
  std::string failure() {
    std::lock_guard lock(mutex_);
    return failure_;
  }
  void fail_with(const std::string& reason);
  void stop();
  // A login of its own is under way, which the destructor would wait for.
  bool is_logging_in() { return quorum_logins_.is_busy() || broker_logins_.is_busy() || (page_ && page_->is_logging_in()); }

  // io::Loop
  void post(Task task) override { reactor_.post(std::move(task)); }
  void defer(Task task) override { reactor_.defer(std::move(task)); }
  void defer_behind_input(Task task) override { reactor_.defer_behind_input(std::move(task)); }
  void after_handler(Task task) override { reactor_.turns().after_handler(std::move(task)); }
  void run_timed(const Task& task) override { reactor_.turns().run(task); }
  void wake_at(MonotonicTime due) override { reactor_.arm(due); }

 private:
  // server_listeners.cc. `all` are the node's listeners.
  Result<std::unique_ptr<net::Listener>> open_listener(const config::Listener& listener, const std::string& address, uint16_t port,
                                                       const std::vector<config::Listener>& all, net::Reactor& reactor);
  Result<void> bind_listener(const config::Listener& listener, const std::vector<std::string>& addresses,
                             const std::vector<config::Listener>& all, net::Reactor& reactor);
  Result<void> bind_listeners();
  void open_dynamic_listeners();

  Result<void> open_broker();
  void export_turns();
  void open_heartbeat_keeper();
  // By the dynamic settings, whether or not a broker is here. On the metadata thread.
  void limit_controller_listeners(const image::Image& image);
  // Likewise by request_percentage and connection_creation_rate.
  void apply_controller_quotas(const image::Image& image);
  std::vector<config::Listener> advertised(const std::vector<config::Listener>& listeners) const;
  void on_news();
  void announce();
  void drain_broker_listeners(const std::function<void()>& drained);
  void shut_threads();

  config::ServerConfigPtr config_;
  config::ConfigMap unresolved_;  // until open() hands it on
  metrics::Registry metrics_;
  std::unique_ptr<io::FileSystem> files_;
  std::unique_ptr<io::ReservedFiles> metadata_files_;  // has room left when the disk is full
  std::unique_ptr<io::FileSystem> partition_files_;  // leaves descriptors to the metadata log
  RetentionReserves retention_reserves_;             // on top of that
  io::OpenFileCache open_files_;                     // on top of that
  std::optional<io::LogFiles> log_files_;            // on top of that
  std::unique_ptr<io::Clock> clock_;
  std::unique_ptr<io::Entropy> entropy_;
  EventLoopMetrics loop_metrics_{*clock_};
  ClaimedDirectories directories_;
  std::unique_ptr<io::FileSystem> remote_files_;    // The syncs of a store are not those of a log.
  std::shared_ptr<tier::Settings> remote_storage_;  // It is null without tiered storage.
  std::unique_ptr<AuditLog> audit_log_;
  std::unique_ptr<ListenerSecurity> security_;

  // The quorum's connections and its core have a reactor of their own: what the broker does on a disk never delays a vote.
  // In this order: work that waits in the broker's loop may hold connections of the other.
  net::Reactor quorum_reactor_;
  net::Reactor reactor_;
  BrokerThreads broker_threads_{reactor_, *config_, *clock_, entropy_->next()};
  ReactorExecutor raft_{quorum_reactor_, *clock_};
  std::thread reactor_thread_;
  std::thread quorum_reactor_thread_;
  WorkerThread metadata_thread_{"metadata"};
  WorkerThread sync_thread_{"sync"};
  WorkerThread worker_thread_{"worker"};  // the quorum's cold reads
  WorkerThread snapshot_thread_{"snapshots"};
  WorkerThread cleaner_thread_{"cleaner"};  // the broker's compaction
  WorkerThread helper_thread_{"helper"};  // its other slow work, and that of threads which cannot start
  WorkerThread recovery_thread_{"recovery"};  // its recoveries, repairs and scrub
  // Apart: a crowd of clients must not hold up a voter, nor a slow Kerberos server or issuer anybody who comes here.
  net::HandshakePool client_handshakes_{std::clamp(std::thread::hardware_concurrency() / 2, 1U, 8U)};
  net::HandshakePool node_handshakes_{2};  // the controller's listeners, and that between brokers where clients have another
  net::HandshakePool quorum_logins_{4};  // this node's own, at controllers
  net::HandshakePool broker_logins_{4};

  // In the order in which they need each other; destroyed in reverse.
  std::unique_ptr<net::TcpChannel> quorum_channel_;
  std::unique_ptr<CountedRaftChannel> counted_quorum_channel_;
  net::TcpConnector connector_{quorum_reactor_};
  std::unique_ptr<quorum::MetadataNode> metadata_;
  std::unique_ptr<net::TcpChannel> broker_channel_;   // to the active controller
  std::unique_ptr<net::TcpChannel> replica_channel_;  // to brokers that lead what is kept here
  std::unique_ptr<ActiveController> controller_;
  std::unique_ptr<net::TcpChannel> heartbeat_channel_;  // on the quorum's reactor
  std::unique_ptr<HeartbeatKeeper> heartbeat_keeper_;
  std::unique_ptr<broker::Broker> broker_;
  std::unique_ptr<quorum::ImageReader> reader_;

  // A listener exists before what serves it: the port is taken first.
  struct Late : net::RequestSink {
    std::unique_ptr<net::RequestSink> sink;
    void on_request(net::Request request) override { sink->on_request(std::move(request)); }
    bool serves_on_any_reactor(wire::ApiKey key) const override { return sink->serves_on_any_reactor(key); }
    void on_closed(const net::ConnectionInfo& info) override {
      if (sink) sink->on_closed(info);
    }
  };
  broker::Quotas controller_quotas_{*clock_, *config_, metrics_};  // on the quorum's reactor
  image::Image quotas_seen_;                                       // nothing but its quotas; on the metadata thread
  Late broker_sink_;
  Late controller_sink_;
  net::AddressRates broker_address_rates_, controller_address_rates_;  // each of all its listeners, on their reactor
  std::vector<std::unique_ptr<net::Listener>> broker_listeners_;
  std::vector<std::unique_ptr<net::Listener>> controller_listeners_;
  std::shared_ptr<net::ListenerGroup> broker_listener_group_, controller_listener_group_;
  std::shared_ptr<MemoryPool> request_memory_;  // of all listeners
  std::unique_ptr<broker::StateLimit> state_limit_;
  std::map<std::string, uint16_t> bound_ports_;                 // by name; a host with two addresses has two listeners of one name
  std::vector<config::Listener> broker_endpoints_;              // that the broker registers
  std::unique_ptr<DynamicListeners> dynamic_listeners_;         // changes broker_listeners_, on their reactor
  StateChangeLog state_change_log_;                             // on the metadata thread
  config::ConfigMap cluster_settings_, own_settings_;           // that the controller's listeners go by
  std::unique_ptr<Observability> observability_;
  std::unique_ptr<PageService> page_;  // none where it is off

  std::atomic<bool> broker_serves_{false};
  std::mutex mutex_;
  std::string failure_;
};

}  // namespace castellan::node
