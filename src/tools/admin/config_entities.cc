// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/admin/config_entities.h"

#include <algorithm>

#include <netdb.h>

#include "common/base/trimmed.h"
#include "common/config/loggable_key.h"
#include "tools/usage/settings.h"

namespace castellan::cli::admin {
namespace {

// An option that names a type and an entity at once.
struct EntityFlag {
  FlagName flag;
  std::string_view type;
};

constexpr EntityFlag entity_flags[] = {{"topic", "topics"},
                                       {"client", "clients"},
                                       {"user", "users"},
                                       {"broker", "brokers"},
                                       {"broker-logger", "broker-loggers"},
                                       {"ip", "ips"},
                                       {"client-metrics", "client-metrics"},
                                       {"group", "groups"},
                                       {"client-defaults", "clients"},
                                       {"user-defaults", "users"},
                                       {"broker-defaults", "brokers"},
                                       {"ip-defaults", "ips"}};

bool is_known_host(const std::string& name) {
  addrinfo* found = nullptr;
  if (::getaddrinfo(std::string(trimmed(name, "[]")).c_str(), nullptr, nullptr, &found) != 0) return false;
  ::freeaddrinfo(found);
  return true;
}

Result<void> check_entity_types(const Parsed& given, const Names& types) {
  const Names known{"broker-loggers", "topics", "clients", "users", "brokers", "ips", "client-metrics", "groups"};
  for (const std::string& type : types) {
    if (contains(known, type)) continue;
    return mistake(
        "Invalid entity type {}, the entity type must be one of {} with a --bootstrap-server or --bootstrap-controller "
        "argument",
        type, joined(known, ", "));
  }
  if (types.empty()) return mistake("At least one entity type must be specified");
  if (types.size() > 1 && !(types.size() == 2 && contains(types, "users") && contains(types, "clients")))
    return mistake("Only 'users' and 'clients' entity types may be specified together");
  if (given.count({"entity-type", "entity-name", "entity-default"}) > 0 &&
      types.size() > given.values("entity-type").size()) {
    return mistake("--entity-{{type,name,default}} should not be used in conjunction with specific entity flags");
  }
  return {};
}

Result<void> check_entity_names(const Parsed& given, const Entities& entities) {
  const std::string& type = entities.type();
  bool named = false;
  for (const std::string& name : entities.names) {
    if (name.empty()) continue;
    named = true;
    if (type.starts_with("broker") && !integer(name))
      return mistake("The entity name for {} must be a valid integer broker id, but it is: {}", type, name);
    if (type == "ips" && !is_known_host(name))
      return mistake("The entity name for ips must be a valid IP or resolvable host, but it is: {}", name);
  }
  const bool has_default = entities.have_quotas() || type == "brokers";
  if (given.has("describe")) {
    if (!has_default && given.has("entity-default"))
      return mistake("--entity-default must not be specified with --describe of {}", type);
    if (type == "broker-loggers" && !named)
      return mistake("An entity name must be specified with --describe of {}", type);
    return {};
  }
  if (has_default && entities.names.empty())
    return mistake("An entity-name or default entity must be specified with --alter of users, clients, brokers or ips");
  if (!has_default && !named) return mistake("An entity name must be specified with --alter of {}", type);
  return {};
}

// A separator is inside brackets when the next bracket behind it closes.
Names split_outside_brackets(std::string_view text, char separator) {
  Names pieces(1);
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == separator && text.find('[', i) <= text.find(']', i)) pieces.emplace_back();
    else pieces.back() += text[i];
  }
  return pieces;
}

}  // namespace

Entities entities_of(const Parsed& given) {
  Entities entities{given.values("entity-type"), {}};
  size_t next = 0;
  for (const std::string_view flag : given.order) {
    if (flag == "entity-name") entities.names.push_back(given.values("entity-name")[next++]);
    if (flag == "entity-default") entities.names.emplace_back();
  }
  for (const auto& [flag, type] : entity_flags) {
    if (!given.has(flag)) continue;
    entities.types.emplace_back(type);
    entities.names.push_back(given.value(flag));
  }
  return entities;
}

Result<void> check_configs(Invocation& run) {
  const Parsed& given = run.given;
  if (given.count({"alter", "describe"}) != 1)
    return given.usage("Command must include exactly one action: --describe, --alter");
  TRY_VOID(given.exclude("describe", {"add-config", "delete-config"}));
  const Entities entities = entities_of(given);
  if (const Names twice = duplicates(entities.types); !twice.empty())
    return mistake("Duplicate entity type(s) specified: {}", joined(twice));
  const size_t clusters = given.count({"bootstrap-server", "bootstrap-controller"});
  if (clusters == 0) return mistake("Either --bootstrap-server or --bootstrap-controller must be specified.");
  TRY_VOID(check_entity_types(given, entities.types));
  if (clusters == 2) return mistake("Only one of --bootstrap-server or --bootstrap-controller can be specified");
  TRY_VOID(check_entity_names(given, entities));
  if (run.has("describe")) return {};
  const size_t sources = given.count({"add-config", "add-config-file"});
  if (sources == 2) return mistake("Only one of --add-config or --add-config-file must be specified");
  if (sources == 0 && !run.has("delete-config"))
    return mistake(
        "At least one of --add-config, --add-config-file, or --delete-config must be specified with --alter");
  if (entities.types.size() != entities.names.size())
    return mistake("An entity name must be specified for every entity type");
  return {};
}

Result<ConfigChanges> changes_of(const Invocation& run) {
  constexpr std::string_view blanks = " \t\r\n";
  ConfigChanges changes;
  if (run.has("add-config-file")) {
    TRY(changes.added, read_properties_file(run.value("add-config-file")));
  }
  Names pairs = run.has("add-config") ? split_outside_brackets(run.value("add-config"), ',') : Names();
  while (pairs.size() > 1 && pairs.back().empty()) pairs.pop_back();
  for (const std::string& pair : pairs) {
    Names parts = split_outside_brackets(pair, '=');
    if (parts.size() != 2) {
      return mistake(
          "Invalid entity config: all configs to be added must be in the format \"key=val\" or  \"key=[val1,val2]\" to "
          "group values which contain commas.");
    }
    std::erase(parts[1], '[');
    std::erase(parts[1], ']');
    changes.added[std::string(trimmed(parts[0], blanks))] = trimmed(parts[1], blanks);
  }
  for (const auto& [key, value] : changes.added) {
    const auto allowed = [](unsigned char c) {
      return std::isalnum(c) || c == '$' || c == '.' || c == '_' || c == '-';
    };
    if (std::ranges::all_of(key, allowed)) continue;
    // In a file, a line of a PEM key that lacks its backslash is read as a key.
    return mistake("Invalid character found for config key: {}",
                   run.has("add-config-file") ? config::loggable_key(key) : key);
  }
  if (run.is_native()) TRY_VOID(usage::resolve_units(changes.added));
  for (const std::string& key : run.list("delete-config")) changes.deleted.emplace_back(trimmed(key, blanks));
  return changes;
}

}  // namespace castellan::cli::admin
