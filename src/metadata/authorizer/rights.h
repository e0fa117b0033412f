// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the sender of one request may do.
//
//   const Rights rights(authorizer.get(), "User:alice", "10.0.0.7");
//   TRY_VOID(rights.require(AclOperation::READ, Resource::group(id)));   // a denial is logged
//   if (rights.has(AclOperation::DESCRIBE, Resource::topic(name))) ...   // for lists: nothing was refused
//
// A view: it must not outlive the authorizer or the strings that it was made of, so it is not kept while a request
// waits. Pure.

#pragma once

#include <memory>
#include <string>
#include <vector>

#include "metadata/authorizer/acl.h"

namespace castellan::security {

class Authorizer;
using AuthorizerPtr = std::shared_ptr<const Authorizer>;

// Producers and consumers ask the same with every request. For one thread, and the successors of one authorizer.
// `connection` stands for the principal and the host: no two have one number, and a new login keeps its principal.
class RecentDecisions {
 public:
  Operations find(const Authorizer& authorizer, std::string_view principal, std::string_view host, Resource resource,
                  uint64_t connection);

 private:
  struct Entry {
    uint64_t generation = UINT64_MAX;
    uint64_t connection = 0;
    AclResourceType type = AclResourceType::UNKNOWN;
    Operations allowed = 0;
    std::string name;
  };
  std::vector<Entry> decisions_;
};

class Rights {
 public:
  // To everything.
  Rights() = default;
  // Everything too without an authorizer, and for the empty principal: this node itself. A client's is never empty.
  Rights(const Authorizer* authorizer, std::string_view principal, std::string_view host,
         RecentDecisions* recent = nullptr, uint64_t connection = 0)
      : authorizer_(principal.empty() ? nullptr : authorizer),
        principal_(principal),
        host_(host),
        recent_(recent),
        connection_(connection) {}

  // The same rights. The authorizer's log names this API with each decision.
  Rights for_api(std::string_view name) const {
    Rights rights = *this;
    rights.api_ = name;
    return rights;
  }

  // False: there is no need to ask.
  bool are_limited() const { return authorizer_ != nullptr; }
  bool has(AclOperation operation, Resource resource = Resource::cluster()) const {
    return !authorizer_ || decide(operation, resource, false);
  }
  // The same, and a denial is logged and counted.
  bool allow(AclOperation operation, Resource resource = Resource::cluster()) const {
    if (!authorizer_ || decide(operation, resource, true)) return true;
    audit(operation, resource);
    return false;
  }
  // The same with the error for the client, or that of require_loaded().
  Result<void> require(AclOperation operation, Resource resource = Resource::cluster()) const;
  // UNKNOWN_SERVER_ERROR while the ACLs are not known, but for super users. Not a denial, which would stop the node
  // that asks.
  Result<void> require_loaded() const;

  bool has_on_some(AclOperation operation, AclResourceType type) const;
  bool allow_creating(std::string_view topic) const {
    return has(AclOperation::CREATE) || allow(AclOperation::CREATE, Resource::topic(topic));
  }
  // As responses report them (KIP-430); of the cluster none without the right to describe it.
  Operations authorized_operations(Resource resource) const;

 private:
  Operations find(Resource resource) const;
  // `refuses`: a denial fails the request, or a part of it.
  bool decide(AclOperation operation, Resource resource, bool refuses) const;
  void audit(AclOperation operation, Resource resource) const;

  const Authorizer* authorizer_ = nullptr;
  std::string_view principal_;
  std::string_view host_;
  std::string_view api_;
  RecentDecisions* recent_ = nullptr;
  uint64_t connection_ = 0;
};

// False for one that would pass for the node itself, or fit into no message.
inline bool is_client_principal(std::string_view principal) { return !principal.empty() && principal.size() <= 30'000; }

}  // namespace castellan::security
