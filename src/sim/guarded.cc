// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/guarded.h"

#include <fmt/format.h>

#include "common/base/check.h"

namespace castellan::sim {

namespace {

struct CheckFailed {
  std::string message;
};
void throw_check(const std::string& message) { throw CheckFailed{message}; }

}  // namespace

std::optional<std::string> run_guarded(const std::function<void()>& run) {
  std::optional<std::string> failure;
  set_check_failure_hook(throw_check);
  try {
    run();
  } catch (const CheckFailed& failed) {
    failure = failed.message;
  } catch (const std::exception& error) {
    failure = fmt::format("an exception: {}", error.what());
  }
  set_check_failure_hook(nullptr);
  return failure;
}

}  // namespace castellan::sim
