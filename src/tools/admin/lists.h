// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Lists and numbers on command lines and in output, in the forms of Kafka's tools. Pure.

#pragma once

#include "client/admin/admin.h"

namespace castellan::cli::admin {

using namespace client::admin;  // the tools speak in its terms throughout

// As Java's String.split: empty pieces at the end are dropped, but "" is one piece.
Names split(std::string_view text, char separator);

// The error has the words of a NumberFormatException.
Result<int32_t> integer(std::string_view text);
Result<Ids> integers(const Names& texts);

std::string joined(const Names& names, std::string_view between = ",");
std::string joined(const Ids& ids, std::string_view between = ",");
std::string joined(const Partitions& partitions, std::string_view between = ",");

bool contains(const Names& names, std::string_view name);
bool contains(const Ids& ids, int32_t id);

inline std::string_view plural(size_t count) { return count == 1 ? "" : "s"; }

// "User:alice" without the blanks around it, or an error.
Result<Names> principals(const Names& texts);

}  // namespace castellan::cli::admin
