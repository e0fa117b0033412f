// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Sequences of well-formed requests to the group coordinator, with commits, roll-backs, timers and failovers between
// them.

#include "coordinator/group/fuzzing/driver.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  castellan::group::FuzzDriver({data, size}).run();
  return 0;
}
