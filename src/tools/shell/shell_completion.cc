// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The part of Shell that completes a line.

#include "tools/shell/shell.h"

namespace castellan::cli {

std::vector<std::string> Shell::completions(std::string_view line) const {
  const size_t word_start = line.find_last_of(' ') + 1;
  const std::string word(line.substr(word_start));
  const std::string_view before = line.substr(std::min(line.find_first_not_of(' '), line.size()));
  std::vector<std::string> candidates;
  if (before.size() == word.size() || before.starts_with("man ")) {
    for (const Command& command : commands()) {
      if (is_offered(command) && command.name.starts_with(word)) candidates.emplace_back(command.name);
    }
    return candidates;
  }
  const std::string directory = word.substr(0, word.find_last_of('/') + 1);
  const std::string_view begun = std::string_view(word).substr(directory.size());
  const auto found = look_up(directory);
  if (found.size() != 1 || !found.front().node.is_directory()) return candidates;
  const ShellNode& node = found.front().node;
  for (const std::string& name : node.names()) {
    const auto child = name.starts_with(begun) ? node.child(name) : std::nullopt;
    if (child) candidates.push_back(directory + name + (child->is_directory() ? "/" : ""));
  }
  return candidates;
}

}  // namespace castellan::cli
