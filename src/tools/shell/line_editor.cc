// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/shell/line_editor.h"

#include <dlfcn.h>
#include <histedit.h>

#include <algorithm>
#include <clocale>

#include "tools/exceptions.h"
#include "tools/shell/columns.h"

#include "common/base/check.h"

namespace castellan::cli {

namespace {

struct Libedit {
  decltype(&el_init) init;
  decltype(&el_end) end;
  decltype(&el_set) set;
  decltype(&el_source) source;
  decltype(&el_gets) gets;
  decltype(&el_line) line;
  decltype(&el_insertstr) insert;
  decltype(&history_init) init_history;
  decltype(&history_end) end_history;
  decltype(&::history) use_history;
};

Result<Libedit> load_libedit() {
  void* library = ::dlopen("libedit.so.2", RTLD_NOW | RTLD_LOCAL);
  if (!library) library = ::dlopen("libedit.so.0", RTLD_NOW | RTLD_LOCAL);  // its name outside Debian
  const auto find = [library]<class Function>(Function& function, const char* name) {
    function = reinterpret_cast<Function>(::dlsym(library, name));
    return function != nullptr;
  };
  Libedit edit{};
  if (library && find(edit.init, "el_init") && find(edit.end, "el_end") && find(edit.set, "el_set") &&
      find(edit.source, "el_source") && find(edit.gets, "el_gets") && find(edit.line, "el_line") &&
      find(edit.insert, "el_insertstr") && find(edit.init_history, "history_init") &&
      find(edit.end_history, "history_end") && find(edit.use_history, "history")) {
    return edit;
  }
  return mistake("libedit cannot be loaded: {}. Install the package libedit2", ::dlerror());
}

class LibeditEditor final : public LineEditor {
 public:
  LibeditEditor(const Libedit& edit, std::string prompt, Completer completer, size_t width)
      : edit_(edit),
        prompt_(std::move(prompt)),
        completer_(std::move(completer)),
        width_(width),
        history_(edit.init_history()),
        editor_(edit.init("castellan", stdin, stdout, stderr)) {
    CHECK(history_ && editor_, "libedit has no memory");
    constexpr int history_lines = 1000;
    current = this;
    HistEvent event{};
    edit_.use_history(history_, &event, H_SETSIZE, history_lines);
    edit_.use_history(history_, &event, H_SETUNIQUE, 1);
    edit_.set(editor_, EL_HIST, edit_.use_history, history_);
    edit_.set(editor_, EL_EDITOR, "emacs");
    edit_.set(editor_, EL_SIGNAL, 1);
    edit_.set(editor_, EL_PROMPT, +[](EditLine*) { return current->prompt_.data(); });
    edit_.set(editor_, EL_ADDFN, "complete", "Complete a word", +[](EditLine*, int) { return current->complete(); });
    edit_.set(editor_, EL_BIND, "^I", "complete", nullptr);
    edit_.set(editor_, EL_BIND, "^R", "em-inc-search-prev", nullptr);
    edit_.set(editor_, EL_BIND, "^W", "ed-delete-prev-word", nullptr);
    edit_.set(editor_, EL_BIND, "\033[3~", "ed-delete-next-char", nullptr);
    edit_.source(editor_, nullptr);  // ~/.editrc
  }
  ~LibeditEditor() override {
    edit_.end(editor_);
    edit_.end_history(history_);
  }
  LibeditEditor(const LibeditEditor&) = delete;
  LibeditEditor& operator=(const LibeditEditor&) = delete;

  std::optional<std::string> read_line() override {
    int count = 0;
    const char* read = edit_.gets(editor_, &count);
    if (!read) return count < 0 && errno == EINTR ? std::optional<std::string>("") : std::nullopt;
    std::string line(read);
    if (line.ends_with('\n')) line.pop_back();
    HistEvent event{};
    if (!line.empty()) edit_.use_history(history_, &event, H_ENTER, line.c_str());
    return line;
  }

 private:
  // Inserts what all candidates have in common, or lists them when that is nothing.
  unsigned char complete() {
    constexpr size_t listed_max = 200;
    const LineInfo* info = edit_.line(editor_);
    const std::string line(info->buffer, info->cursor);
    std::vector<std::string> candidates = completer_(line);
    if (candidates.empty()) return CC_REFRESH_BEEP;
    const std::string word = line.substr(line.find_last_of(' ') + 1);
    std::string common = candidates.front();
    for (const std::string& each : candidates) common.erase(std::ranges::mismatch(common, each).in1, common.end());
    if (candidates.size() == 1 && !common.ends_with('/')) common += ' ';
    if (common.size() > word.size()) {
      edit_.insert(editor_, common.substr(word.size()).c_str());
      return CC_REFRESH;
    }
    const size_t unlisted = candidates.size() - std::min(candidates.size(), listed_max);
    candidates.resize(candidates.size() - unlisted);
    for (std::string& each : candidates) each.erase(0, word.find_last_of('/') + 1);
    fmt::print("\n{}{}", in_columns(candidates, width_), unlisted > 0 ? fmt::format("and {} more\n", unlisted) : "");
    return CC_REDISPLAY;
  }

  static inline LibeditEditor* current = nullptr;  // for libedit's callbacks

  Libedit edit_;
  std::string prompt_;
  Completer completer_;
  size_t width_;
  History* history_;
  EditLine* editor_;
};

}  // namespace

Result<std::unique_ptr<LineEditor>> LineEditor::open(std::string prompt, Completer completer, size_t width) {
  TRY(const Libedit edit, load_libedit());
  (void)std::setlocale(LC_CTYPE, "");  // libedit drops characters that the locale does not have
  return std::make_unique<LibeditEditor>(edit, std::move(prompt), std::move(completer), width);
}

}  // namespace castellan::cli
