// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// `castellan produce` and `castellan consume`, for the table in tools/tools.cc. Apache Kafka has no such scripts.
// Records come from the process's standard input and go to its standard output, past the Environment's streams.

#pragma once

#include <span>

#include "tools/arguments/parsed.h"
#include "tools/environment.h"

namespace castellan::cli::records {

int run_produce(Parsed& parsed, Environment& environment);
int run_consume(Parsed& parsed, Environment& environment);

ToolSpec produce_spec();
ToolSpec consume_spec();

}  // namespace castellan::cli::records
