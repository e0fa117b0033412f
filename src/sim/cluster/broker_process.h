// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// One life of a simulated broker: broker::Broker and node::ActiveController, wired as node::Server wires them, over an
// observer of the quorum. Each reactor is a lane. The background threads are queues whose tasks let the rest
// of the world run between their file operations.
//
// Owner: BrokerMachine. One thread.

#pragma once

#include "broker/broker.h"
#include "server/forwarding/active_controller.h"
#include "sim/broker_reactors.h"
#include "sim/cluster/connections.h"
#include "sim/cluster/observed_files.h"
#include "sim/node.h"
#include "sim/tiered/store_connection.h"
#include "system/io/log_files.h"
#include "system/io/open_file_cache.h"

namespace castellan::sim::cluster {

class BrokerProcess final : public io::Loop {
 public:
  // `observer` is running, and ends after this process. `failed` is called if the broker cannot go on.
  BrokerProcess(Environment& environment, Node& observer, DataDisk& disk, config::ServerConfigPtr config,
                std::function<void(const std::string& reason)> failed);
  ~BrokerProcess() override;

  void start();
  // The controlled shutdown. `done` is called on the loop.
  void stop(std::function<void()> done);
  // Nothing of it runs or is sent any more. It may be on the stack.
  void halt();
  void pause_until(MonotonicTime time);
  void receive(quorum::MetadataRequest request, quorum::MetadataNode::Reply reply);

  broker::Broker& broker() { return *broker_; }
  const Connections& connections() const { return connections_; }
  // When it last went on after a pause or a slow sync, or will.
  MonotonicTime stalled_until() const { return stalled_until_; }
  // No reactor has a task, and none waits for a read from the disk.
  bool is_idle() const;
  // A log directory has deferred changes.
  bool is_behind() const;
  bool has_grouped_writes() const;
  // An image that this process received had the topic.
  bool has_seen(TopicId topic) const { return seen_topics_.contains(topic); }
  Duration sync_time_max{0};
  // No background task begins until then. The power can fail meanwhile, which it cannot inside a slow sync.
  MonotonicTime threads_hang_until;

  // io::Loop
  void post(Task task) override;
  void after_handler(Task task) override { reactors_->after_handler(std::move(task)); }
  void wake_at(MonotonicTime due) override;

 private:
  class Channel;
  class Thread;

  void before_file_operation(FileOperation operation, FileKind kind);
  void before_lock(size_t reactor);
  void before_truncation();
  void set_on_loop(bool on_loop);
  void run_on_reactor(const Task& task);
  io::Workers* thread(std::string_view kind, size_t number);
  void on_image();

  Environment& environment_;
  Node& observer_;
  DataDisk& disk_;
  io::OpenFileCache open_files_;  // It is used if the plan gives it a capacity.
  config::ServerConfigPtr config_;
  io::LogFiles log_files_;
  ObservedFiles observed_files_{log_files_.files(), disk_};
  std::function<void(const std::string&)> failed_;
  // Timers and callbacks of the network outlive the process, and hold this.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  std::unique_ptr<Schedule::Lane> loop_;
  std::unique_ptr<Channel> channel_;
  std::unique_ptr<BrokerReactors> reactors_;
  Connections connections_;
  std::unique_ptr<Thread> helper_, cleaner_, reader_, recovery_;
  std::map<std::pair<std::string_view, size_t>, std::unique_ptr<Thread>> more_threads_;
  Thread* running_thread_ = nullptr;  // null: the loop
  int locks_of_task_ = 0;
  bool on_loop_ = false;  // a task of the loop is running, and not a checker
  bool stopping_ = false;
  MonotonicTime alarm_ = MonotonicTime::never();
  MonotonicTime paused_until_;
  MonotonicTime flushes_hang_until_;
  MonotonicTime stalled_until_;
  std::optional<StoreConnection> store_;
  std::unique_ptr<node::ActiveController> controller_;
  std::unique_ptr<broker::Broker> broker_;
  std::unique_ptr<quorum::ImageReader> images_;
  std::set<TopicId> seen_topics_;
};

}  // namespace castellan::sim::cluster
