// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Settings in the metadata were valid for the release that stored them. Since then, Apache Kafka has removed some keys
// and raised some minimums, such as that of segment.bytes. A node cannot refuse such a setting. Pure, any thread.

#pragma once

#include "common/config/properties.h"
#include "common/config/table.h"

namespace castellan::config {

// As parse_value, but a positive integer below the key's minimum becomes that minimum.
Result<Value> parse_stored_value(const Key& key, std::string_view text);

// Returns why the value does not apply as it is stored, and what applies instead. Nothing for a valid value.
std::optional<std::string> stored_value_warning(const Key& key, std::string_view text);

// The same for all settings of a topic, including those with unknown keys.
std::vector<std::string> topic_setting_warnings(const ConfigMap& settings);

}  // namespace castellan::config
