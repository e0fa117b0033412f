// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// JSON as Kafka's tools print it, on one line, so that the same record is the same text: fractions in Java's form (0.5, 1.0E7).

#pragma once

#include <nlohmann/json.hpp>

#include <string>

namespace castellan::cli {

std::string json_text(const nlohmann::ordered_json& json);

}  // namespace castellan::cli
