// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/waiting.h"

#include <utility>

#include "common/base/planted_fault.h"

namespace castellan::store {

WaitingLink::WaitingLink(WaitingLink&& other) noexcept
    : owner(std::move(other.owner)), tag(other.tag), changed(other.changed) {
  link_before(other);
  other.unlink();
}

void WaitingLink::link_before(WaitingLink& other) {
  previous = std::exchange(other.previous, this);
  previous->next = this;
  next = &other;
}

void WaitingLink::unlink() {
  previous->next = next;
  next->previous = previous;
  previous = next = this;
}

WaitingList::~WaitingList() {
  for (WaitingLink* head : {&followers_, &others_}) {
    while (const WaitingPtr owner = std::move(head->next->owner)) head->next->unlink();
  }
}

void WaitingList::look() {
  Waiting::mark_all(followers_);
  Waiting::mark_all(others_);
}

void WaitingList::look_at_log_end() { Waiting::mark_all(followers_); }

void Waiting::mark_all(WaitingLink& head) {
  std::vector<WaitingPtr> at_once;
  for (WaitingLink* link = head.next; link != &head; link = link->next) {
    Waiting& waiting = *link->owner;
    if (!std::exchange(link->changed, true))
      waiting.changed_.push_back(static_cast<size_t>(link - waiting.links_.data()));
    if (planted(Fault::completion_reenters)) at_once.push_back(link->owner);
    else waiting.look_later();
  }
  for (const WaitingPtr& waiting : at_once) waiting->look();
}

void Waiting::watch(WaitingList& list, size_t tag) {
  WaitingLink& link = links_.emplace_back();
  link.owner = shared_from_this();
  link.tag = tag;
  link.link_before(sees_ == Sees::log_end ? list.followers_ : list.others_);
}

void Waiting::start(Deadlines& deadlines, MonotonicTime due) {
  deadlines_ = &deadlines;
  deadline_ = deadlines.add(due, [self = shared_from_this()] {
    // What happened before the deadline counts.
    if (self->deferred_) self->look();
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

void Waiting::look_later() {
  if (done_ || std::exchange(deferred_, true)) return;
  loop_.defer([self = shared_from_this()] {
    self->deferred_ = false;
    self->look();
  });
}

std::vector<size_t> Waiting::take_changed() {
  std::vector<size_t> tags = std::exchange(changed_, {});
  for (size_t& entry : tags) {
    links_[entry].changed = false;
    entry = links_[entry].tag;
  }
  return tags;
}

void Waiting::leave() {
  changed_.clear();
  links_.clear();
}

}  // namespace castellan::store
