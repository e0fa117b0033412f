// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A line of a dialogue, taken apart: `vote from=2 epoch=3 last=9-2` is a name, words, and values by key.

#pragma once

#include <algorithm>
#include <map>
#include <sstream>
#include <string>
#include <vector>

#include "metadata/raft/types.h"

namespace castellan::raft {

struct Command {
  std::string name;
  std::vector<std::string> words;
  std::map<std::string, std::string> values;

  explicit Command(const std::string& line) {
    std::istringstream in(line);
    in >> name;
    for (std::string word; in >> word;) {
      const size_t at = word.find('=');
      if (at == std::string::npos) words.push_back(word);
      else values[word.substr(0, at)] = word.substr(at + 1);
    }
  }
  bool has(const std::string& key) const { return values.contains(key); }
  bool says(const std::string& word) const { return std::ranges::find(words, word) != words.end(); }
  std::string text(const std::string& key) const { return has(key) ? values.at(key) : ""; }
  int64_t number(const std::string& key, int64_t otherwise) const { return has(key) ? std::stoll(values.at(key)) : otherwise; }
  LogPosition position(const std::string& key) const {
    const std::string value = values.at(key);
    const size_t dash = value.find('-', 1);
    return {Offset{std::stoll(value.substr(0, dash))}, Epoch{std::stoi(value.substr(dash + 1))}};
  }
  std::vector<std::string> list(const std::string& key) const {
    std::vector<std::string> items;
    std::istringstream in(text(key));
    for (std::string item; std::getline(in, item, ',');) items.push_back(item);
    return items;
  }
};

}  // namespace castellan::raft
