// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The tools that write and read records, for the table in tools/tools.cc. Records come from the process's standard
// input and go to its standard output, past the Environment's streams.

#pragma once

#include <span>

#include "tools/arguments/parsed.h"
#include "tools/environment.h"

namespace castellan::cli::records {

int run_console_producer(Parsed& parsed, Environment& environment);
int run_console_consumer(Parsed& parsed, Environment& environment);
int run_console_share_consumer(Parsed& parsed, Environment& environment);
int run_producer_perf_test(Parsed& parsed, Environment& environment);
int run_consumer_perf_test(Parsed& parsed, Environment& environment);
int run_share_consumer_perf_test(Parsed& parsed, Environment& environment);
int run_e2e_latency(Parsed& parsed, Environment& environment);
int run_verifiable_producer(Parsed& parsed, Environment& environment);
int run_verifiable_consumer(Parsed& parsed, Environment& environment);
int run_verifiable_share_consumer(Parsed& parsed, Environment& environment);
int run_replica_verification(Parsed& parsed, Environment& environment);
int run_resend(Parsed& parsed, Environment& environment);

ToolSpec console_producer_spec();
ToolSpec console_consumer_spec();
ToolSpec console_share_consumer_spec();
ToolSpec producer_perf_test_spec();
ToolSpec consumer_perf_test_spec();
ToolSpec share_consumer_perf_test_spec();
ToolSpec e2e_latency_spec();
ToolSpec verifiable_producer_spec();
ToolSpec verifiable_consumer_spec();
ToolSpec verifiable_share_consumer_spec();
ToolSpec replica_verification_spec();
ToolSpec resend_spec();

}  // namespace castellan::cli::records
