// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Which part of the cluster a viewer has on the screen: the query of state.json. Pure.
//
//   topics=orders&groups=&sort=size&from.topics=50&open=KEY&open=KEY&from.KEY=100

#pragma once

#include <map>
#include <set>

#include "common/base/result.h"

namespace castellan::page {

struct Query {
  static constexpr size_t max_open = 10;
  enum class Sort : uint8_t { problems, size, rate };

  Sort sort = Sort::problems;          // of the topics
  std::string topics, groups;          // what their names contain, in upper case
  std::set<std::string> open;          // the keys of rows whose details are wanted
  std::map<std::string, size_t> from;  // the first row of each list, by the list's key

  // INVALID_REQUEST names the parameter. Unknown ones, which a proxy may add, are ignored.
  static Result<Query> parse(std::string_view text);
};

}  // namespace castellan::page
