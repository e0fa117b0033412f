// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// `castellan config-doc`: every configuration key as a page of Markdown, from the same table that reads and checks them. doc/reference/configuration.md is its output.

#include <algorithm>
#include <ostream>

#include "tools/tools.h"
#include "common/config/synonyms.h"
#include "common/config/table.h"

namespace castellan::cli {
namespace {

std::string escape(std::string_view text) {
  std::string out;
  for (char c : text) {
    if (c == '|' || c == '<' || c == '*') out += '\\';
    out += c;
  }
  return out;
}

// scripts/settings checks this list against the code.
constexpr std::string_view without_effect[] = {
#include "common/config/without_effect.inc"
};

constexpr std::string_view refused_keys[] = {
#include "common/config/refused.inc"
};

std::string_view key_status(const config::Key& key) {
  if (std::ranges::find(refused_keys, key.name) != std::end(refused_keys)) return "refused";
  return std::ranges::find(without_effect, key.name) != std::end(without_effect) ? "ignored" : "effective";
}

// Our own keys, which Apache Kafka does not have; everything else that is internal is for tests.
bool is_ours(const config::Key& key) { return key.name.starts_with("castellan."); }

void print_keys(std::ostream& out, config::Scope scope) {
  const bool broker = scope == config::Scope::broker;
  out << "| Key | Type | Default | Valid values |" << (broker ? " Update mode |" : "") << " Description | Status |\n|---|---|---|---|---|" << (broker ? "---|" : "") << "---|\n";
  for (const config::Key& key : config::keys_of(scope)) {
    if (key.internal && !is_ours(key)) continue;
    std::string value = key.required ? "*required*" : !key.default_text ? "" : *key.default_text ? fmt::format("`{}`", key.default_text) : "*empty*";
    std::string behind;
    if (scope == config::Scope::topic) {
      if (auto name = config::broker_key_of_topic_key(key.name)) behind = fmt::format(" Broker: `{}`.", *name);
    } else if (scope == config::Scope::group) {
      if (auto name = config::broker_key_of_group_key(key.name)) behind = fmt::format(" Broker: `{}`.", *name);
    }
    out << fmt::format("| `{}` | {} | {} | {} |{} {}{} | {} |\n", key.name, config::type_name(key.type), value, escape(config::limit_text(key)),
                       broker ? fmt::format(" {} |", config::dynamic_name(key.dynamic)) : "", escape(key.documentation), behind, key_status(key));
  }
  out << "\n";
}

}  // namespace

ToolSpec config_doc_spec() {
  return {.program = "castellan config-doc",
          .purpose = "Prints every configuration key with its type, default and limits, as Markdown.",
          .commands = {Command{}},
          .native = {.examples = {{"Look up the retention settings", "castellan config-doc | grep retention"}}}};
}

int run_config_doc(Parsed& /*parsed*/, Environment& environment) {
  std::ostream& out = environment.out;
  out << "# Configuration\n\n"
         "`castellan config-doc` generates this page from `src/common/config/keys_*.inc`. Do not edit it.\n\n"
         "A node reads Apache Kafka's `server.properties` format. It logs a warning for each unknown key.\n"
         "Keys that start with `castellan.` exist only in Castellan. DescribeConfigs shows them only if they are set.\n\n"
         "| Column | Value | Meaning |\n"
         "|---|---|---|\n"
         "| Status | effective | Castellan uses the key. |\n"
         "| Status | ignored | Castellan validates and describes the key. The value has no other effect. |\n"
         "| Status | refused | The key requests a Java plugin. A node does not start with it, and names the key. The description lists the exceptions. |\n"
         "| Update mode | read-only | A change requires a restart. |\n"
         "| Update mode | per-broker | The key can be changed at run time for one broker. |\n"
         "| Update mode | cluster-wide | The key can be changed at run time for one broker or for all. |\n\n"
         "## Brokers and controllers\n\n";
  print_keys(out, config::Scope::broker);
  out << "## Topics\n\nA topic setting overrides the broker setting.\n\n";
  print_keys(out, config::Scope::topic);
  out << "## Groups\n\n";
  print_keys(out, config::Scope::group);
  out << "## Client metrics\n\n";
  print_keys(out, config::Scope::client_metrics);
  return 0;
}

}  // namespace castellan::cli
