// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The processes of the nodes, and the signals that stop `castellan dev`.
//
// A node is a fork of this process that runs the server. The kernel kills it when this process ends, even by SIGKILL.
// A fork needs no path of the program, which the tarball starts through its own loader.
//
// The process must have one thread. open() blocks SIGINT, SIGTERM, SIGHUP and SIGCHLD for the rest of its life.

#pragma once

#include <sys/types.h>

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tools/environment.h"

namespace castellan::cli::dev {

class NodeProcesses {
 public:
  struct Exit {
    size_t index = 0;  // in the order of start()
    bool is_clean = false;
    bool is_killed = false;  // by SIGKILL, so its log has no reason
    std::string text;        // "exited with code 1"
  };
  struct Events {
    bool asks_to_stop = false;
    std::vector<Exit> exits;
  };

  // `stops_on_eof`: the end of standard input counts as a stop signal.
  static Result<std::unique_ptr<NodeProcesses>> open(bool stops_on_eof);
  ~NodeProcesses();
  NodeProcesses(const NodeProcesses&) = delete;
  NodeProcesses& operator=(const NodeProcesses&) = delete;

  // Runs `castellan server ARGUMENTS`. Without `output_file` the node logs to this process's standard output.
  Result<void> start(const std::vector<std::string>& arguments, const std::optional<std::string>& output_file,
                     Environment& environment);
  // Returns at the first signal, or after `timeout`. The result may be empty.
  Events wait(std::optional<std::chrono::milliseconds> timeout);
  // Sends SIGTERM and waits for every node. Another stop signal kills them.
  std::vector<Exit> stop();
  // Sends SIGKILL and waits for every node.
  void kill();

  pid_t pid(size_t index) const { return nodes_[index].pid; }
  bool is_running(size_t index) const { return nodes_[index].is_running; }
  bool is_any_running() const;

 private:
  struct Process {
    pid_t pid = 0;
    bool is_running = true;
  };

  NodeProcesses() = default;
  void signal_all(int signal) const;
  std::vector<Exit> reap(int wait_options);

  int signals_ = -1;  // a signalfd
  bool watches_input_ = false;
  std::vector<Process> nodes_;
};

}  // namespace castellan::cli::dev
