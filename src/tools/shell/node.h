// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A tree to look around in: directories, whose children are made when they are looked at, and texts. A cluster of a million partitions so
// costs no more than what is shown of it. What a node was made from must outlive it.

#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace castellan::cli {

class ShellNode {
 public:
  using Names = std::function<std::vector<std::string>()>;
  using Child = std::function<std::optional<ShellNode>(const std::string& name)>;

  static ShellNode text(std::string text) { return ShellNode(std::move(text)); }
  static ShellNode directory(Names names, Child child) { return ShellNode(std::move(names), std::move(child)); }
  // One whose children are known.
  static ShellNode directory(std::map<std::string, ShellNode> children) {
    const auto shared = std::make_shared<const std::map<std::string, ShellNode>>(std::move(children));
    return directory(
        [shared] {
          std::vector<std::string> names;
          for (const auto& [name, node] : *shared) names.push_back(name);
          return names;
        },
        [shared](const std::string& name) {
          const auto found = shared->find(name);
          return found == shared->end() ? std::nullopt : std::optional(found->second);
        });
  }

  bool is_directory() const { return child_ != nullptr; }
  const std::string& text() const { return text_; }
  std::vector<std::string> names() const {
    auto names = names_();
    std::ranges::sort(names);
    return names;
  }
  std::optional<ShellNode> child(const std::string& name) const { return is_directory() ? child_(name) : std::nullopt; }

 private:
  explicit ShellNode(std::string text) : text_(std::move(text)) {}
  ShellNode(Names names, Child child) : names_(std::move(names)), child_(std::move(child)) {}

  std::string text_;
  Names names_;
  Child child_;
};

}  // namespace castellan::cli
