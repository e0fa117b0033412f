// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/directory_spelling.h"

#include "common/base/latin1.h"

namespace castellan::cli {

std::string as_java_reads(std::string_view name) { return latin1_to_utf8(name); }

void settle_directory_names(config::ServerConfig& server, const io::FileSystem& files) {
  const auto settle = [&](std::string& directory, bool tell) {
    const std::string java = as_java_reads(directory);
    if (java == directory || files.exists(directory)) return;
    if (files.exists(java)) {
      directory = java;
    } else if (const auto undecoded = decoded_as(Decoding::undecoded, directory); files.exists(undecoded)) {
      directory = undecoded;
    } else if (tell) {
      server.warnings.push_back(
          fmt::format("there is neither {} nor {}, as Apache Kafka reads that name", directory, java));
    }
  };
  for (auto& directory : server.log_dirs) settle(directory, true);
  settle(server.metadata_log_dir, false);
}

}  // namespace castellan::cli
