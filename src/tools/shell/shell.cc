// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/shell/shell.h"

#include <fmt/ranges.h>

#include <ostream>
#include <sstream>

#include "common/base/parse_number.h"
#include "tools/exceptions.h"
#include "tools/shell/columns.h"
#include "tools/shell/glob.h"

namespace castellan::cli {
namespace {

constexpr size_t any_number = SIZE_MAX;

// The parts of `path`, seen from `directory`, without "." and "..".
std::vector<std::string> parts_of(const std::vector<std::string>& directory, const std::string& path) {
  std::vector<std::string> parts = path.starts_with('/') ? std::vector<std::string>{} : directory;
  std::stringstream text(path);
  for (std::string part; std::getline(text, part, '/');) {
    if (part == "..") {
      if (!parts.empty()) parts.pop_back();
    } else if (!part.empty() && part != ".") {
      parts.push_back(part);
    }
  }
  return parts;
}

// Empty names are passed over; without any it is the working directory.
std::vector<std::string> here_or(std::span<const std::string> paths) {
  std::vector<std::string> given(paths.begin(), paths.end());
  std::erase(given, "");
  return given.empty() ? std::vector<std::string>{"."} : given;
}

// Of the node, if `itself`, and of what is up to `depth` below it. The root's path is empty.
void add_node_rows(Json& rows, const std::string& path, const ShellNode& node, bool itself, size_t depth, bool texts) {
  Json row = Json::object().set("path", path.empty() ? "/" : path).set("directory", node.is_directory());
  if (texts && !node.is_directory()) row.set("text", node.text());
  if (itself) rows.add(row);
  if (!node.is_directory() || depth == 0) return;
  for (const std::string& name : node.names()) {
    if (const auto child = node.child(name)) add_node_rows(rows, path + "/" + name, *child, true, depth - 1, texts);
  }
}

}  // namespace

std::span<const Shell::Command> Shell::commands() {
  static constexpr Command all[] = {
      {"cat", "targets [targets ...]", "Show the contents of metadata files.", 1, any_number, false, &Shell::cat, true},
      {"cd", "[target]", "Set the current working directory.", 0, 1, true, &Shell::cd, true},
      {"diff", "from to [paths ...]", "Show what changed between two offsets of the metadata log.", 2, any_number, false, &Shell::diff},
      {"exit", "", "Exit the metadata shell.", 0, 0, true, &Shell::exit},
      {"find", "[paths ...]", "Search for nodes in the directory hierarchy.", 0, any_number, false, &Shell::find, true},
      {"help", "", "Display this help message.", 0, 0, true, &Shell::help},
      {"history", "[numEntriesToShow]", "Print command history.", 0, 1, true, &Shell::history},
      {"ls", "[targets ...]", "List metadata nodes.", 0, any_number, false, &Shell::ls, true},
      {"man", "cmd", "Show the help text for a specific command.", 1, 1, true, &Shell::man},
      {"pwd", "", "Print the current working directory.", 0, 0, true, &Shell::pwd},
      {"tree", "targets [targets ...]", "Show the contents of metadata nodes in a tree structure.", 1, any_number, false, &Shell::tree, true},
      {"watch", "[paths ...]", "Show each change as it is committed, until Ctrl-C.", 0, any_number, false, &Shell::watch},
  };
  return all;
}

bool Shell::is_offered(const Command& command) const {
  if (command.run == &Shell::diff || command.run == &Shell::watch) return hooks.diff && hooks.watch;
  return interactive_ || !command.interactive;
}

std::vector<std::string> Shell::absolute(const std::string& path) const { return parts_of(directory_, path); }

void Shell::run(std::vector<std::string> words) {
  while (!words.empty() && words.back().empty()) words.pop_back();
  if (words.empty()) return;
  const std::string& name = words.front();
  std::vector<std::string_view> names;
  std::string_view longer;  // that begins like it
  for (const Command& command : commands()) {
    if (!is_offered(command)) continue;
    names.push_back(command.name);
    if (command.name.starts_with(name)) longer = command.name;
    if (command.name != name) continue;
    const size_t arguments = words.size() - 1;
    has_refused_ |= arguments < command.least || arguments > command.most;
    if (arguments < command.least) out_ << "too few arguments\n";
    else if (arguments > command.most) out_ << fmt::format("unrecognized arguments: '{}'\n", words[command.most + 1]);
    else if (!command.reads_tree || !hooks.before_reading || hooks.before_reading()) (this->*command.run)(std::span(words).subspan(1));
    return;
  }
  has_refused_ = true;
  if (!longer.empty()) out_ << fmt::format("invalid choice: '{}': did you mean '{}'?\n", name, longer);
  else out_ << fmt::format("invalid choice: '{}' (choose from '{}')\n", name, fmt::join(names, "', '"));
}

Result<Json> Shell::as_json(std::span<const std::string> words) const {
  const std::string name = words.empty() ? "" : words.front();
  const bool texts = name == "cat" || name == "tree";
  if (!texts && name != "find" && name != "ls") return mistake("--json goes with one of the commands cat, find, ls and tree");
  const size_t depth = name == "cat" ? 0 : name == "ls" ? 1 : any_number;
  Json rows = Json::array();
  for (const std::string& target : here_or(words.subspan(1))) {
    const auto found = look_up(target);
    if (found.empty()) return mistake("{}: {}: No such file or directory.", name, target);
    for (const auto& [parts, node] : found) {
      const std::string path = parts.empty() ? "" : fmt::format("/{}", fmt::join(parts, "/"));
      add_node_rows(rows, path, node, name != "ls" || !node.is_directory(), depth, texts);
    }
  }
  return rows;
}

void Shell::run_line(const std::string& line) {
  std::istringstream text(line);
  std::vector<std::string> words;
  for (std::string word; text >> word;) words.push_back(word);
  if (!words.empty()) history_.push_back(line);
  run(std::move(words));
}

std::vector<Shell::Found> Shell::look_up(const std::string& path) const {
  std::vector<Found> found;
  look_up(parts_of(directory_, path), {{}, root_}, found);
  return found;
}

void Shell::look_up(std::span<const std::string> parts, Found at, std::vector<Found>& found) const {
  if (parts.empty()) return found.push_back(std::move(at));
  if (!at.node.is_directory()) return;
  const auto go_on = [&](const std::string& name) {
    auto child = at.node.child(name);
    if (!child) return;
    Found next{at.path, std::move(*child)};
    next.path.push_back(name);
    look_up(parts.subspan(1), std::move(next), found);
  };
  if (!is_glob(parts.front())) return go_on(parts.front());
  for (const std::string& name : at.node.names()) {
    if (glob_matches(parts.front(), name)) go_on(name);
  }
}

void Shell::cat(std::span<const std::string> targets) {
  for (const std::string& target : targets) {
    const auto found = look_up(target);
    if (found.empty()) out_ << fmt::format("cat: {}: No such file or directory.\n", target);
    for (const Found& each : found) {
      if (each.node.is_directory()) out_ << fmt::format("cat: {}: Is a directory\n", target);
      else out_ << each.node.text() << "\n";
    }
  }
}

void Shell::cd(std::span<const std::string> target) {
  const std::string to = target.empty() ? "/" : target.front();
  const auto found = look_up(to);
  if (found.empty()) out_ << fmt::format("cd: {}: no such directory.\n", to);
  for (const Found& each : found) {
    if (each.node.is_directory()) directory_ = each.path;
    else out_ << fmt::format("cd: {}: not a directory.\n", to);
  }
}

void Shell::print_below(const std::string& path, const ShellNode& node) {
  out_ << path << "\n";
  if (!node.is_directory()) return;
  for (const std::string& name : node.names()) {
    if (const auto child = node.child(name)) print_below(path == "/" ? path + name : path + "/" + name, *child);
  }
}

void Shell::find(std::span<const std::string> paths) {
  for (const std::string& path : here_or(paths)) {
    const auto found = look_up(path);
    if (found.empty()) out_ << fmt::format("find: {}: no such file or directory.\n", path);
    for (const Found& each : found) print_below(path, each.node);
  }
}

void Shell::help(std::span<const std::string>) {
  out_ << "Welcome to the metadata shell.\n\n";
  for (const Command& command : commands()) out_ << fmt::format("  {:<30}{}\n", fmt::format("{} {}", command.name, command.arguments), command.description);
}

void Shell::history(std::span<const std::string> count) {
  const auto wanted = count.empty() ? std::optional(history_.size()) : parse_number<size_t>(count.front());
  if (!wanted) {
    out_ << fmt::format("could not convert '{}' to a number\n", count.front());
    return;
  }
  for (size_t i = history_.size() - std::min(*wanted, history_.size()); i < history_.size(); ++i) out_ << fmt::format("{:5}  {}\n", i + 1, history_[i]);
}

void Shell::ls(std::span<const std::string> targets) {
  std::vector<std::string> files;
  std::vector<Found> directories;
  for (const std::string& target : here_or(targets)) {
    auto found = look_up(target);
    if (found.empty()) out_ << fmt::format("ls: {}: no such file or directory.\n", target);
    for (Found& each : found) {
      if (each.node.is_directory()) directories.push_back(std::move(each));
      else files.push_back(each.name());
    }
  }
  out_ << in_columns(files, width_);
  const bool named = !files.empty() || directories.size() > 1;
  bool first = files.empty();
  for (const Found& directory : directories) {
    const auto names = directory.node.names();
    if (names.empty()) continue;
    if (named) out_ << (std::exchange(first, false) ? "" : "\n") << directory.name() << ":\n";
    out_ << in_columns(names, width_);
  }
}

void Shell::man(std::span<const std::string> name) {
  for (const Command& command : commands()) {
    if (command.name != name.front()) continue;
    out_ << fmt::format("{}: {}\n\nusage: {} {}\n", command.name, command.description, command.name, command.arguments);
    return;
  }
  out_ << fmt::format("man: unknown command {}. Type help to get a list of commands.\n", name.front());
}

void Shell::pwd(std::span<const std::string>) { out_ << fmt::format("/{}\n", fmt::join(directory_, "/")); }

void Shell::print_tree(const ShellNode& node, size_t depth) {
  const std::string indent(2 * depth, ' ');
  if (!node.is_directory()) {
    out_ << indent << node.text() << "\n";
    return;
  }
  for (const std::string& name : node.names()) {
    out_ << indent << name << ":\n";
    if (const auto child = node.child(name)) print_tree(*child, depth + 1);
  }
}

void Shell::tree(std::span<const std::string> targets) {
  for (const std::string& target : targets) {
    const auto found = look_up(target);
    if (found.empty()) out_ << fmt::format("tree: {}: No such file or directory.\n", target);
    for (const Found& each : found) print_tree(each.node, 0);
  }
}

}  // namespace castellan::cli
