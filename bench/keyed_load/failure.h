// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Ends the load generator at the first error, because a measurement with errors has no value. Any thread may call it.
//
//   require_no_error(response.error_code, "Fetch of partition {}", index);

#pragma once

#include <unistd.h>

#include <cerrno>

#include "common/base/result.h"

namespace castellan::keyed_load {

// Prints the message to standard error, and exits with 1.
template <class... Args>
[[noreturn]] void exit_with(fmt::format_string<Args...> format, Args&&... args) {
  fmt::print(stderr, "{}: {}\n", program_invocation_short_name, fmt::format(format, std::forward<Args>(args)...));
  ::_exit(1);
}

// The format names the request.
template <class... Args>
void require_no_error(int16_t code, fmt::format_string<Args...> format, Args&&... args) {
  if (code == 0) return;
  exit_with("{} failed with {}. See the brokers' logs", fmt::format(format, std::forward<Args>(args)...),
            error_name(static_cast<ErrorCode>(code)));
}

template <class T>
T value_or_exit(Result<T> result, std::string_view activity) {
  if (!result) exit_with("cannot {}: {}", activity, result.error().message);
  if constexpr (!std::is_void_v<T>) return std::move(*result);
}

}  // namespace castellan::keyed_load
