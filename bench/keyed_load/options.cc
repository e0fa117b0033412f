// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "options.h"

namespace castellan::keyed_load {
namespace {

constexpr std::string_view usage = R"(usage: bench_keyed rate|steps --port PORT --topic NAME [OPTION VALUE]...
  --port PORT          of a broker on 127.0.0.1
  --topic NAME         an existing topic that has no other producer
  --producers 4
  --consumers 4
  --keys 1             0 sends records without keys to a sticky partition
  --batch-size 16384   the producers' batch.size
  --seed 1
  --pause 0            1 prints "ready" before the load. It then reads one line before the load, and one before it exits
rate:
  --rate 5000          records per second, of all producers
  --seconds 5
  --warm-up-seconds 1  load at the same rate, whose latencies do not count
steps:
  --steps 200
  --warm-up-steps 20   steps before "ready", which do not count)";

void set_option(Options& options, const std::string& name, const std::string& text) {
  if (name == "--port") options.port = number_of<uint16_t>(name, text, 1, UINT16_MAX);
  else if (name == "--topic") options.topic = text;
  else if (name == "--producers") options.producers = number_of<size_t>(name, text, 1, 100);
  else if (name == "--consumers") options.consumers = number_of<size_t>(name, text, 1, 100);
  else if (name == "--keys") options.has_keys = number_of(name, text, 0, 1) == 1;
  else if (name == "--batch-size") options.batch_size = number_of<size_t>(name, text, 2048, 1 << 20);
  else if (name == "--seed") options.seed = number_of<uint64_t>(name, text, 0, UINT64_MAX);
  else if (name == "--pause") options.pauses = number_of(name, text, 0, 1) == 1;
  else if (name == "--rate") options.rate = number_of(name, text, 1.0, 1e7);
  else if (name == "--seconds") options.seconds = number_of(name, text, 0.1, 600.0);
  else if (name == "--warm-up-seconds") options.warm_up_seconds = number_of(name, text, 0.0, 600.0);
  else if (name == "--steps") options.steps = number_of<size_t>(name, text, 1, 1'000'000);
  else if (name == "--warm-up-steps") options.warm_up_steps = number_of<size_t>(name, text, 0, 1'000'000);
  else exit_with("there is no option '{}'\n{}", name, usage);
}

}  // namespace

Options parse_options(std::span<const std::string> words) {
  if (words.empty() || (words[0] != "rate" && words[0] != "steps"))
    exit_with("the first argument must be rate or steps\n{}", usage);
  Options options{.mode = words[0] == "rate" ? Mode::rate : Mode::steps};
  for (size_t i = 1; i < words.size(); i += 2) {
    if (i + 1 == words.size()) exit_with("{} needs a value\n{}", words[i], usage);
    set_option(options, words[i], words[i + 1]);
  }
  if (options.port == 0 || options.topic.empty()) exit_with("--port and --topic are required\n{}", usage);
  return options;
}

}  // namespace castellan::keyed_load
