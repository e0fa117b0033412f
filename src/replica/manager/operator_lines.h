// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Lines for the operator, in the node's log. What a client or a bad disk can cause again and again comes at a bounded
// rate.
//
// One loop.

#pragma once

#include <string>
#include <vector>

#include "common/base/complaints.h"
#include "system/io/clock.h"

namespace castellan::log {
struct Notice;
}

namespace castellan::store {

class OperatorLines {
 public:
  explicit OperatorLines(const io::Clock& clock) : clock_(clock) {}

  // Lines that a log or a directory has for the operator.
  void print(const std::vector<log::Notice>& notices);
  // An error, at a bounded rate.
  void complain(std::string line);
  // The same for a condition that may resolve itself, and comes with every restart of a neighbour: nobody is to be
  // woken for it.
  void warn(std::string line);

 private:
  const io::Clock& clock_;
  Complaints complaints_;
};

}  // namespace castellan::store
