// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/dev/node_processes.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <ostream>

#include "tools/exceptions.h"
#include "tools/tools.h"

namespace castellan::cli::dev {
namespace {

// `timeout` and `make` send one request as two signals in quick succession.
constexpr std::chrono::seconds repeated_signal_interval{1};

// The stop signals stay blocked until the server takes them, so none is lost while it starts.
[[noreturn]] void run_as_node(pid_t parent, int output, const std::vector<std::string>& arguments,
                              Environment& environment) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent) ::_exit(1);  // the parent ended before the call above
  if (output >= 0) {
    ::dup2(output, STDOUT_FILENO);
    ::dup2(output, STDERR_FILENO);
    ::close(output);
  }
  const int exit_code = run_tool("server", arguments, environment);
  environment.out.flush();
  std::exit(exit_code);  // no return, because the destructors on this stack belong to the parent
}

void read_standard_input(NodeProcesses::Events& events) {
  std::array<char, 4096> buffer{};
  const ssize_t count = ::read(STDIN_FILENO, buffer.data(), buffer.size());
  if (count > 0) events.input.assign(buffer.data(), static_cast<size_t>(count));
  else events.has_input_ended = count == 0 || (errno != EINTR && errno != EAGAIN);
}

}  // namespace

Result<std::unique_ptr<NodeProcesses>> NodeProcesses::open() {
  sigset_t signals;
  ::sigemptyset(&signals);
  for (const int signal : {SIGINT, SIGTERM, SIGCHLD}) ::sigaddset(&signals, signal);
  struct sigaction hangup{};
  ::sigaction(SIGHUP, nullptr, &hangup);
  if (hangup.sa_handler != SIG_IGN) ::sigaddset(&signals, SIGHUP);  // nohup ignores it
  (void)std::signal(SIGCHLD, SIG_DFL);                              // if it is ignored, no exit status is kept
  ::sigprocmask(SIG_BLOCK, &signals, nullptr);

  std::unique_ptr<NodeProcesses> processes(new NodeProcesses);
  processes->signals_ = ::signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK);
  if (processes->signals_ < 0) return mistake("cannot wait for signals: {}", std::strerror(errno));
  return processes;
}

NodeProcesses::~NodeProcesses() {
  kill();
  if (signals_ >= 0) ::close(signals_);
}

Result<void> NodeProcesses::start(size_t index, const std::vector<std::string>& arguments,
                                  const std::string& output_file, Environment& environment) {
  const bool has_file = !output_file.empty();
  const int output = has_file ? ::open(output_file.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644) : -1;
  if (has_file && output < 0) return mistake("cannot write to {}: {}", output_file, std::strerror(errno));
  environment.out.flush();
  const pid_t parent = ::getpid();
  const pid_t child = ::fork();
  if (child == 0) run_as_node(parent, output, arguments, environment);
  const int error = errno;
  if (output >= 0) ::close(output);
  if (child < 0) return mistake("cannot start a process: {}", std::strerror(error));
  nodes_.resize(std::max(nodes_.size(), index + 1));
  nodes_[index] = {child, true};
  return {};
}

NodeProcesses::Events NodeProcesses::wait(std::optional<std::chrono::milliseconds> timeout, bool reads_input) {
  std::array<pollfd, 2> watched{{{signals_, POLLIN}, {reads_input ? STDIN_FILENO : -1, POLLIN}}};
  ::poll(watched.data(), watched.size(), timeout ? static_cast<int>(timeout->count()) : -1);
  Events events;
  if (watched[1].revents != 0) read_standard_input(events);
  for (signalfd_siginfo signal{}; ::read(signals_, &signal, sizeof signal) > 0;)
    events.asks_to_stop |= signal.ssi_signo != SIGCHLD;
  events.exits = reap(WNOHANG);
  return events;
}

std::vector<NodeProcesses::Exit> NodeProcesses::stop() {
  signal_all(SIGTERM);
  const auto start = std::chrono::steady_clock::now();
  std::vector<Exit> exits;
  while (is_any_running()) {
    const Events events = wait(std::nullopt, false);
    exits.insert(exits.end(), events.exits.begin(), events.exits.end());
    if (events.asks_to_stop && std::chrono::steady_clock::now() - start > repeated_signal_interval) signal_all(SIGKILL);
  }
  return exits;
}

void NodeProcesses::kill() {
  signal_all(SIGKILL);
  while (is_any_running()) reap(0);
}

bool NodeProcesses::is_any_running() const { return std::ranges::any_of(nodes_, &Process::is_running); }

// A process id stays ours until it is reaped.
void NodeProcesses::send_signal(size_t index, int signal) const {
  if (nodes_[index].is_running) ::kill(nodes_[index].pid, signal);
}

void NodeProcesses::signal_all(int signal) const {
  for (size_t index = 0; index < nodes_.size(); ++index) send_signal(index, signal);
}

std::vector<NodeProcesses::Exit> NodeProcesses::reap(int wait_options) {
  std::vector<Exit> exits;
  for (size_t i = 0; i < nodes_.size(); ++i) {
    int status = 0;
    if (!nodes_[i].is_running || ::waitpid(nodes_[i].pid, &status, wait_options) != nodes_[i].pid) continue;
    nodes_[i].is_running = false;
    exits.push_back({i, status == 0, WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL,
                     WIFSIGNALED(status) ? fmt::format("was killed by signal {}", WTERMSIG(status))
                                         : fmt::format("exited with code {}", WEXITSTATUS(status))});
  }
  return exits;
}

}  // namespace castellan::cli::dev
