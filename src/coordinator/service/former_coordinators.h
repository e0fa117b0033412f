// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Keeps a group's offsets from being hidden while they move (doc/internals/formats/consumer-offsets.md). Storage
// format 1 has about half of all groups in another partition of __consumer_offsets. Before this broker serves a group
// that it does not know, it asks the broker of that partition with DescribeGroups. Until that broker has handed the
// group over, clients get COORDINATOR_LOAD_IN_PROGRESS. Nothing is asked when the offsets topic is replicated.
//
// Owner: Groups. One loop.

#pragma once

#include <functional>
#include <map>
#include <set>

#include "coordinator/group/coordinator.h"

namespace castellan::store {
struct Context;
}

namespace castellan::coordinator {

class Peers;

class FormerCoordinators {
 public:
  using GroupIds = std::set<std::string, std::less<>>;
  using Questions = std::map<NodeId, std::vector<std::string>>;

  FormerCoordinators(store::Context& context, Peers& peers) : context_(context), peers_(peers) {}

  // Whom to ask about which groups before the request is served; usually nobody.
  static Questions questions_for(const group::Coordinator& coordinator, const group::ApiRequest& request);
  // `done` is called once, later and within a second, with the groups that must not be served yet.
  void ask(const Questions& questions, std::function<void(GroupIds held)> done);

 private:
  store::Context& context_;
  Peers& peers_;
};

}  // namespace castellan::coordinator
