// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The tools that write and read records, for the table in tools/tools.cc. Records come from the process's standard
// input and go to its standard output, past the Environment's streams.

#pragma once

#include <span>

#include "tools/environment.h"
#include "tools/manual.h"

namespace castellan::cli::records {

int run_console_producer(std::span<const std::string> arguments, Environment& environment);
int run_console_consumer(std::span<const std::string> arguments, Environment& environment);
int run_console_share_consumer(std::span<const std::string> arguments, Environment& environment);
int run_producer_perf_test(std::span<const std::string> arguments, Environment& environment);
int run_consumer_perf_test(std::span<const std::string> arguments, Environment& environment);
int run_share_consumer_perf_test(std::span<const std::string> arguments, Environment& environment);
int run_e2e_latency(std::span<const std::string> arguments, Environment& environment);
int run_verifiable_producer(std::span<const std::string> arguments, Environment& environment);
int run_verifiable_consumer(std::span<const std::string> arguments, Environment& environment);
int run_verifiable_share_consumer(std::span<const std::string> arguments, Environment& environment);
int run_replica_verification(std::span<const std::string> arguments, Environment& environment);
int run_resend(std::span<const std::string> arguments, Environment& environment);

Manual console_producer_manual();
Manual console_consumer_manual();
Manual console_share_consumer_manual();
Manual producer_perf_test_manual();
Manual consumer_perf_test_manual();
Manual share_consumer_perf_test_manual();
Manual e2e_latency_manual();
Manual verifiable_producer_manual();
Manual verifiable_consumer_manual();
Manual verifiable_share_consumer_manual();
Manual replica_verification_manual();
Manual resend_manual();

}  // namespace castellan::cli::records
