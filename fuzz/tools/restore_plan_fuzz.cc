// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Any bytes as the plan of `castellan restore`. One that is accepted must be written and read again unchanged.

#include "common/base/bytes.h"
#include "common/base/check.h"
#include "tools/restore/plan.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace castellan;
  using namespace castellan::cli::restore;
  const auto plan = parse_plan(as_text({data, size}));
  if (!plan) return 0;
  const std::string text = plan_text(*plan);
  const auto again = parse_plan(text);
  CHECK(again && plan_text(*again) == text);
  return 0;
}
