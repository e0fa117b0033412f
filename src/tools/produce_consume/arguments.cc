// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/produce_consume/arguments.h"

#include <re2/re2.h>

#include <charconv>

#include "common/base/parse_number.h"
#include "tools/admin_connection.h"
#include "tools/produce_consume/client_keys.h"

namespace castellan::cli::records {

std::vector<Option> with_client_options(std::vector<Option> own) {
  own.insert(own.end(), {{.name = "--timeout",
                          .value = "TIMEOUT",
                          .type = Option::Type::milliseconds,
                          .help = "How long to wait for the cluster, such as 10s. Default: 60s."},
                         {.name = "--command-property",
                          .short_name = "-X",
                          .value = "COMMAND_PROPERTY",
                          .repeated = true,
                          .help = "A Java client property as KEY=VALUE. May be repeated. Overrides --command-config."},
                         {.name = "--bootstrap-server",
                          .short_name = "-b",
                          .value = "BOOTSTRAP_SERVER",
                          .help = "The addresses of one or more brokers."},
                         {.name = "--command-config",
                          .value = "COMMAND_CONFIG",
                          .help = "A file with Java client properties, such as security.protocol."}});
  return own;
}

Result<ConfigMap> client_properties(const Parsed& parsed, ConfigMap defaults,
                                    std::initializer_list<const char*> ignored_keys) {
  if (parsed.integer("timeout", 1) <= 0) return mistake("--timeout must be positive");
  ConfigMap properties;
  if (const auto file = parsed.find("command-config")) {
    TRY(properties, read_properties_file(*file));
    for (const char* key : ignored_keys) properties.erase(key);
  }
  for (const std::string& pair : parsed.values("command-property")) {
    const size_t equals = pair.find('=');
    if (equals == std::string::npos) return mistake("--command-property takes KEY=VALUE");
    TRY_VOID(check_client_key(std::string_view(pair).substr(0, equals)));
    properties[pair.substr(0, equals)] = pair.substr(equals + 1);
  }
  if (const auto servers = parsed.find("bootstrap-server")) properties["bootstrap.servers"] = *servers;
  properties.merge(defaults);
  return properties;
}

std::string unescaped(std::string_view text) {
  constexpr std::string_view letters = "nrt0\\", meanings("\n\r\t\0\\", 5);
  std::string plain;
  while (!text.empty()) {
    const size_t letter = text.size() > 1 && text[0] == '\\' ? letters.find(text[1]) : letters.npos;
    uint8_t byte = 0;
    size_t length = 1;
    if (letter != letters.npos) {
      plain += meanings[letter];
      length = 2;
    } else if (text.starts_with("\\x") && text.size() >= 4 &&
               std::from_chars(text.data() + 2, text.data() + 4, byte, 16).ptr == text.data() + 4) {
      plain += static_cast<char>(byte);
      length = 4;
    } else {
      plain += text[0];
    }
    text.remove_prefix(length);
  }
  return plain;
}

}  // namespace castellan::cli::records
