// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-server-stop.sh [--process-role=ROLES] [--node-id=ID]: sends SIGTERM, or $SIGNAL, to the Castellan servers of this machine, or to those whose
// configuration says so. It finds them by their command lines, as Kafka's script does.

#include <signal.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <ostream>

#include "common/base/parse_number.h"
#include "common/base/trimmed.h"
#include "tools/arguments/parse.h"
#include "tools/input_file.h"
#include "tools/process_title.h"
#include "tools/run_class.h"
#include "tools/server_arguments.h"
#include "tools/tools.h"

namespace castellan::cli {
namespace {

struct Running {
  pid_t pid = 0;
  ServerArguments arguments;  // the file as seen from here
};

std::vector<std::string> command_line(const std::filesystem::path& process) {
  std::ifstream in(process / "cmdline", std::ios::binary);
  std::vector<std::string> words;
  for (std::string word; std::getline(in, word, '\0');) words.push_back(word);
  return words;
}

bool names_server(std::string_view word) { return find_tool(word) == find_tool("server"); }

// kafka-server-start.sh ... or kafka-run-class.sh kafka.Kafka ..., or castellan with any name of these behind it.
std::optional<ServerArguments> server_arguments(std::span<const std::string> words, const io::FileSystem& files) {
  const std::string title = !words.empty() && is_process_title(words.back()) ? words.back() : "";
  if (!title.empty()) words = words.first(words.size() - 1);
  // The tarball's program is started as LOADER --library-path FOLDER PROGRAM ...
  if (words.size() > 3 && words[1] == "--library-path") words = words.subspan(3);
  if (words.empty()) return std::nullopt;
  const std::string program = io::base_name(words[0]);
  if (program.starts_with("kafka-server-start")) return ServerArguments::parse(words.subspan(1), files);
  const bool named_behind = program == "castellan" && words.size() > 1;
  const std::string& name = named_behind ? words[1] : program;
  words = words.subspan(named_behind ? 2 : 1);
  if (named_behind && names_server(name)) return ServerArguments::parse(words, files);
  // The nodes of `castellan dev` share its command line. Only they have a title.
  if (named_behind && name == "dev" && !title.empty()) return ServerArguments{.file = file_in_process_title(title)};
  if (find_tool(name) != find_tool("run-class")) return std::nullopt;
  const ToolSpec spec = run_class_spec();
  const Call call = parse(spec, words, std::make_shared<Reporter>(), files);
  if (call.ending) return std::nullopt;
  const auto command = command_of_class(call.parsed);
  if (!command || !names_server(command->front())) return std::nullopt;
  return ServerArguments::parse(std::span(*command).subspan(1), files);
}

std::vector<Running> running_servers(const io::FileSystem& files) {
  std::vector<Running> found;
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator("/proc", ignored)) {
    const auto pid = parse_number<pid_t>(entry.path().filename().string());
    if (!pid || *pid == ::getpid()) continue;
    auto arguments = server_arguments(command_line(entry.path()), files);
    if (!arguments) continue;
    // The same file for whoever started it in another folder.
    arguments->file = (std::filesystem::read_symlink(entry.path() / "cwd", ignored) / arguments->file).string();
    // These name a descriptor of that process, not of this one.
    if (arguments->file == "/dev/stdin") arguments->file = "/dev/fd/0";
    for (const std::string_view own : {"/dev/fd/", "/proc/self/fd/"}) {
      if (arguments->file.starts_with(own)) arguments->file = (entry.path() / "fd" / arguments->file.substr(own.size())).string();
    }
    found.push_back({*pid, std::move(*arguments)});
  }
  return found;
}

std::optional<int> signal_number(std::string_view name) {
  if (const auto number = parse_number<int>(name)) return number;
  if (name.starts_with("SIG")) name.remove_prefix(3);
  for (int number = 1; number < NSIG; ++number) {
    const char* known = ::sigabbrev_np(number);
    if (known && name == known) return number;
  }
  return std::nullopt;
}

}  // namespace

ToolSpec stop_spec() {
  return {.program = "kafka-server-stop.sh",
          .purpose = "Stops the nodes on this machine with SIGTERM. The variable SIGNAL selects another signal by name or number.",
          .dialect = Dialect::shell,
          .commands = {{.options = {{.name = "--process-role", .value = "ROLES", .help = "Stops only the nodes with these process.roles."},
                                    {.name = "--node-id", .value = "ID", .help = "Stops only the node with this node.id. Overrides --process-role."},
                                    {.name = "--help", .help = "Shows the help."}}}},
          .script = {.usage = "usage: kafka-server-stop.sh [--process-role=ROLES] [--node-id=ID]"},
          .native = {.examples = {{"Stop node 1 on this machine", "castellan stop --node-id 1"}}}};
}

int run_stop(Parsed& parsed, Environment& environment) {
  const auto roles = parsed.find("process-role"), id = parsed.find("node-id");
  if (roles && id) environment.out << "--node-id is given, so --process-role does not count\n";
  const char* wanted = std::getenv("SIGNAL");
  const auto signal = signal_number(wanted && *wanted ? wanted : "TERM");
  if (!signal) {
    environment.err << fmt::format("castellan: there is no signal {}\n", wanted);
    return 1;
  }

  int stopped = 0, failed = 0;
  std::vector<pid_t> from_pipes;
  for (const Running& server : running_servers(environment.files)) {
    if (roles || id) {
      if (is_stream(server.arguments.file)) {
        from_pipes.push_back(server.pid);
        continue;
      }
      const auto properties = server.arguments.read(environment.files);
      if (!properties) {
        environment.err << fmt::format("castellan: process {} is left alone: {}\n", server.pid, properties.error().message);
        continue;
      }
      const auto said = properties->find(id ? "node.id" : "process.roles");
      if (said == properties->end() || trimmed(said->second) != (id ? *id : *roles)) continue;
    }
    if (::kill(server.pid, *signal) == 0) {
      ++stopped;
    } else {
      environment.err << fmt::format("castellan: process {} takes no signal: {}\n", server.pid, std::strerror(errno));
      ++failed;
    }
  }
  if (stopped + failed == 0) environment.out << "No kafka server to stop\n";
  if (stopped + failed == 0 && !from_pipes.empty()) {
    environment.err << fmt::format("castellan: the id and roles of process {} are not known: its configuration came from a pipe\n", fmt::join(from_pipes, ", "));
  }
  return stopped > 0 && failed == 0 ? 0 : 1;
}

}  // namespace castellan::cli
