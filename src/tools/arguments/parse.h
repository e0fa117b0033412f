// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Reads a tool's arguments by its declaration. The reporter says whether the dialect is the script's or the native one.
//
//   const Call call = parse(spec, arguments, reporter, files);
//   if (call.ending) print(*call.ending);
//   else run(call.parsed);
//
// It reads the files that `@` names. In the native dialect it also reads the client file, which may have the address.

#pragma once

#include "system/io/file.h"
#include "tools/arguments/connection_defaults.h"

namespace castellan::cli {

// What is printed instead of running the tool: the help, the version or a usage error.
struct Ending {
  int exit_code = 0;
  std::string message;
  bool is_for_output = exit_code == 0;
  // The native help is wanted instead of a message. `command` is null for that of the whole tool.
  bool is_native_help = false;
  const Command* command = nullptr;
};

struct Call {
  Parsed parsed;
  std::optional<Ending> ending;
  std::string warning;  // for standard error, before the tool runs
  ChosenCluster cluster;
};

Call parse(const ToolSpec& spec, std::span<const std::string> arguments, std::shared_ptr<Reporter> reporter,
           const io::FileSystem& files, const Variables& variables = {});

}  // namespace castellan::cli
