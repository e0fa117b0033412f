// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Java reads a properties file as Latin-1, byte by byte: a folder that the file names in UTF-8 as "büro" is "bÃ¼ro" to
// Apache Kafka. We read UTF-8, and find the folder that exists.

#pragma once

#include <string>

#include "common/config/server_config.h"
#include "system/io/file.h"

namespace castellan::cli {

// How Java understands, and writes to the disk, a name that stands in a properties file in UTF-8.
std::string as_java_reads(std::string_view name);

// Log directories that exist only as Java spells them are taken so. Where neither exists, a warning names both.
void settle_directory_names(config::ServerConfig& server, const io::FileSystem& files);

}  // namespace castellan::cli
