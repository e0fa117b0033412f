// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// bench_keyed: a load generator that sends the requests of the OpenMessaging Benchmark's Java clients, on one thread.
//
//   bench_keyed rate --port 9092 --topic t --rate 5000 --seconds 10
//   bench_keyed steps --port 9092 --topic t --steps 200
//
// It prints one line of JSON, or exits with 1 at any error. The rate and the latencies exclude the warm-up.
// The counts and the times of `rate` include it. options.cc has the usage text, and bench/README.md the method.

#include <cstdio>
#include <ctime>

#include "clients.h"

namespace castellan::keyed_load {
namespace {

// The caller starts or stops its counters meanwhile.
void wait_for_line() {
  std::fflush(stdout);
  for (int letter = 0; letter != '\n' && letter != EOF;) letter = std::getchar();
}

void print_result(Ledger& ledger, bool is_complete, double seconds, double cpu_seconds) {
  const Counts& counts = ledger.counts;
  const double measured_seconds = seconds_of(ledger.last_consumed - ledger.measured_from);
  fmt::print(R"({{"rate": {:.1f}, "p50_ms": {:.3f}, "p99_ms": {:.3f}, "overloaded": {}, )",
             static_cast<double>(ledger.latencies.count()) / measured_seconds, ledger.latencies.percentile_ms(50),
             ledger.latencies.percentile_ms(99), !is_complete);
  fmt::print(R"("records": {}, "batches": {}, "produce_requests": {}, "fetch_requests": {}, "commit_requests": {}, )",
             counts.consumed, counts.batches, counts.produce_requests, counts.fetch_requests, counts.commit_requests);
  fmt::print("\"seconds\": {:.3f}, \"cpu_seconds\": {:.3f}}}\n", seconds, cpu_seconds);
}

void run(const Options& options) {
  Clients clients(options);
  if (options.mode == Mode::steps) clients.run_steps(options.warm_up_steps);
  clients.reset_ledger();
  if (options.pauses) {
    fmt::print("ready\n");
    wait_for_line();
  }

  const TimePoint start = Clock::now();
  const std::clock_t cpu_start = std::clock();
  bool is_complete = true;
  if (options.mode == Mode::steps) clients.run_steps(options.steps);
  else is_complete = clients.run_at_rate();
  print_result(clients.ledger(), is_complete, seconds_of(Clock::now() - start),
               static_cast<double>(std::clock() - cpu_start) / CLOCKS_PER_SEC);

  if (options.pauses) wait_for_line();
  clients.close_sessions();
}

}  // namespace
}  // namespace castellan::keyed_load

int main(int argc, char** argv) {
  const std::vector<std::string> words(argv + 1, argv + argc);
  castellan::keyed_load::run(castellan::keyed_load::parse_options(words));
}
