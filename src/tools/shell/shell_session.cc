// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/shell/shell_session.h"

#include <ostream>

#include "common/base/parse_number.h"
#include "tools/exceptions.h"
#include "tools/shell/image_diff.h"
#include "tools/shell/image_tree.h"

namespace castellan::cli {

Result<Offset> parse_metadata_offset(std::string_view what, const std::string& text) {
  const auto number = parse_number<int64_t>(text);
  if (!number || *number < 0 || *number >= INT64_MAX - 1)
    return mistake("{}: '{}' is not an offset; /image/provenance shows the latest one", what, text);
  return Offset{*number};
}

ShellSession::ShellSession(MetadataSource& source, std::ostream& out, std::ostream& err, Options options)
    : source_(source),
      out_(out),
      err_(err),
      options_(std::move(options)),
      shell_(ShellNode::directory({}), out, options_.interactive, options_.width) {
  shell_.hooks = {.before_reading = [this] { return (outcome_ = refresh()).has_value(); },
                  .diff = [this](auto arguments) { outcome_ = diff(arguments); },
                  .watch = [this](auto paths) { outcome_ = watch(paths); }};
}

Result<void> ShellSession::refresh() {
  if (image_ && options_.at_offset) return {};
  TRY(auto image, options_.at_offset ? source_.at(*options_.at_offset) : source_.latest());
  shell_.set_root(metadata_tree(*image));
  image_ = std::move(image);
  return {};
}

Result<void> ShellSession::run(std::vector<std::string> words) {
  shell_.run(std::move(words));
  return std::exchange(outcome_, {});
}

Result<void> ShellSession::run_line(const std::string& line) {
  shell_.run_line(line);
  return std::exchange(outcome_, {});
}

std::vector<std::vector<std::string>> ShellSession::absolute(std::span<const std::string> paths) const {
  std::vector<std::vector<std::string>> all;
  for (const std::string& path : paths) all.push_back(shell_.absolute(path));
  if (all.empty()) all.push_back(shell_.absolute("."));
  return all;
}

Result<void> ShellSession::diff(std::span<const std::string> arguments) {
  TRY(const Offset from, parse_metadata_offset("diff", arguments[0]));
  TRY(const Offset to, parse_metadata_offset("diff", arguments[1]));
  // The earlier one first, so that the source can continue from it.
  TRY(const auto earlier, source_.at(std::min(from, to)));
  TRY(const auto later, source_.at(std::max(from, to)));
  const auto paths = absolute(arguments.subspan(2));
  out_ << (from <= to ? diff_images(*earlier, *later, paths) : diff_images(*later, *earlier, paths));
  return {};
}

Result<void> ShellSession::watch(std::span<const std::string> paths) {
  if (options_.at_offset) return mistake("watch follows the current metadata, so it cannot be used with --at-offset");
  const auto patterns = absolute(paths);
  TRY(image::ImagePtr shown, source_.latest());
  if (source_.changes())
    err_ << fmt::format("Watching for changes after offset {}.\n", shown->last_offset) << std::flush;
  while (out_ && !options_.stop_watching()) {
    auto image = source_.next();
    if (!image) return options_.stop_watching() ? Result<void>() : unexpected(image.error());
    if (!*image) continue;
    const std::string lines = diff_images(*shown, **image, patterns);
    shown = std::move(*image);
    if (!lines.empty()) out_ << fmt::format("@ offset {}\n{}", shown->last_offset, lines) << std::flush;
  }
  return {};
}

}  // namespace castellan::cli
