// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What one shard has written and is not committed yet, and who waits for it.
//
// A shard changes its memory the moment it makes records, since the next request must see them. Each change leaves an
// entry in a journal: the journals are the snapshots of the state at each batch. Committed, one is dropped; when an
// append fails, it is played backward. An outcome is whatever is to be done when the records are committed, or never
// will be: mostly an answer. One without records waits for those before it, so that nobody is told what could still
// be taken back.
//
//   writes.add({records, journal}, outcome, deadline);
//   state.roll_back(writes.on_appended(appended));      writes.on_committed(high_watermark);
//   while (auto settled = writes.take_settled(now)) finish(settled->outcome, settled->error);    // after each step
//   if (auto append = writes.hand_out()) actions.push_back(*append);
//
// One batch is handed out at a time; what comes meanwhile becomes the next. Pure; one thread.

#pragma once

#include <algorithm>
#include <deque>

#include "base/check.h"
#include "runtime/messages.h"

namespace castellan::runtime {

template <class Change, class Outcome>
class Writes {
 public:
  using Journal = std::vector<Change>;
  // The records of one request and the journal of what they change: written as a whole, or not.
  struct Operation {
    std::vector<Record> records;
    Journal journal;
    std::optional<Transactional> transactional;
  };
  struct Settled {
    Outcome outcome;
    ErrorCode error = ErrorCode::NONE;  // as clients are told
  };

  // Operations share a batch up to so many bytes.
  explicit Writes(size_t batch_size_max = 1 << 19) : batch_size_max_(batch_size_max) {}

  // At `deadline` the outcome is settled with COORDINATOR_NOT_AVAILABLE, though its records may still be committed.
  // Without records or a marker the journal is dropped: no append could take it back.
  void add(Operation operation, std::optional<Outcome> outcome, MonotonicTime deadline = MonotonicTime::never()) {
    const bool is_marker = operation.transactional && operation.transactional->marker;
    if (is_marker || !operation.records.empty()) gather(std::move(operation), is_marker);
    if (!outcome) return;
    if (batches_.empty()) return settled_.push_back({std::move(*outcome)});
    batches_.back().waiting.push_back({std::move(*outcome), deadline});
    next_deadline_ = std::min(next_deadline_, deadline);
  }

  std::optional<Append> hand_out() {
    if (handed_out_ || written_ == batches_.size()) return std::nullopt;
    handed_out_ = true;
    Batch& batch = batches_[written_];
    return Append{batch.id, std::move(batch.records), batch.transactional};
  }

  // The changes to take back, oldest first: when the append has failed, its own and all that came after them.
  [[nodiscard]] Journal on_appended(const Appended& appended) {
    CHECK(handed_out_ && batches_[written_].id == appended.id, "append {} is not under way", appended.id);
    handed_out_ = false;
    if (!appended.base_offset) return fail_from(written_, response_error(appended.base_offset.error().code));
    Batch& batch = batches_[written_++];
    batch.end_offset = *appended.base_offset + static_cast<int64_t>(batch.offsets);
    on_committed(committed_up_to_);
    return {};
  }

  void on_committed(int64_t high_watermark) {
    committed_up_to_ = std::max(committed_up_to_, high_watermark);
    for (; written_ > 0 && batches_.front().end_offset <= committed_up_to_; --written_) {
      settle(batches_.front(), ErrorCode::NONE);
      batches_.pop_front();
    }
    if (batches_.empty()) next_deadline_ = MonotonicTime::never();
  }

  // The partition is led by another: all that waits is settled with NOT_COORDINATOR.
  void resign() {
    fail_from(0, ErrorCode::NOT_COORDINATOR);
    written_ = 0;
    handed_out_ = false;
  }

  std::optional<Settled> take_settled(MonotonicTime now) {
    if (next_deadline_ <= now) expire(now);
    if (settled_.empty()) return std::nullopt;
    std::optional<Settled> first = std::move(settled_.front());
    settled_.pop_front();
    return first;
  }

  // No outcome expires before.
  MonotonicTime next_deadline() const { return next_deadline_; }
  size_t batches() const { return batches_.size(); }

  // Oldest first, for reads of what is committed; good until the next change.
  std::vector<const Journal*> uncommitted() const {
    std::vector<const Journal*> journals;
    journals.reserve(batches_.size());
    for (const Batch& batch : batches_) journals.push_back(&batch.journal);
    return journals;
  }

 private:
  struct Waiting {
    Outcome outcome;
    MonotonicTime deadline;
  };
  struct Batch : Operation {
    uint64_t id = 0;
    size_t size = 0;
    size_t offsets = 0;       // that it takes in the log
    int64_t end_offset = -1;  // once it is written
    std::vector<Waiting> waiting;
  };

  void gather(Operation operation, bool is_marker) {
    size_t size = 0;
    for (const Record& record : operation.records) size += record.size();
    const bool has_room = batches_.size() > written_ + (handed_out_ ? 1 : 0) && !operation.transactional &&
                          !batches_.back().transactional && batches_.back().size + size <= batch_size_max_;
    if (!has_room) batches_.emplace_back().id = ++last_id_;
    Batch& batch = batches_.back();
    batch.size += size;
    batch.offsets += is_marker ? 1 : operation.records.size();
    batch.transactional = operation.transactional;
    std::ranges::move(operation.records, std::back_inserter(batch.records));
    std::ranges::move(operation.journal, std::back_inserter(batch.journal));
  }

  void settle(Batch& batch, ErrorCode error) {
    for (Waiting& waiting : batch.waiting) settled_.push_back({std::move(waiting.outcome), error});
  }

  Journal fail_from(size_t first, ErrorCode error) {
    Journal journal;
    for (size_t i = first; i < batches_.size(); ++i) {
      std::ranges::move(batches_[i].journal, std::back_inserter(journal));
      settle(batches_[i], error);
      // What the log has against one producer is nothing that the clients behind it should hear.
      if (batches_[i].transactional && error != ErrorCode::NOT_COORDINATOR)
        error = ErrorCode::COORDINATOR_NOT_AVAILABLE;
    }
    while (batches_.size() > first) batches_.pop_back();
    return journal;
  }

  void expire(MonotonicTime now) {
    next_deadline_ = MonotonicTime::never();
    for (Batch& batch : batches_) {
      for (Waiting& waiting : std::exchange(batch.waiting, {})) {
        if (waiting.deadline <= now) {
          settled_.push_back({std::move(waiting.outcome), response_error(ErrorCode::REQUEST_TIMED_OUT)});
          continue;
        }
        next_deadline_ = std::min(next_deadline_, waiting.deadline);
        batch.waiting.push_back(std::move(waiting));
      }
    }
  }

  size_t batch_size_max_;
  std::deque<Batch> batches_;  // oldest first: those written, perhaps one handed out, those that gather
  size_t written_ = 0;
  bool handed_out_ = false;
  std::deque<Settled> settled_;
  MonotonicTime next_deadline_ = MonotonicTime::never();
  uint64_t last_id_ = 0;
  int64_t committed_up_to_ = 0;
};

}  // namespace castellan::runtime
