// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Options that several of these tools have: properties from files and from the command line, under their present names
// and their deprecated ones. Errors come from mistake().

#pragma once

#include "client/records/subscriber.h"
#include "tools/records/running.h"

namespace castellan::cli::records {

using config::ConfigMap;

// Reads the file that one of the flags names. The result is empty if none is given.
Result<ConfigMap> properties_of_file(const Parsed& given, FlagNames flags);
// KEY=VALUE of each of the flags, over the existing properties.
void add_pairs(ConfigMap& properties, const Parsed& given, FlagNames flags);
// Reads the file of --command-config, or of its deprecated name, which prints a warning.
Result<ConfigMap> properties_of_file(const Parsed& parsed, FlagName old_name, Environment& environment);

// As readers and formatters take their properties: only "true" is true, and blanks count in a text.
bool is_set(const ConfigMap& properties, std::string_view key, bool otherwise = false);
std::string text_of(const ConfigMap& properties, std::string_view key, std::string_view otherwise);

Result<void> not_together(const Parsed& given, FlagName one, FlagName other);
// If `old_name` is given. `opening`: the first word, which differs from tool to tool.
void warn_if_deprecated(const Parsed& given, std::string_view opening, FlagName old_name, FlagName name,
                        Environment& environment);
Result<void> check_addresses(const Parsed& given, FlagName flag);
Result<void> refuse_transactions(const ConfigMap& properties);
// To --topic or --include.
Result<void> subscribe(Subscriber& consumer, const Parsed& given);

}  // namespace castellan::cli::records
