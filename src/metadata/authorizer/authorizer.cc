// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/authorizer/authorizer.h"

#include <ranges>

#include "common/base/trimmed.h"
#include "common/base/upper_case.h"

namespace castellan::security {

AuthorizerPtr Authorizer::configured(const config::ServerConfig& server, Audit audit, const DecisionLog* decisions) {
  if (!has_authorizer(server)) return nullptr;
  auto made = std::make_shared<Authorizer>();
  for (const auto user : std::views::split(server.given_text("super.users"), ';'))
    made->super_users_.emplace(trimmed({user.begin(), user.end()}, " \t\r\n"));
  made->allows_uncovered_ =
      upper_case(std::string(trimmed(server.given_text("allow.everyone.if.no.acl.found")))) == "TRUE";
  made->audit_ = std::move(audit);
  made->decisions_ = decisions;
  return made;
}

AuthorizerPtr Authorizer::with(const Acls& acls) const {
  auto next = std::make_shared<Authorizer>(*this);
  next->index_ = index_.with(acls);
  ++next->generation_;
  return next;
}

Operations Authorizer::find(std::string_view principal, std::string_view host, Resource resource) const {
  if (is_super_user(principal)) return every_operation;
  if (!is_loaded()) return 0;
  const Operations found = index_.find(principal, host, resource);
  return found == 0 && allows_uncovered_ && !index_.covers(resource) ? every_operation : found;
}

}  // namespace castellan::security
