// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Health checks and stop scripts find Apache Kafka's server with `pgrep -f kafka.Kafka` or `pgrep -f
// kafka-server-start`. Our server appends one word with both names to the command line that /proc shows:
//
//   castellan server FILE [kafka-server-start.sh kafka.Kafka FILE ]

#pragma once

#include <string>
#include <string_view>

namespace castellan::cli {

// Before the process has other threads. Does nothing on a kernel without CONFIG_CHECKPOINT_RESTORE.
void add_process_title(const std::string& properties_file);

// Whether this word of a command line is the appended one.
bool is_process_title(std::string_view word);

// The properties file that the appended word names.
std::string file_in_process_title(std::string_view title);

}  // namespace castellan::cli
