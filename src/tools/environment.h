// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a tool may touch: files, chance, the clock, its two output streams, its reporter. main.cc hands out the real ones, tests others.

#pragma once

#include <iosfwd>
#include <memory>

#include "common/base/ids.h"
#include "system/io/clock.h"
#include "system/io/file.h"
#include "tools/arguments/reporter.h"

namespace castellan::cli {

struct Environment {
  io::FileSystem& files;
  io::Clock& clock;
  io::Entropy& entropy;
  std::ostream& out;
  std::ostream& err;
  std::shared_ptr<Reporter> reporter = std::make_shared<Reporter>();
};

// How tools end: what they made, or help, goes to standard output with exit code 0; a mistake or an error to standard error with 1. Returns the code.
int end_with(int exit_code, std::string_view text, Environment& environment);
int end_with(const Result<std::string>& text, Environment& environment);
int end_with(const Result<void>& done, Environment& environment);

// A random id as Kafka makes them: version 4, never reserved, and its text has no '-' (so that no shell tool takes it for a flag).
Uuid random_uuid(io::Entropy& entropy);

}  // namespace castellan::cli
