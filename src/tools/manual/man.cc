// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// `castellan man DIR`: castellan.1, castellan-TOOL.1 for each tool, and pages under the names of Kafka's scripts that
// lead to those.

#include <fmt/ranges.h>

#include <filesystem>
#include <fstream>

#include "common/base/upper_case.h"
#include "tools/arguments/parsed.h"
#include "tools/exceptions.h"
#include "tools/tools.h"
#include "tools/usage/help.h"
#include "tools/version.h"

namespace castellan::cli {
namespace {

// One line of roff that says the text.
std::string roff(std::string_view text) {
  std::string out = "\\&";
  for (const char c : text) {
    if (c == '\\') out += "\\e";
    else if (c == '-') out += "\\-";
    else if (c == '\'') out += "\\(aq";
    else if (c == '|') out += "|\\:";  // a long list of choices may break here
    else out += c == '\n' ? ' ' : c;
  }
  return out;
}

std::string page_head(std::string_view name, std::string_view summary) {
  return fmt::format(".TH {} 1 \"\" \"Castellan {}\"\n.nh\n.ad l\n.SH NAME\n{} \\- {}\n.SH SYNOPSIS\n",
                     upper_case(name), program_version, name, roff(summary));
}

std::string variables_and_examples(std::span<const usage::HelpRow> variables, std::span<const Example> examples) {
  std::string text = variables.empty() ? "" : ".SH ENVIRONMENT\nThe kafka\\-* names ignore these variables.\n";
  for (const usage::HelpRow& variable : variables)
    text += fmt::format(".TP\n.B {}\n{}\n", variable.term, roff(variable.text));
  text += ".SH EXAMPLES\n";
  for (const Example& example : examples)
    text += fmt::format(".TP\n{}:\n\\fB{}\\fR\n", roff(example.purpose), roff(example.command));
  return text;
}

std::string tool_page(const Tool& tool) {
  const ToolSpec spec = tool.spec();
  const Command* only = spec.only_command();
  const std::string shape = only != nullptr ? fmt::format("[OPTION...] {}", only->positional) : "COMMAND [OPTION...]";
  std::string page = page_head(fmt::format("castellan-{}", tool.name), tool.summary);
  const auto actions = only != nullptr ? command_names(spec) : std::vector<std::string>();
  std::string action = fmt::format("{}{} ", fmt::join(actions, "|"), usage::plain_argument_shape(spec));
  if (action.starts_with(' ')) action.erase(0, 1);
  page += fmt::format(".B castellan {}\n{}\n", roff(tool.name), roff(action + shape));
  if (!tool.script.empty()) page += fmt::format(".br\n.B {}\n{}\n", roff(tool.script), roff(shape));
  page += fmt::format(".SH DESCRIPTION\n{}\n.SH {}\n", roff(spec.purpose), only != nullptr ? "OPTIONS" : "COMMANDS");
  for (const Command& command : spec.commands) {
    if (only == nullptr)
      page += fmt::format(".SS {} {}\n{}\n", roff(command.name), command.positional, roff(command.help));
    for (const Option* option : options_of(spec, &command, Dialect::native)) {
      const std::string names =
          fmt::format("{}{}{}", option->name, option->short_name.empty() ? "" : ", ", option->short_name);
      page += fmt::format(".TP\n\\fB{}\\fR \\fI{}\\fR\n{}\n", roff(names), roff(option->shown_value()),
                          roff(usage::option_help(*option)));
    }
  }
  page += variables_and_examples(usage::variables_of(spec, nullptr), spec.native.examples);
  return page + ".SH SEE ALSO\n.BR castellan (1)\n";
}

Result<void> write_page(const std::string& folder, std::string_view name, const std::string& page) {
  const std::string path = fmt::format("{}/{}.1", folder, name);
  if (std::ofstream(path) << page << std::flush) return {};
  return mistake("castellan man: cannot write {}: {}", path, std::strerror(errno));
}

Result<void> write_pages(const std::string& folder) {
  std::error_code shows_when_writing;
  std::filesystem::create_directories(folder, shows_when_writing);
  std::string index =
      page_head("castellan", "a Kafka server, and its tools") + ".B castellan\nCOMMAND [ARGUMENT...]\n.SH COMMANDS\n";
  for (const Tool& tool : tools()) {
    const std::string name = fmt::format("castellan-{}", tool.name);
    TRY_VOID(write_page(folder, name, tool_page(tool)));
    for (const std::string_view script : tool.script_names())
      TRY_VOID(write_page(folder, script, fmt::format(".so man1/{}.1\n", name)));
  }
  for (const auto& [title, members] : usage::tools_by_title()) {
    index += fmt::format(".SS {}\n", title);
    for (const Tool* tool : members)
      index += fmt::format(".TP\n.BR castellan\\-{} (1)\n{}\n", roff(tool->name), roff(tool->summary));
  }
  return write_page(folder, "castellan",
                    index + variables_and_examples(usage::all_variables(), usage::first_examples()));
}

}  // namespace

ToolSpec man_spec() {
  return {.program = "castellan man",
          .purpose = "Writes a man page for each tool into a folder. Creates the folder if necessary.",
          .commands = {{"", "", {}, "DIR", "The folder, such as /usr/local/share/man/man1."}},
          .native = {.examples = {{"Install the man pages for this user", "castellan man ~/.local/share/man/man1"}}}};
}

int run_man(Parsed& parsed, Environment& environment) {
  if (parsed.positionals.size() > 1 || parsed.positionals[0].empty())
    return end_with(1, parsed.usage("name one folder").error().message + "\n", environment);
  return end_with(write_pages(parsed.positionals[0]), environment);
}

}  // namespace castellan::cli
