// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The command line of kafka-configs: what is meant, and what is to be changed.

#pragma once

#include "tools/admin/invocation.h"

namespace castellan::cli::admin {

struct Entities {
  Names types;  // "topics"; two only for "users" and "clients"
  Names names;  // in the order of the types, maybe fewer; "" is the default entity

  const std::string& type() const { return types.front(); }
  std::string singular() const { return type().substr(0, type().size() - 1); }
  bool have_quotas() const { return type() == "users" || type() == "clients" || type() == "ips"; }
};

struct ConfigChanges {
  config::ConfigMap added;
  Names deleted;
};

Entities entities_of(const Parsed& given);
Result<void> check_configs(Invocation& run);
Result<ConfigChanges> changes_of(const Invocation& run);

// These handle the quotas and SCRAM credentials of users, clients and addresses (config_quotas.cc).
Result<void> describe_quotas(Invocation& run, const Entities& entities);
Result<void> alter_quotas(Invocation& run, const Entities& entities, const ConfigChanges& changes);

}  // namespace castellan::cli::admin
