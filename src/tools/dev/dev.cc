// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// `castellan dev`: prepares a data folder, starts its nodes, waits until they are ready, and runs until it is stopped.
// The exit code is 0 after a stop signal, and 1 if the start fails or every node has ended and one has failed.

#include <fmt/format.h>

#include "common/config/mask_secrets.h"
#include "tools/dev/local_cluster.h"
#include "tools/dev/node_processes.h"
#include "tools/dev/options.h"
#include "tools/dev/supervisor.h"
#include "tools/dev/temporary_folder.h"
#include "tools/tools.h"

namespace castellan::cli::dev {
namespace {

Result<int> run_nodes(const Parsed& parsed, Environment& environment) {
  TRY(const Options options, read_options(parsed));
  TRY(const auto processes, NodeProcesses::open());
  std::unique_ptr<TemporaryFolder> temporary;
  if (options.data_folder.empty()) {
    TRY(temporary, TemporaryFolder::create(environment));
  }
  PortReservations ports;
  TRY(const LocalCluster cluster,
      prepare_cluster(options, temporary ? temporary->path() : options.data_folder, ports, environment));
  return Supervisor(options, cluster, *processes, environment).run();
}

}  // namespace
}  // namespace castellan::cli::dev

namespace castellan::cli {

int run_dev(Parsed& parsed, Environment& environment) {
  const Result<int> exit_code = dev::run_nodes(parsed, environment);
  if (exit_code) return *exit_code;
  return end_with(1, fmt::format("castellan dev: {}\n", config::mask_secrets(exit_code.error().message)), environment);
}

}  // namespace castellan::cli
