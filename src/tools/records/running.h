// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// How each of these tools starts, speaks and ends.

#pragma once

#include "client/records/network.h"
#include "tools/arguments/parsed.h"
#include "tools/exceptions.h"
#include "tools/terminal.h"

namespace castellan::cli::records {

// The tools are this library's only users, and speak its language throughout.
using namespace client::records;

// The exit code: 1 after an error, which is printed; 128 and its number after a signal; else 0.
int run_tool(const Parsed& parsed, Environment& environment, Result<void> (*work)(const Parsed&, Environment&));

// For a client. From here on signals are for the tool to act on.
Surroundings surroundings_of(Environment& environment);

// A line to standard output, at once.
void say(Environment& environment, std::string_view line);
// After a signal, and when what say() writes has no reader any more.
bool must_stop(const Environment& environment);
// A line to standard error in the form of Kafka's log: "[2026-01-01 12:00:00,000] WARN text".
void log_line(Environment& environment, std::string_view level, std::string_view text);
std::string message_of(const Error& error);
// With the class of Java's exception before it.
std::string describe(const Error& error, const Environment& environment);

}  // namespace castellan::cli::records
