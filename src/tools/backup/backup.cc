// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The command line of `castellan backup`.

#include "tools/backup/metadata_export.h"
#include "tools/tools.h"

namespace castellan::cli {

namespace {

Result<void> act_on_backup(admin::Invocation& run) {
  const std::vector<std::string>& files = run.given.positionals;
  if (files.size() > 1) return run.usage("give one file");
  TRY_VOID(run.prepare_admin());
  on_interrupt_say(files.empty() ? "Nothing was changed." : "The same command continues from here.");
  return files.empty() ? admin::export_metadata(run) : admin::import_metadata(run, files.front());
}

}  // namespace

ToolSpec backup_spec() {
  const Option server{.name = "--bootstrap-server", .value = "HOST:PORT,...", .help = "The addresses of brokers."};
  const Option config{.name = "--command-config", .value = "FILE", .help = "A file with client properties."};
  return {.program = "castellan backup",
          .purpose =
              "Copies the topics, settings, ACLs, quotas and group offsets of a cluster to a file, and from there "
              "to another cluster. It copies no records and no passwords.",
          .commands = {{.name = "export", .help = "Prints the file, as JSON.", .options = {server, config}},
                       {.name = "import",
                        .help = "Creates the missing topics, and adds the settings, quotas and ACLs. Deletes nothing.",
                        .options = {server,
                                    config,
                                    {.name = "--offsets",
                                     .help = "Also commits the offsets of the groups. Use it only if the records have "
                                             "the same offsets in this cluster."},
                                    {.name = "--dry-run", .help = "Prints the steps, and changes nothing."}},
                        .positional = "FILE",
                        .positional_help = "A file of export."}},
          .native = {.changes_cluster = without("export --dry-run"),
                     .examples = {
                         {"Write the file", "castellan backup export > metadata.json"},
                         {"Show what it would add to a cluster", "castellan backup import metadata.json --dry-run"}}}};
}

int run_backup(Parsed& parsed, Environment& environment) {
  admin::Invocation run(parsed, environment);
  return run.end(act_on_backup(run));
}

}  // namespace castellan::cli
