// SPDX-License-Identifier: Apache-2.0
// Castellan authors
//
// For tests: runs a command as the program does, and keeps what it printed. Its clock stands still, and its entropy is always zero.

#pragma once

#include <span>
#include <sstream>
#include <string>
#include <vector>

#include "tools/tools.h"

namespace castellan::cli {

struct Output {
  int code = 0;
  std::string out;
  std::string err;
};

inline Output output_of(std::string_view tool, io::FileSystem& files, const std::vector<std::string>& arguments) {
  struct StandingClock final : io::Clock {
    MonotonicTime monotonic() const override { return {}; }
    WallTime wall() const override { return {}; }
  } clock;
  struct NoEntropy final : io::Entropy {
    uint64_t next() override { return 0; }
  } entropy;
  std::ostringstream out, err;
  Environment environment{files, clock, entropy, out, err};
  const int code = run_tool(tool, arguments, environment);
  return {code, out.str(), err.str()};
}

}  // namespace castellan::cli
