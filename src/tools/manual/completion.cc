// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// `castellan completion SHELL`. The three scripts only pass the words that are typed to `castellan completion words`,
// so they cannot grow old. Where that has nothing to offer, the shell offers files.

#include <algorithm>
#include <ostream>

#include "tools/command_line.h"
#include "tools/tools.h"
#include "tools/usage/scanned_line.h"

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

CommandLine completion_line() {
  return {"castellan completion",
          "Prints a shell script that completes commands and options.",
          {{"bash", "Prints the script for bash.", {}},
           {"zsh", "Prints the script for zsh.", {}},
           {"fish", "Prints the script for fish.", {}},
           {"words",
            "Prints the possible next words, one per line, each with a tab and its help. The scripts call it.",
            {},
            "WORD",
            "The words that have been typed, after --."}}};
}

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

std::string offers_of(const Manual& manual, std::span<const std::string> words, bool is_script) {
  const auto chosen = std::ranges::find_if(manual.sections, [&](const Manual::Section& section) {
    return section.command.empty() || std::ranges::contains(words, section.command);
  });
  const bool before_command = chosen == manual.sections.end();
  std::string offers;
  for (const Manual::Entry& entry : (before_command ? manual.sections.front() : *chosen).entries) {
    if (entry.is_own && is_script) continue;
    if (!entry.value.empty() && (words.back() == entry.name || words.back() == entry.short_name))
      return offer_choices(entry.value);
    // These may stand before the command.
    if (!before_command || entry.name.starts_with("--bootstrap-") || entry.name == "--command-config")
      offers += offer(entry.name, entry.help);
  }
  for (const Manual::Section& section : manual.sections) {
    if (before_command && !(section.is_own && is_script)) offers += offer(section.command, section.help);
  }
  return offers;
}

// The actions without their dashes, until one is given. `arguments` follow the tool's name.
std::string offer_actions(const Manual& manual, std::span<const std::string> arguments) {
  std::vector<std::string> with_next(arguments.begin(), arguments.end());
  with_next.emplace_back("next");
  const usage::ScannedLine line = usage::scan(manual, with_next);
  if (line.positionals != std::vector<size_t>{arguments.size()}) return {};
  std::string offers;
  for (const Manual::Entry& entry : manual.sections.front().entries) {
    if (!entry.is_action) continue;
    if (line.has(entry.name)) return {};
    offers += offer(entry.name.substr(2), entry.help);
  }
  return offers;
}

std::string offers_behind(std::span<const std::string> words) {
  if (const Tool* script = find_tool(io::base_name(words[0]))) return offers_of(script->manual(), words, true);
  if (const Tool* tool = words.size() > 1 ? find_tool(words[1]) : nullptr) {
    const Manual manual = tool->manual();
    const bool is_script = words[1] != tool->name;
    return (is_script ? "" : offer_actions(manual, words.subspan(2))) + offers_of(manual, words, is_script);
  }
  if (words.size() > 2 || (words.size() == 2 && words[1] != "help")) return {};
  std::string offers;
  for (const Tool& one : tools()) offers += offer(one.name, one.summary);
  if (words.size() == 1) offers += offer("help", "Show the help of a command") + offer("version", "Print the version");
  return offers;
}

}  // namespace

Manual completion_manual() { return completion_line().manual(); }

int run_completion(std::span<const std::string> arguments, Environment& environment) {
  const Parsed parsed = completion_line().parse(arguments, environment.files);
  if (parsed.exit_code) return end_with(*parsed.exit_code, parsed.message, environment);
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
