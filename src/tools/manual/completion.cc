// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// `castellan completion SHELL`. The three scripts only pass the words that are typed to `castellan completion words`,
// so they cannot grow old. Where that has nothing to offer, the shell offers files.

#include <algorithm>
#include <ostream>

#include "tools/arguments/parsed.h"
#include "tools/arguments/scanner.h"
#include "tools/tools.h"

namespace castellan::cli {
namespace {

// {0}: the names of the program.
constexpr std::string_view bash_script = R"(_castellan() {{
  local word help
  COMPREPLY=()
  while IFS=$'\t' read -r word help; do
    [[ $word == "${{COMP_WORDS[COMP_CWORD]}}"* ]] && COMPREPLY+=("$word")
  done < <(castellan completion words -- "${{COMP_WORDS[@]:0:COMP_CWORD}}" 2>/dev/null)
  return 0
}}
complete -o default -F _castellan {0}
)";

constexpr std::string_view zsh_script = R"zsh(#compdef {0}
_castellan() {{
  local -a offers
  offers=(${{(f)"$(castellan completion words -- "${{(@)words[1,CURRENT-1]}}" 2>/dev/null)"}})
  offers=("${{(@)offers/$'\t'/:}}")
  _describe castellan offers || _files
}}
if [[ $funcstack[1] == _castellan ]]; then _castellan "$@"; else compdef _castellan {0}; fi
)zsh";

constexpr std::string_view fish_script = R"(function __castellan_words
    castellan completion words -- (commandline -opc) 2>/dev/null
end
for name in {0}
    complete -c $name -a '(__castellan_words)'
end
)";

std::string offer(std::string_view word, std::string_view help) {
  return fmt::format("{}\t{}\n", word, help.substr(0, std::min(help.find(". "), help.find('\n'))));
}

// Offers the choices in "a|b". A free-form value has none.
std::string offer_choices(std::string_view value) {
  if (!value.contains('|') || value.contains(' ')) return {};
  std::string lines(value);
  std::ranges::replace(lines, '|', '\n');
  return lines + "\n";
}

// `arguments` follow the tool's name.
std::string offers_of(const ToolSpec& spec, std::span<const std::string> arguments, bool is_script) {
  const Dialect dialect = is_script ? spec.dialect : Dialect::native;
  // The next word shows whether an option waits for its value. A script may be given its command late.
  std::vector<std::string> with_next(arguments.begin(), arguments.end());
  with_next.emplace_back("next");
  const Scan line = scan(spec, Dialect::native, with_next);
  const auto options = options_of(spec, line.command, dialect);
  for (const Option* option : options) {
    const std::string_view last = arguments.empty() ? "-" : std::string_view(arguments.back());
    if (option->takes_value() && (last == option->name || last == short_name_of(spec, *option, dialect)))
      return offer_choices(option->shown_value());
  }
  const bool offers_actions = !is_script && line.words.size() == 1 &&
                              std::ranges::none_of(line.options, [](const auto& one) { return one.option->is_action; });
  std::string words, offers;
  for (const Option* option : options) {
    if (option->is_action && offers_actions) words += offer(option->name.substr(2), option->help);
    if (line.command != nullptr || option->is_for_connection()) offers += offer(option->name, option->help);
  }
  if (line.command != nullptr && spec.dialect == Dialect::argparse) offers += offer("--help", "Shows the help.");
  if (line.command != nullptr) return words + offers;
  for (const Command* command : named_commands(spec, dialect)) offers += offer(command->name, command->help);
  return offers;
}

std::string offers_behind(std::span<const std::string> words) {
  if (const Tool* script = find_tool(io::base_name(words[0]))) return offers_of(script->spec(), words.subspan(1), true);
  if (const Tool* tool = words.size() > 1 ? find_tool(words[1]) : nullptr)
    return offers_of(tool->spec(), words.subspan(2), words[1] != tool->name);
  if (words.size() > 2 || (words.size() == 2 && words[1] != "help")) return {};
  std::string offers;
  for (const Tool& one : tools()) offers += offer(one.name, one.summary);
  if (words.size() == 1) offers += offer("help", "Show the help of a command") + offer("version", "Print the version");
  return offers;
}

}  // namespace

ToolSpec completion_spec() {
  return {
      .program = "castellan completion",
      .purpose = "Prints a shell script that completes commands and options.",
      .commands = {{"bash", "Prints the script for bash.", {}},
                   {"zsh", "Prints the script for zsh.", {}},
                   {"fish", "Prints the script for fish.", {}},
                   {"words",
                    "Prints the possible next words, one per line, each with a tab and its help. The scripts call it.",
                    {},
                    "WORD",
                    "The words that have been typed, after --."}},
      .native = {
          .examples = {{"Enable completion in this bash session", "source <(castellan completion bash)"},
                       {"Install completion for zsh, into a folder of $fpath", "castellan completion zsh > _castellan"},
                       {"Install completion for fish, into its completions folder",
                        "castellan completion fish > castellan.fish"}}}};
}

int run_completion(Parsed& parsed, Environment& environment) {
  if (parsed.command == "words") return end_with(0, offers_behind(parsed.positionals), environment);
  std::string names = "castellan";
  for (const Tool& tool : tools()) {
    for (const std::string_view script : tool.script_names()) names.append(" ").append(script);
  }
  const std::string_view script = parsed.command == "bash"  ? bash_script
                                  : parsed.command == "zsh" ? zsh_script
                                                            : fish_script;
  return end_with(0, fmt::format(fmt::runtime(script), names), environment);
}

}  // namespace castellan::cli
