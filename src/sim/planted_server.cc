// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The only difference between castellan-planted and castellan. It plants the fault that the variable
// CASTELLAN_PLANTED_FAULT names, before main starts a thread. No package contains this program.

#include <fmt/format.h>

#include <cstdlib>

#include "common/base/planted_fault.h"

namespace castellan::sim {
namespace {

Fault fault_from_environment() {
  const char* name = std::getenv("CASTELLAN_PLANTED_FAULT");
  if (const auto fault = find_planted_fault(name == nullptr ? "" : name)) return *fault;
  fmt::print(stderr, "Set CASTELLAN_PLANTED_FAULT to a name that `castellan-sim faults` lists.\n");
  std::_Exit(2);
}

const ScopedFault fault_of_process(fault_from_environment());

}  // namespace
}  // namespace castellan::sim
