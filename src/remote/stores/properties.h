// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The settings of a store by name and type. It remembers which ones were asked for. Pure.
//
// An error is INVALID_CONFIG and names the key. A value that is empty counts as absent.

#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "common/base/result.h"

namespace castellan::stores {

class Properties {
 public:
  // The keys lack `prefix`, which messages add. `values` outlives this object.
  Properties(const std::map<std::string, std::string>& values, std::string prefix)
      : values_(values), prefix_(std::move(prefix)) {}

  std::optional<std::string> text(const std::string& key);
  Result<std::string> required(const std::string& key, std::string_view meaning);
  Result<std::optional<bool>> boolean(const std::string& key);
  Result<std::optional<int64_t>> integer(const std::string& key, int64_t min, int64_t max);

  std::string name_of(std::string_view key) const { return prefix_ + std::string(key); }
  std::unexpected<Error> refuse(std::string_view key, std::string_view why) const;
  // The full names of the keys that nobody has asked for.
  std::vector<std::string> unused() const;

 private:
  const std::map<std::string, std::string>& values_;
  std::string prefix_;
  std::set<std::string> used_;
};

}  // namespace castellan::stores
