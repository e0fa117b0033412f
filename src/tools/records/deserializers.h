// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Bytes as text, by the names of the deserializers that Kafka's client library brings. Pure.

#pragma once

#include "tools/records/options.h"

namespace castellan::cli::records {

// Appends to `out`. The error is a mistake, in the words of Java's exception.
using Deserializer = std::function<Result<void>(BytesView bytes, std::string& out)>;

// Of the class that the formatter's property `key` names; empty, for bytes as they are, where it is not set.
Result<Deserializer> make_deserializer(const ConfigMap& properties, const std::string& key);

}  // namespace castellan::cli::records
