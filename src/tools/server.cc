// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-server-start.sh [-daemon] FILE [--override KEY=VALUE]...: reads and checks the configuration, then is the node until it is told to end. Exit code 0
// after SIGTERM, 1 with one line for what cannot be.

#include <ostream>

#include "tools/background.h"
#include "tools/directory_spelling.h"
#include "tools/process_title.h"
#include "tools/server_arguments.h"
#include "tools/tools.h"
#include "tools/version.h"
#include "common/config/mask_secrets.h"
#include "common/config/server_config.h"
#include "auth/java_compat/providers.h"
#include "server/node/build_commit.h"
#include "server/node/run_server.h"

namespace castellan::cli {
namespace {

std::string server_version_for(std::span<const std::string> arguments) {
  if (!std::ranges::contains(arguments, "--version")) return {};
  return fmt::format("{} (castellan {}) commit {}", kafka_version, program_version, build_commit());
}

Result<config::ServerConfig> read(const ServerArguments& arguments, const io::FileSystem& files, config::ConfigMap& unresolved) {
  TRY(unresolved, arguments.read(files));
  TRY(const auto properties, java_compat::resolve_providers(unresolved));
  auto server = config::ServerConfig::parse(properties);
  if (server) {
    if (auto supported = server->check_supported(); !supported) server = unexpected(supported.error());
  }
  if (!server) return unexpected(server.error().with_context(arguments.file));
  settle_directory_names(*server, files);
  return server;
}

}  // namespace

ToolSpec server_spec() {
  return {.program = "kafka-server-start.sh",
          .purpose = "Runs a broker, a controller or both from a properties file, until SIGTERM or Ctrl-C. The storage tool must format its directories first.",
          .dialect = Dialect::shell,
          .commands = {{.options = {{.name = "-daemon", .help = "Runs in the background, and logs to $LOG_DIR/kafkaServer.out. Must be the first argument."},
                                    {.name = "--override", .value = "property=value", .repeated = true, .help = "Overrides a setting of the file. May be repeated."},
                                    {.name = "--version", .help = "Prints the version."}},
                        .positional = "server.properties",
                        .words = Command::Words::optional}},
          .script = {.version_for = server_version_for, .usage = "USAGE: kafka-server-start.sh [-daemon] server.properties [--override property=value]*"},
          .native = {.examples = {{"Run a formatted node", "castellan server server.properties"},
                    {"Run it with one setting changed",
                     "castellan server server.properties --override log.retention.hours=24"}}}};
}

int run_server(Parsed& parsed, Environment& environment) {
  const auto arguments = ServerArguments::of(parsed);
  if (!arguments) return end_with(1, parsed.usage("it takes [-daemon] FILE [--override KEY=VALUE]...").error().message + "\n", environment);
  config::ConfigMap unresolved;
  auto server = read(*arguments, environment.files, unresolved);
  if (!server) {
    environment.err << "castellan: " << config::mask_secrets(server.error().message) << "\n";
    return 1;
  }
  if (arguments->background) {
    if (const auto gone = go_to_background(background_output()); !gone) {
      environment.err << "castellan: " << gone.error().message << "\n";
      return 1;
    }
  }
  add_process_title(arguments->file);
  return node::run_server(*server, std::move(unresolved));
}

}  // namespace castellan::cli
