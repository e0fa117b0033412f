// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The authorizer's log of every decision, in the format of Apache Kafka's kafka.authorizer.logger. Pure: the node
// provides the output.

#pragma once

#include <string>

#include "metadata/authorizer/acl.h"

namespace castellan::image {
struct AclEntry;
}

namespace castellan::security {

class Authorizer;

// Called on any thread.
class DecisionLog {
 public:
  // A filter is a denial that refuses no request: it only leaves a resource out of a list, or leads to another check.
  enum class Kind : uint8_t { decision, filter };

  virtual ~DecisionLog() = default;
  virtual bool is_enabled(Kind kind) const = 0;
  virtual void write(Kind kind, const std::string& line) const = 0;
};

struct Decision {
  std::string_view principal;
  std::string_view host;
  std::string_view api;  // empty: not known
  AclOperation operation;
  Resource resource;
  bool is_allowed;
};

// The line names the rule of `authorizer` that has decided.
std::string describe_decision(const Authorizer& authorizer, const Decision& decision);
// "StandardAcl[resourceType=TOPIC, resourceName=orders, ...]"
std::string describe_acl(const image::AclEntry& acl);

}  // namespace castellan::security
