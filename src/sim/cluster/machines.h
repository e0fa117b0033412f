// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The machines of the whole cluster, as the network and the storm see them. Each has a sim::Node: a voter on a
// controller, an observer on a broker. Whatever ends a process is called at the top level (environment.h). One thread.

#pragma once

#include "sim/cluster/broker_process.h"

namespace castellan::sim::cluster {

inline constexpr int first_controller_id = 101;

class Machine : public Host {
 public:
  Machine(Environment& environment, int id);

  int id() const { return node_.id(); }
  Node& node() { return node_; }
  bool running() const override { return node_.running(); }
  int life() const override { return node_.life(); }
  void tell(std::function<void()> work) override { node_.tell(std::move(work)); }

 protected:
  // False if the node has refused its metadata directory, which is a violation.
  bool start_node();

  Environment& environment_;
  Node node_;
};

class ControllerMachine final : public Machine {
 public:
  using Machine::Machine;
  void start() {
    if (!running()) start_node();
  }
  void deliver(quorum::MetadataRequest request, quorum::MetadataNode::Reply reply) override;
};

class BrokerMachine final : public Machine {
 public:
  BrokerMachine(Environment& environment, int id);
  ~BrokerMachine() override;

  void start();
  void kill();
  void lose_power();
  // The broker is down. The log directory is emptied and formatted, with its old id unless another is given.
  void replace_directory(const std::string& directory, std::optional<Uuid> id);
  // The broker is down. It starts without that log directory from now on.
  void remove_directory(const std::string& directory);
  // Reverses the order of log.dirs. The broker is down.
  void reverse_directories();
  // Replaces all log directories with those in `copy`. The broker is down.
  void restore_directories(const io::FileSystem& copy);
  const std::vector<std::string>& directories() const { return config_->log_dirs; }
  // SIGTERM. `ended` is called at the top level when the process has ended by it.
  void stop(std::function<void()> ended);
  void pause(Duration time);
  void deliver(quorum::MetadataRequest request, quorum::MetadataNode::Reply reply) override;

  bool ending() const { return ending_; }
  // It runs, is unfenced, and has opened its logs.
  bool ready();
  DataDisk& disk() { return disk_; }
  BrokerProcess& process() { return *process_; }
  // Null if the broker is down or does not have it. It may be offline.
  store::Partition* replica(TopicId topic, int32_t index);

  // The disk has returned EIO, or its syncs failed at the start: the broker may give up a log directory, or exit.
  bool may_fail = false;
  // The next end of the process by DataDisk::changes_until_kill, or by itself, is a power failure.
  bool loses_power_at_kill = false;
  // It rises when a log directory is emptied, or replaced with an old copy.
  int disk_replacements = 0;
  // Called once, when the process has ended and before the next one starts.
  std::function<void()> while_down;

 private:
  void format_directory(const std::string& directory, Uuid id);
  void on_failure(const std::string& reason);
  // From inside the process: it has ended, and a supervisor starts it again.
  void exit_and_restart();
  void end_process();

  config::ServerConfigPtr config_;
  DataDisk disk_;
  std::unique_ptr<BrokerProcess> process_;
  bool ending_ = false;
  bool starting_ = false;
};

}  // namespace castellan::sim::cluster
