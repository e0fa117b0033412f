// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// `castellan metadata-shell`, kafka-metadata-shell.sh: a look around in the cluster's metadata, as the controllers have committed it or as a file has it.
// doc/reference/tools/metadata-shell.md.

#include <sys/ioctl.h>
#include <unistd.h>

#include <csignal>
#include <iostream>

#include "tools/admin_connection.h"
#include "tools/input_file.h"
#include "tools/shell/cluster_source.h"
#include "tools/shell/file_source.h"
#include "tools/shell/line_editor.h"
#include "tools/shell/shell_arguments.h"
#include "tools/shell/shell_session.h"
#include "tools/terminal.h"
#include "tools/tools.h"

namespace castellan::cli {
namespace {

constexpr const char* shell_usage =
    "usage: kafka-metadata-shell [-h] [--json] (--snapshot SNAPSHOT | --controllers CONTROLLERS [--config CONFIG]) [--at-offset OFFSET] [command ...]";
constexpr const char* shell_prompt = ">> ";

// On a terminal Ctrl-C ends the line or the command, not the shell.
volatile std::sig_atomic_t shell_interrupted = 0;
bool is_shell_interrupted() { return shell_interrupted != 0; }

void let_interrupt_end_the_command() {
  struct sigaction action{};
  action.sa_handler = [](int) { shell_interrupted = 1; };
  ::sigaction(SIGINT, &action, nullptr);
}

Result<std::unique_ptr<MetadataSource>> open_metadata_source(const ShellArguments& arguments, Environment& environment) {
  if (!arguments.snapshot.empty()) return open_file_source(environment.files, arguments.snapshot, environment.err);
  config::ConfigMap properties;
  if (!arguments.config.empty()) {
    TRY(properties, read_properties(arguments.config, environment.files));
  }
  TRY(auto options, cluster_options("--controllers", arguments.controllers, properties, "kafka-metadata-shell", environment.reporter->is_native()));
  return std::make_unique<ClusterSource>(make_quorum_reader(std::move(options), is_shell_interrupted), environment.err);
}

size_t screen_width() {
  winsize size{};
  return ::isatty(STDOUT_FILENO) && ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 ? size.ws_col : 0;
}

int report_shell_error(const Error& error, Environment& environment) {
  clear_progress();
  environment.err << fmt::format("Error: {}\n", error.message);
  return 1;
}

// Null without a terminal.
std::unique_ptr<LineEditor> open_line_editor(Shell& shell, std::ostream& err) {
  if (!::isatty(STDIN_FILENO) || !::isatty(STDOUT_FILENO)) return nullptr;
  auto editor = LineEditor::open(shell_prompt, std::bind_front(&Shell::completions, &shell), screen_width());
  if (!editor) {
    err << fmt::format("There is no line editing: {}\n", editor.error().message);
    return nullptr;
  }
  let_interrupt_end_the_command();
  return std::move(*editor);
}

std::optional<std::string> read_plain_line(std::ostream& out) {
  out << shell_prompt << std::flush;
  std::string line;
  return std::getline(std::cin, line) ? std::optional(line) : std::nullopt;
}

// Without a terminal the commands are a script's, which learns of a failure by the exit code.
int talk(ShellSession& session, Environment& environment) {
  std::ostream& out = environment.out;
  out << "[ Kafka Metadata Shell ]\n" << std::flush;
  const auto editor = open_line_editor(session.shell(), environment.err);
  int exit_code = 0;
  while (!session.shell().ended() && out) {
    const auto line = editor ? editor->read_line() : read_plain_line(out);
    if (const auto done = session.run_line(line.value_or("")); !done) exit_code = report_shell_error(done.error(), environment);
    if (!line || is_shell_interrupted()) out << "\n";
    out << std::flush;
    shell_interrupted = 0;
    if (!line) break;
  }
  if (!editor && session.shell().has_refused()) environment.reporter->note_failure();
  return editor ? 0 : exit_code;
}

}  // namespace

ToolSpec metadata_shell_spec() {
  return {.program = "kafka-metadata-shell",
          .purpose = "Browses the metadata of a running cluster, a snapshot (.checkpoint) or a segment of the metadata log.\nRuns one command (ls, cat, tree, find, diff or watch). Without a command, it starts an interactive shell.",
          .dialect = Dialect::shell,
          .commands = {{.options = {{.name = "--snapshot", .short_name = "-s", .value = "SNAPSHOT", .help = "The snapshot or log segment to read."},
                                    {.name = "--controllers", .short_name = "-C", .value = "CONTROLLERS", .help = "The controllers of a running cluster: id@host:port,... or host:port,..."},
                                    {.name = "--bootstrap-controller", .value = "CONTROLLERS", .help = "The same as --controllers."},
                                    {.name = "--config", .short_name = "-c", .value = "CONFIG", .help = "A file with client properties for the connection to the controllers."},
                                    {.name = "--command-config", .value = "CONFIG", .help = "The same as --config."},
                                    {.name = "--at-offset", .value = "OFFSET", .help = "Shows the metadata as it was after the record at this offset."},
                                    {.name = "--at", .value = "TIME", .help = "Shows the metadata as it was at this time, such as 2026-01-31T12:00, or 1d for a day ago.", .is_own = true},
                                    {.name = "--json", .help = "Prints the result as one JSON array."},
                                    {.name = "--help", .short_name = "-h", .help = "Shows the help."}},
                        .positional = "[command ...]",
                        .words = Command::Words::later_unknown}},
          .script = {.usage = shell_usage, .names_mistakes = true},
          .native = {.takes_address = never, .takes_client_file = never, .examples = {{"List the topics in the metadata of a running cluster",
                     "castellan metadata-shell --controllers localhost:9093 ls /image/topics/byName"}}}};
}

int run_metadata_shell(Parsed& parsed, Environment& environment) {
  on_interrupt_say("Nothing was changed.");
  auto arguments = read_shell_arguments(parsed, environment.clock.wall());
  if (!arguments) return end_with(1, parsed.usage(arguments.error().message).error().message + "\n", environment);
  const auto source = open_metadata_source(*arguments, environment);
  if (!source) return report_shell_error(source.error(), environment);
  if (arguments->at_time) {
    const auto offset = (*source)->offset_at(*arguments->at_time);
    if (!offset) return report_shell_error(offset.error(), environment);
    arguments->at_offset = *offset;
  }
  const bool interactive = arguments->command.empty() && !arguments->json;
  ShellSession session(**source, environment.out, environment.err,
                       {.at_offset = arguments->at_offset,
                        .interactive = interactive,
                        .width = interactive ? screen_width() : 0,
                        .stop_watching = [] { return is_shell_interrupted() || !output_is_wanted(); }});
  // diff reads only the offsets that it compares.
  auto done = !arguments->command.empty() && arguments->command.front() == "diff" ? Result<void>() : session.refresh();
  if (done && !arguments->json) done = session.run(arguments->command);
  if (!done) return report_shell_error(done.error(), environment);
  if (interactive) return talk(session, environment);
  if (session.shell().has_refused()) environment.reporter->note_failure();
  if (!arguments->json) return 0;
  const auto rows = session.shell().as_json(arguments->command);
  return end_with(rows ? 0 : 1, (rows ? rows->text() : rows.error().message) + "\n", environment);
}

}  // namespace castellan::cli
