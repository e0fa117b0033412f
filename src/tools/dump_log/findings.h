// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What does not fit together in files that could be read all the same, told after all of them.

#pragma once

#include <ostream>
#include <string>
#include <vector>

namespace castellan::cli {

class Findings {
 public:
  void add(std::string line) { groups_.push_back({std::move(line), {}}); }
  void add(const std::string& heading, std::string line) {
    if (groups_.empty() || groups_.back().heading != heading) groups_.push_back({heading, {}});
    groups_.back().lines.push_back(std::move(line));
  }
  void print(std::ostream& out) const {
    for (const Group& group : groups_) {
      out << group.heading << "\n";
      for (const std::string& line : group.lines) out << "  " << line << "\n";
    }
  }

 private:
  struct Group {
    std::string heading;
    std::vector<std::string> lines;
  };
  std::vector<Group> groups_;
};

}  // namespace castellan::cli
