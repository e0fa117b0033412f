// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The program: a tool by the name it was started under (kafka-storage.sh) or by its first argument (castellan storage).

#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>

#include <iostream>

#include "common/base/crash.h"
#include "common/base/version.h"
#include "server/node/build_commit.h"
#include "tools/terminal.h"
#include "tools/tools.h"
#include "system/io/posix/posix_file_system.h"

int main(int count, char** arguments) {
  castellan::cli::guard_standard_streams();
  castellan::install_crash_handler(fmt::format("castellan {} commit {}", castellan::program_version, castellan::build_commit()));
  // A library that logs must not mix its lines into the output of a tool. The server sets up its own log.
  spdlog::default_logger_raw()->sinks() = {std::make_shared<spdlog::sinks::stderr_sink_mt>()};
  auto files = castellan::io::make_posix_file_system();
  auto clock = castellan::io::make_system_clock();
  auto entropy = castellan::io::make_system_entropy();
  castellan::cli::Environment environment{*files, *clock, *entropy, std::cout, std::cerr};
  std::string program = count > 0 ? castellan::io::base_name(arguments[0]) : "castellan";
  std::vector<std::string> rest(arguments + std::min(count, 1), arguments + count);
  int exit_code = castellan::cli::run(program, rest, environment);
  std::cout.flush();
  return exit_code;
}
