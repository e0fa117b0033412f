// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The commands of the metadata shell: cat, cd, diff, exit, find, help, history, ls, man, pwd, tree, watch. What is wrong is said on the same output, and ends nothing.
//
//   Shell shell(metadata_tree(image), std::cout);
//   shell.run({"ls", "/image/topics/byName"});

#pragma once

#include <functional>
#include <iosfwd>
#include <span>
#include <string>
#include <vector>

#include "common/base/result.h"
#include "tools/json.h"
#include "tools/shell/node.h"

namespace castellan::cli {

class Shell {
 public:
  // `interactive`: with the commands that need a user, and columns for a screen of that width.
  Shell(ShellNode root, std::ostream& out, bool interactive = false, size_t width = 0)
      : root_(std::move(root)), out_(out), interactive_(interactive), width_(width) {}

  void run(std::vector<std::string> words);
  // What cat, find, ls or tree would show, as an array of {"path", "directory", "text"}; only cat and tree have texts.
  // A path that is not there is an error.
  Result<Json> as_json(std::span<const std::string> words) const;
  // One line of a user; it goes into the history.
  void run_line(const std::string& line);
  bool ended() const { return ended_; }
  // Returns whether a command was unknown, or had a wrong number of arguments.
  bool has_refused() const { return has_refused_; }
  // The working directory keeps its path.
  void set_root(ShellNode root) { root_ = std::move(root); }
  // The parts of the path, without "." and "..".
  std::vector<std::string> absolute(const std::string& path) const;
  // Everything that the last word of the line could become: commands or paths, directories with their slash.
  std::vector<std::string> completions(std::string_view line) const;

  // For metadata that has a history (tools/shell/shell_session.h). Without them there is neither diff nor watch.
  struct Hooks {
    std::function<bool()> before_reading;  // the tree; false: the command does not run
    std::function<void(std::span<const std::string>)> diff;
    std::function<void(std::span<const std::string>)> watch;
  } hooks;

  struct Command {
    std::string_view name;
    std::string_view arguments;
    std::string_view description;
    size_t least, most;  // arguments
    bool interactive;
    void (Shell::*run)(std::span<const std::string> arguments);
    bool reads_tree = false;
  };

 private:
  struct Found {
    std::vector<std::string> path;
    ShellNode node;

    std::string name() const { return path.empty() ? "/" : path.back(); }
  };
  // Every node that the path means, in order; none when it is not there.
  std::vector<Found> look_up(const std::string& path) const;
  void look_up(std::span<const std::string> parts, Found at, std::vector<Found>& found) const;
  void print_tree(const ShellNode& node, size_t depth);
  void print_below(const std::string& path, const ShellNode& node);

  void cat(std::span<const std::string> targets);
  void cd(std::span<const std::string> target);
  void diff(std::span<const std::string> arguments) { hooks.diff(arguments); }
  void exit(std::span<const std::string>) { ended_ = true; }
  void find(std::span<const std::string> paths);
  void help(std::span<const std::string>);
  void history(std::span<const std::string> count);
  void ls(std::span<const std::string> targets);
  void man(std::span<const std::string> name);
  void pwd(std::span<const std::string>);
  void tree(std::span<const std::string> targets);
  void watch(std::span<const std::string> paths) { hooks.watch(paths); }

  static std::span<const Command> commands();
  bool is_offered(const Command& command) const;

  ShellNode root_;
  std::ostream& out_;
  bool interactive_;
  size_t width_;
  std::vector<std::string> directory_;  // the parts of the working directory's path
  std::vector<std::string> history_;
  bool ended_ = false;
  bool has_refused_ = false;
};

}  // namespace castellan::cli
