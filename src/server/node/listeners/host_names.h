// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the system's resolver says of hosts, asked once at the start.

#pragma once

#include <string>
#include <vector>

namespace castellan::node {

// The numeric addresses of a listener's host, IPv4 first as Java has them. The host itself when it is empty (all
// addresses) or unknown: whoever binds it says what is wrong.
std::vector<std::string> addresses_to_bind(const std::string& host);

// Returns the name that the kernel has for this machine.
std::string unresolved_host_name();

// This machine's name as others can resolve it: the one with its domain, where the resolver knows it.
std::string own_host_name();

}  // namespace castellan::node
