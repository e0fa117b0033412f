// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Sequences of well-formed requests to the transaction coordinator, with commits, roll-backs, timers and failovers
// between them.

#include "coordinator/transaction/fuzz_driver.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  castellan::transaction::FuzzDriver({data, size}).run();
  return 0;
}
