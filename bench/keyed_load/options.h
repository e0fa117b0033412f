// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The command line of bench_keyed, as a plain value. A wrong command line ends the program with the usage text.

#pragma once

#include <cstdint>
#include <span>
#include <string>

namespace castellan::keyed_load {

enum class Mode { rate, steps };

// The usage text in options.cc describes each field.
struct Options {
  Mode mode = Mode::rate;
  uint16_t port = 0;
  std::string topic;
  size_t producers = 4;
  size_t consumers = 4;
  bool has_keys = true;
  size_t batch_size = 16384;
  uint64_t seed = 1;
  bool pauses = false;

  double rate = 5000;
  double seconds = 5;
  double warm_up_seconds = 1;

  size_t steps = 200;
  size_t warm_up_steps = 20;
};

// `words` excludes the program's name.
Options parse_options(std::span<const std::string> words);

}  // namespace castellan::keyed_load
