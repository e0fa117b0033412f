// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The command line of bench_keyed, as a plain value. A wrong command line ends the program with the usage text.

#pragma once

#include <charconv>
#include <cstdint>
#include <span>
#include <string>

#include "failure.h"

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

// The value of the argument `name`.
template <class T>
T number_of(std::string_view name, const std::string& text, T least, T most) {
  T number{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  const bool is_in_range = number >= least && number <= most;
  if (error != std::errc{} || end != text.data() + text.size() || !is_in_range)
    exit_with("{} is '{}'. Give a number from {} to {}", name, text, least, most);
  return number;
}

}  // namespace castellan::keyed_load
