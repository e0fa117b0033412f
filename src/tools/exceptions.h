// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Errors as Kafka's tools print them. An error from the cluster has a code, and is shown behind the class of its Java
// exception, which scripts look for; what a tool finds wrong itself has none. There are no stack traces.

#pragma once

#include "client/error_texts.h"
#include "tools/environment.h"

namespace castellan::cli {

std::unexpected<Error> formatted_mistake(fmt::string_view format, fmt::format_args arguments);

// The tool's own objection: its code is NONE.
template <class... Arguments>
std::unexpected<Error> mistake(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
  return formatted_mistake(format, fmt::make_format_args(arguments...));
}

// The Java class alone.
std::string exception_class_of(const Error& error);
// "org.apache.kafka.common.errors.TimeoutException: ..."; a mistake() has only its message. So has every error
// under the tool's own name (tools/arguments/reporter.h).
std::string exception_text(const Error& error, const Reporter& reporter);

// Exit code 0; or 1, and exception_text() on standard error unless that is empty.
int end_with_exception(const Result<void>& done, Environment& environment);

}  // namespace castellan::cli
