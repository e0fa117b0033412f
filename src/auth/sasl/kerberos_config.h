// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What MIT Kerberos needs so that it works wherever Java's Kerberos does.

#pragma once

#include <string>

#include "common/base/result.h"

namespace castellan::sasl {

// Points the library to the file that java.security.krb5.conf names. If the library would misread the file, it gets a
// corrected copy in memory. Changes the environment on the first call: make that call before there are threads.
void use_kerberos_configuration();

// Empty when there is none.
std::string default_kerberos_realm();

// The name of a replay cache in memory, as Java has it; the library's own needs a writable /var/tmp. Empty when the
// operator has chosen one, by KRB5RCACHEDIR and its like or by default_rcache_name.
std::string replay_cache_name();
// Whether the replay cache that the operator has chosen can be written. The library opens it only for a login.
Result<void> check_replay_cache();

}  // namespace castellan::sasl
