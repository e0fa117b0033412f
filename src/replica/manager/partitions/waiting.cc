// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/partitions/waiting.h"

#include <utility>

#include "common/base/planted_fault.h"

namespace castellan::store {

bool WaitingList::empty() const {
  const std::lock_guard lock(shared_->mutex);
  return !shared_->others.next->owner && !shared_->followers.next->owner;
}

void WaitingList::look() { look(false); }

void WaitingList::look_at_log_end() { look(true); }

void WaitingList::look(bool followers_only) {
  std::vector<WaitingPtr> at_once;
  mark(followers_only, planted(Fault::completion_reenters) ? &at_once : nullptr);
  for (const WaitingPtr& waiting : at_once) waiting->look();
}

void WaitingList::mark(bool followers_only, std::vector<WaitingPtr>* at_once) {
  const std::lock_guard lock(shared_->mutex);
  shared_->changes.store(changes() + 1, std::memory_order_relaxed);
  for (const Sees sees : {Sees::log_end, Sees::committed}) {
    Link* head = sees == Sees::log_end ? &shared_->followers : &shared_->others;
    for (Link* link = head->next; link != head; link = link->next) {
      link->owner->note_change(*link);
      if (at_once) at_once->push_back(link->owner->shared_from_this());
      else link->owner->look_later();
    }
    for (auto* watch = std::exchange(shared_->watches[std::to_underlying(sees)], nullptr); watch;
         watch = watch->next_) {
      watch->pointed_by_ = nullptr;
      watch->on_change_();
    }
    if (followers_only) break;
  }
}

void ChangeWatch::start(WaitingList& list, Sees sees) {
  stop();
  list_ = list.shared_;
  const std::lock_guard lock(list_->mutex);
  pointed_by_ = &list_->watches[std::to_underlying(sees)];
  next_ = std::exchange(*pointed_by_, this);
  if (next_) next_->pointed_by_ = &next_;
}

bool ChangeWatch::is_watching() const {
  if (!list_) return false;
  const std::lock_guard lock(list_->mutex);
  return pointed_by_ != nullptr;
}

void ChangeWatch::stop() {
  if (!list_) return;
  const std::lock_guard lock(list_->mutex);
  if (!pointed_by_) return;
  if (next_) next_->pointed_by_ = pointed_by_;
  *std::exchange(pointed_by_, nullptr) = next_;
}

void Waiting::note_change(Link& link) {
  const std::lock_guard lock(mutex_);
  if (std::exchange(link.changed, true)) return;
  link.changed_before = std::exchange(last_changed_, &link);
  ++changed_count_;
}

void Waiting::watch(WaitingList& list, size_t tag, std::optional<uint64_t> seen) {
  Link& link = links_.emplace_front();
  link.owner = this;
  link.list = list.shared_;
  link.tag = tag;
  const std::lock_guard lock(link.list->mutex);
  link.next = sees_ == Sees::log_end ? &link.list->followers : &link.list->others;
  link.previous = std::exchange(link.next->previous, &link);
  link.previous->next = &link;
  if (!seen || *seen == list.changes() || planted(Fault::waiter_registered_late)) return;
  note_change(link);
  look_later();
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
  if (deferred_.exchange(true)) return;
  // Weak, so that a request is never destroyed by the thread that marks it.
  auto check = [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    self->deferred_ = false;
    self->look();
  };
  if (checked_ == Checked::behind_input) loop_.defer_behind_input(std::move(check));
  else loop_.defer(std::move(check));
}

std::vector<size_t> Waiting::take_changed() {
  const std::lock_guard lock(mutex_);
  std::vector<size_t> tags(changed_count_);
  for (; last_changed_; last_changed_ = last_changed_->changed_before) {
    last_changed_->changed = false;
    tags[--changed_count_] = last_changed_->tag;
  }
  return tags;
}

void Waiting::leave() {
  for (Link& link : links_) {
    const std::lock_guard lock(link.list->mutex);
    link.previous->next = link.next;
    link.next->previous = link.previous;
  }
  last_changed_ = nullptr;
  changed_count_ = 0;
  links_.clear();
}

}  // namespace castellan::store
