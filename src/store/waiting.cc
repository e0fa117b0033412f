// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "store/waiting.h"

#include <algorithm>

namespace castellan::store {

WaitingList::~WaitingList() {
  for (const auto& entry : entries_) std::erase(entry->lists_, this);
}

void WaitingList::look() {
  if (entries_.empty()) return;
  const auto entries = entries_;  // a look may change the list
  for (const auto& entry : entries) entry->look();
}

void Waiting::watch(WaitingList& list) {
  list.entries_.push_back(shared_from_this());
  lists_.push_back(&list);
}

void Waiting::start(Deadlines& deadlines, MonotonicTime due) {
  deadlines_ = &deadlines;
  deadline_ = deadlines.add(due, [self = shared_from_this()] {
    if (self->done_) return;
    self->done_ = true;
    self->leave();
    self->expire();
  });
}

void Waiting::look() {
  if (done_ || looking_) return;
  looking_ = true;
  const auto self = shared_from_this();
  if (try_complete()) {
    done_ = true;
    if (deadlines_) deadlines_->cancel(deadline_);
    leave();
  }
  looking_ = false;
}

void Waiting::leave() {
  const auto self = shared_from_this();
  // The order stays: of the members of a share group, who has waited longest is served first.
  for (auto* list : lists_) std::erase(list->entries_, self);
  lists_.clear();
}

}  // namespace castellan::store
