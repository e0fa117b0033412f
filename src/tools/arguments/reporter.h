// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// How one run of a tool reports: as Apache Kafka's script, or as `castellan TOOL`.
//
// A script has Apache Kafka's messages and exit codes. The native form differs:
// - A usage error has no table of options, and an error has no Java class name.
// - Any failure gives an exit code other than 0.
// - Control characters from clients are escaped on a terminal.
//
// Owner: Environment. Any thread.

#pragma once

#include <atomic>
#include <string>
#include <string_view>

namespace castellan::cli {

class Reporter {
 public:
  // For a script.
  Reporter() = default;
  // For `castellan TOOL`. The name outlives it.
  Reporter(std::string_view tool, bool output_is_terminal) : tool_(tool), output_is_terminal_(output_is_terminal) {}

  bool is_native() const { return !tool_.empty(); }
  std::string_view tool() const { return tool_; }

  // Records a failure after which Apache Kafka's tool exits with 0.
  void note_failure() { has_failure_ = true; }
  int exit_code(int of_script) const { return of_script == 0 && is_native() && has_failure_ ? 1 : of_script; }
  // Records a usage error, and returns "castellan topics: error: REASON".
  std::string note_usage_error(std::string_view reason);
  bool has_usage_error() const { return has_usage_error_; }

  // Removes prefixes such as "java.text.ParseException: ", unless this is a script.
  std::string without_java_classes(std::string text) const;

  // Returns whether text for standard output must be escaped.
  bool escapes_output() const { return output_is_terminal_; }
  // Return an id or a name that a client has chosen, for standard output and for standard error. They also escape line
  // feeds and tabs, which could forge rows and columns.
  std::string for_output(std::string_view text) const;
  std::string for_message(std::string_view text) const;

 private:
  std::string_view tool_;
  bool output_is_terminal_ = false;
  std::atomic<bool> has_failure_ = false;
  std::atomic<bool> has_usage_error_ = false;
};

}  // namespace castellan::cli
