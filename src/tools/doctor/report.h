// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the doctor has found, and its two output forms. Secrets and control characters are masked. Pure.

#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace castellan::cli::doctor {

enum class Severity : uint8_t { error, warning, note };

struct Finding {
  Severity severity = Severity::error;
  std::string_view check;  // a literal; scripts depend on it, and doc/reference/tools/doctor.md lists it
  std::string problem;
  std::string remedy;
  // Only for the findings of metadata/diagnosis. The text names some of the partitions, and JSON has all.
  std::string_view reason = {};
  std::vector<std::string> partitions = {};

  friend bool operator==(const Finding&, const Finding&) = default;
};

inline constexpr int exit_errors = 1;
inline constexpr int exit_warnings = 2;
inline constexpr int exit_usage = 3;

class Report {
 public:
  // A finding that the report already has is dropped.
  void add(Finding finding);
  void add(Severity severity, std::string_view check, std::string_view problem, std::string_view remedy) {
    add({severity, check, std::string(problem), std::string(remedy)});
  }
  void error(std::string_view check, std::string_view problem, std::string_view remedy) {
    add(Severity::error, check, problem, remedy);
  }
  void warning(std::string_view check, std::string_view problem, std::string_view remedy) {
    add(Severity::warning, check, problem, remedy);
  }
  void note(std::string_view check, std::string_view problem, std::string_view remedy) {
    add(Severity::note, check, problem, remedy);
  }

  size_t count(Severity severity) const;
  int exit_code() const;
  std::string text() const;
  std::string json() const;

 private:
  std::vector<Finding> findings_;  // errors first
};

}  // namespace castellan::cli::doctor
