// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// castellan container configure|format|setup: what the image's start scripts call before the server. `setup` has the
// arguments of Apache Kafka's KafkaDockerWrapper, since people's own start scripts call that.

#include <unistd.h>

#include <ostream>

#include "common/base/words.h"
#include "system/io/posix/file_access.h"
#include "tools/arguments/parsed.h"
#include "tools/container/first_voters.h"
#include "tools/container/properties.h"
#include "tools/input_file.h"
#include "tools/stored_secrets.h"
#include "tools/tools.h"

namespace castellan::cli {
namespace {

config::ConfigMap process_variables() {
  config::ConfigMap variables;
  for (char** entry = ::environ; *entry != nullptr; ++entry) {
    if (const auto parts = words::split(*entry, '=', 2); parts.size() == 2) variables.emplace(parts[0], parts[1]);
  }
  return variables;
}

// `format` leaves the file alone, because a start script may have edited it.
Result<ContainerPlan> prepare_container(const std::string& path, const Parsed& parsed,
                                        const config::ConfigMap& variables, io::FileSystem& files) {
  const ContainerFolders folders{.defaults = parsed.find("default-configs-dir").value_or("/etc/kafka/docker"),
                                 .mounted = parsed.find("mounted-configs-dir").value_or("/mnt/shared/config"),
                                 .secrets = parsed.find("secrets-dir").value_or("/etc/kafka/secrets"),
                                 .root = parsed.find("root-dir").value_or("")};
  TRY(ContainerPlan plan, plan_container(variables, folders, files));
  if (parsed.command == "format") {
    TRY(const std::string text, read_input(path, files));
    TRY(plan.settings, config::parse_properties(text, path));
    plan.warnings.clear();  // `configure` has printed them
    return plan;
  }
  // In place: it may be a mount point, and each start writes it again.
  TRY(auto file, files.open(path, io::OpenMode::create));
  if (has_secret(config::parse_properties(plan.properties, path).value_or(plan.settings))) {
    // Only the owner can change the mode, and the image's own file may belong to another user.
    if (!io::deny_access_to_others(path) && files.remove(path)) {
      TRY(file, files.open(path, io::OpenMode::create));
    }
    if (const auto denied = io::deny_access_to_others(path); !denied && io::is_readable_by_others(path))
      plan.warnings.push_back(
          fmt::format("Every user can read the passwords in this file: {}", denied.error().message));
  }
  TRY_VOID(file->truncate(0));
  TRY_VOID(file->write_at(0, as_bytes(plan.properties)));
  return plan;
}

}  // namespace

ToolSpec container_spec() {
  const std::vector<Option> folders{
      {.name = "--default-configs-dir",
       .short_name = "-D",
       .value = "DEFAULT_CONFIGS_DIR",
       .help = "The folder with the default server.properties. Default: /etc/kafka/docker."},
      {.name = "--mounted-configs-dir",
       .short_name = "-M",
       .value = "MOUNTED_CONFIGS_DIR",
       .help = "The folder with your own server.properties, if any. Default: /mnt/shared/config."},
      {.name = "--final-configs-dir",
       .short_name = "-F",
       .value = "FINAL_CONFIGS_DIR",
       .help = "The folder that server.properties is written to. Default: /opt/kafka/config."},
      {.name = "--secrets-dir",
       .value = "SECRETS_DIR",
       .help = "The folder with the files that KAFKA_SSL_* name. Default: /etc/kafka/secrets."},
      {.name = "--root-dir",
       .value = "ROOT_DIR",
       .help = "The folder with the volumes var/lib/kafka/data and bitnami. Default: /."}};
  std::vector<Option> format_options = folders;
  format_options.push_back(
      {.name = "--config", .value = "CONFIG", .help = "The file that the node will run, if it is another one."});
  return {
      .program = "castellan container",
      .purpose = "Prepares a node from KAFKA_* variables, as the images apache/kafka, cp-kafka and bitnami/kafka do.",
      .commands =
          {{"configure", "Writes server.properties.", folders},
           {"format", "Formats new directories for the server.properties that was written.", format_options},
           {"setup",
            "Writes server.properties, and formats new directories with $CLUSTER_ID and $CASTELLAN_FORMAT_OPTIONS.",
            folders}},
      .native = {
          .examples = {{"Write config/server.properties from the KAFKA_* variables",
                        "castellan container configure --default-configs-dir defaults --final-configs-dir config"}}}};
}

int run_container(Parsed& parsed, Environment& environment) {
  const config::ConfigMap variables = process_variables();
  auto path = io::join(parsed.find("final-configs-dir").value_or("/opt/kafka/config"), "server.properties");
  if (parsed.command == "format") path = parsed.find("config").value_or(path);
  auto plan = prepare_container(path, parsed, variables, environment.files);
  if (!plan) return end_with(Result<void>(unexpected(plan.error())), environment);
  const bool formats = parsed.command != "configure" && plan->formats;
  const Result<void> chosen = formats ? choose_first_voters(*plan, variables, environment.files) : Result<void>();
  for (const std::string& warning : plan->warnings) environment.err << "WARN " << warning << "\n";
  if (!chosen) return end_with(chosen, environment);
  if (!formats) return 0;

  if (plan->cluster_id.empty())
    return end_with(1, "CLUSTER_ID is not set: give all nodes the same one.\n", environment);
  std::vector<std::string> formatting{"format", "--ignore-formatted", "--cluster-id=" + plan->cluster_id, "--config",
                                      path};
  formatting.insert(formatting.end(), plan->format_options.begin(), plan->format_options.end());
  std::ranges::move(given_format_options(variables), std::back_inserter(formatting));
  return run_tool("storage", formatting, environment);
}

}  // namespace castellan::cli
