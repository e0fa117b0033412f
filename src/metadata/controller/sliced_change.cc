// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/sliced_change.h"

#include <algorithm>

namespace castellan::controller {

ControllerResult begin_change(const Context& context, SlicedChange change) {
  ControllerResult result;
  if (!change.next_slice(context, result)) result.rest = std::make_shared<SlicedChange>(std::move(change));
  return result;
}

ControllerResult SlicedChanges::next_slice(const Context& context) {
  ControllerResult result;
  if (!changes_.front()->next_slice(context, result)) result.rest = changes_.front();
  changes_.pop_front();
  return result;
}

bool SlicedChanges::has_change_of(NodeId broker) const {
  return std::ranges::any_of(changes_, [&](const auto& change) { return change->broker == broker; });
}

bool SlicedChanges::is_departing(NodeId broker) const {
  return std::ranges::any_of(changes_, [&](const auto& change) {
    return change->kind == SlicedChange::Kind::departure && change->broker == broker;
  });
}

bool SlicedChanges::is_failing(DirectoryId directory) const {
  return std::ranges::any_of(changes_,
                             [&](const auto& change) { return std::ranges::contains(change->directories, directory); });
}

}  // namespace castellan::controller
