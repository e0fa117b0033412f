// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The arguments of one run of a tool, by the names of their options.
//
// It refers to the tool's declaration, which outlives it. An error is a mistake (tools/exceptions.h).

#pragma once

#include <map>
#include <memory>
#include <optional>

#include "common/base/result.h"
#include "tools/arguments/flag_name.h"
#include "tools/arguments/reporter.h"

namespace castellan::cli {

struct Parsed {
  const ToolSpec* spec = nullptr;
  std::shared_ptr<Reporter> reporter;
  std::string command;
  std::map<std::string_view, std::vector<std::string>> given;  // Each use without a value has "".
  std::vector<std::string_view> order;                         // the names, as they came
  std::vector<std::string> positionals;

  void add(const Option& option, std::string value);

  bool has(FlagName flag) const { return given.contains(flag); }
  size_t count(FlagNames flags) const;  // how many of them are given
  bool holds(const Condition& condition) const;
  // These two return the last value. `otherwise` also stands for an empty one.
  std::optional<std::string> find(FlagName flag) const;
  std::string value(FlagName flag, std::string_view otherwise = {}) const;
  const std::vector<std::string>& values(FlagName flag) const;
  // Returns the value of an option whose type is a whole number.
  int64_t integer(FlagName flag, int64_t otherwise) const;
  // These two read an option of the type text, as the scripts of joptsimple do.
  Result<int32_t> number(FlagName flag, int32_t otherwise) const;
  Result<int64_t> long_number(FlagName flag, int64_t otherwise) const;

  // These report a mistake that the tool finds, as its parser would.
  std::unexpected<Error> usage(std::string_view reason) const;
  Result<void> require(FlagNames flags) const;
  Result<void> exclude(FlagName used, FlagNames others) const;  // `used` may be among the others.
  Result<void> exactly_one(FlagNames flags) const;
};

}  // namespace castellan::cli
