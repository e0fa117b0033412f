// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Kafka's StandardAuthorizer (KIP-801) at one offset of the metadata: super users, the ACLs, and what holds where there
// are none. Requests ask it through metadata/authorizer/rights.h.
//
// Immutable: the metadata thread makes the next one, and any thread may hold and ask it. Pure.

#pragma once

#include <functional>
#include <set>

#include "common/config/server_config.h"
#include "metadata/authorizer/acl_index.h"
#include "metadata/authorizer/decision_log.h"
#include "metadata/authorizer/rights.h"

namespace castellan::security {

inline bool has_authorizer(const config::ServerConfig& server) {
  return !server.values.text("authorizer.class.name").empty();
}

class Authorizer {
 public:
  // Hears of each denial, in a line for the operator, on the thread that asked.
  using Audit = std::function<void(std::string line)>;

  // Null when none is configured. It has no ACLs yet, and lets only super users pass. `decisions` outlives it.
  static AuthorizerPtr configured(const config::ServerConfig& server, Audit audit = nullptr,
                                  const DecisionLog* decisions = nullptr);
  AuthorizerPtr with(const Acls& acls) const;

  bool is_loaded() const { return generation_ > 0; }
  uint64_t generation() const { return generation_; }
  const AclIndex& index() const { return index_; }
  bool is_super_user(std::string_view principal) const { return super_users_.contains(principal); }
  Operations find(std::string_view principal, std::string_view host, Resource resource) const;
  void audit(std::string line) const {
    if (audit_) audit_(std::move(line));
  }
  // Null: decisions are not logged.
  const DecisionLog* decisions() const { return decisions_; }

 private:
  std::set<std::string, std::less<>> super_users_;
  bool allows_uncovered_ = false;
  Audit audit_;
  const DecisionLog* decisions_ = nullptr;
  AclIndex index_;
  uint64_t generation_ = 0;
};

}  // namespace castellan::security
