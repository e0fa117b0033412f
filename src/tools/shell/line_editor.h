// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Reads lines from the terminal with editing, history and completion, by libedit. The library is loaded when an editor
// is opened, so that no other use of the program pays for it. One editor at a time, on one thread.

#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/base/result.h"

namespace castellan::cli {

class LineEditor {
 public:
  // Everything that the last word of a line could become.
  using Completer = std::function<std::vector<std::string>(std::string_view line)>;

  // The error says what to install.
  static Result<std::unique_ptr<LineEditor>> open(std::string prompt, Completer completer, size_t width);
  virtual ~LineEditor() = default;

  // Without its newline. Empty if a signal has interrupted it; none at the end of the input.
  virtual std::optional<std::string> read_line() = 0;
};

}  // namespace castellan::cli
