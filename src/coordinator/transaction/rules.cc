// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/transaction/rules.h"

#include <algorithm>

#include "common/base/planted_fault.h"

namespace castellan::transaction {

namespace {

Decision refuse(ErrorCode error) { return {.outcome = {error}}; }

Transaction moved_to(State state, Transaction transaction, WallTime now) {
  transaction.state = state;
  transaction.previous_producer_id = transaction.producer.id;
  transaction.update_timestamp = now.milliseconds;
  return transaction;
}

void bump(Producer& producer) {
  if (producer.epoch < INT16_MAX) ++producer.epoch;
}

Producer producer_after(const Transaction& prepared) {
  return prepared.next_producer_id >= 0 ? Producer{prepared.next_producer_id, 0} : prepared.producer;
}

Decision prepare(const Transaction& known, bool commit, int8_t version, const Circumstances& given) {
  Transaction next = moved_to(commit ? State::PREPARE_COMMIT : State::PREPARE_ABORT, known, given.now);
  next.version = version;
  if (version < version_with_epoch_bump) return {.next = std::move(next)};
  if (known.producer.exhausted()) {
    if (!given.unused_producer_id) return {.needs_producer_id = true};
    next.next_producer_id = *given.unused_producer_id;
  }
  if (known.is_idle()) next.start_timestamp = given.now.milliseconds;
  next.last_epoch = known.producer.epoch;
  if (!planted(Fault::end_keeps_epoch)) bump(next.producer);
  const Producer producer = producer_after(next);
  return {{.producer = producer}, std::move(next)};
}

// An abort that the producer has not asked for. Its markers have a later epoch, so that it cannot go on unawares.
Decision fence(const Transaction& known, const Circumstances& given) {
  const bool bumps = given.level >= version_with_epoch_bump && !planted(Fault::fence_keeps_epoch);
  Decision decision = prepare(known, planted(Fault::fence_commits), bumps ? version_with_epoch_bump : int8_t{0}, given);
  if (!bumps && decision.next && !planted(Fault::fence_keeps_epoch)) {
    bump(decision.next->producer);
    decision.next->last_epoch = -1;
  }
  decision.outcome = {ErrorCode::CONCURRENT_TRANSACTIONS};
  return decision;
}

Decision decide_on(const Transaction& known, const Init& init, const Circumstances& given) {
  // Who knew a producer id of a transactional id that has expired since starts again like anybody else.
  const bool is_new = known.producer.id < 0;
  const auto expected = is_new ? std::nullopt : init.expected;
  // It has its next producer id before the markers of the last one are written.
  const bool is_next = known.is_prepared() && expected == producer_after(known);
  if (expected && expected->id != known.producer.id && !is_next &&
      !(expected->id == known.previous_producer_id && expected->exhausted()))
    return refuse(ErrorCode::PRODUCER_FENCED);
  if (known.is_prepared() && !planted(Fault::init_while_prepared)) return refuse(ErrorCode::CONCURRENT_TRANSACTIONS);
  // A late copy of a request must not abort the transaction of a later epoch.
  if (known.state == State::ONGOING && expected && *expected != known.producer)
    return refuse(ErrorCode::PRODUCER_FENCED);
  if (known.state == State::ONGOING && !planted(Fault::init_forgets_transaction)) return fence(known, given);

  Transaction next = moved_to(State::EMPTY, known, given.now);
  next.timeout_ms = init.timeout_ms;
  next.start_timestamp = -1;
  next.partitions.clear();
  if (expected && expected->epoch != known.producer.epoch) {
    if (expected->epoch != known.last_epoch) return refuse(ErrorCode::PRODUCER_FENCED);
    next.previous_producer_id = known.previous_producer_id;  // it is repeated, and may be once more
  } else {
    next.last_epoch = expected ? expected->epoch : int16_t{-1};
    if (!is_new && !known.producer.exhausted()) bump(next.producer);
    else if (given.unused_producer_id) next.producer = {*given.unused_producer_id, 0};
    else return {.needs_producer_id = true};
  }
  const Producer producer = next.producer;
  if (is_new) next.previous_producer_id = producer.id;
  return {{.producer = producer}, std::move(next)};
}

ErrorCode check_may_write(const Transaction& known, Producer producer) {
  // It has its next producer id before the markers of the last one are written.
  if (known.is_prepared() && producer == producer_after(known) && !planted(Fault::added_while_prepared))
    return ErrorCode::CONCURRENT_TRANSACTIONS;
  if (producer.id != known.producer.id) return ErrorCode::INVALID_PRODUCER_ID_MAPPING;
  if (producer.epoch != known.producer.epoch && !planted(Fault::added_in_any_epoch)) return ErrorCode::PRODUCER_FENCED;
  return known.next_producer_id >= 0 && known.is_prepared() ? ErrorCode::CONCURRENT_TRANSACTIONS : ErrorCode::NONE;
}

Decision decide_on(const Transaction& known, const Add& add, const Circumstances& given) {
  if (const auto error = check_may_write(known, add.producer); error != ErrorCode::NONE) return refuse(error);
  if (known.state == State::ONGOING && std::ranges::includes(known.partitions, add.partitions)) return {};
  Transaction next = moved_to(State::ONGOING, known, given.now);
  if (known.is_idle()) next.start_timestamp = given.now.milliseconds;
  if (planted(Fault::added_partitions_replace)) next.partitions.clear();
  next.partitions.insert(add.partitions.begin(), add.partitions.end());
  next.version = add.version;
  next.last_epoch = -1;  // The producer has its epoch, so only a late copy can ask for that bump again.
  return {.next = std::move(next)};
}

Decision decide_on(const Transaction& known, const Verify& verify, const Circumstances&) {
  if (const auto error = check_may_write(known, verify.producer); error != ErrorCode::NONE) return refuse(error);
  Decision decision;
  for (const auto& partition : verify.partitions)
    if (!known.partitions.contains(partition)) decision.outcome.missing.insert(partition);
  return decision;
}

// The client asks again for an end that is decided.
Decision repeat_end(const Transaction& known, bool commit, Producer producer) {
  if (known.state == State::EMPTY || (commit != known.commits() && !planted(Fault::repeated_end_unchecked)))
    return refuse(ErrorCode::INVALID_TXN_STATE);
  return known.is_prepared() ? refuse(ErrorCode::CONCURRENT_TRANSACTIONS) : Decision{{.producer = producer}};
}

Decision decide_on(const Transaction& known, const End& end, const Circumstances& given) {
  const bool bumps = end.version >= version_with_epoch_bump;
  const bool was_replaced =
      bumps && end.producer == Producer{known.previous_producer_id, INT16_MAX - 1} && known.producer.epoch == 0;
  if (end.producer.id != known.producer.id && !was_replaced) {
    const bool is_next = known.is_prepared() && end.producer == producer_after(known);
    return refuse(is_next ? ErrorCode::CONCURRENT_TRANSACTIONS : ErrorCode::INVALID_PRODUCER_ID_MAPPING);
  }
  const bool has_ended = known.state != State::EMPTY && known.state != State::ONGOING;
  if (bumps && has_ended && (was_replaced || end.producer.epoch + 1 == known.producer.epoch)) {
    // The coordinator has aborted it, as after a timeout. Clients recover from this error (KAFKA-20785).
    if (end.commit && !known.commits() && !planted(Fault::repeated_end_unchecked))
      return refuse(ErrorCode::PRODUCER_FENCED);
    return repeat_end(known, end.commit, known.producer);
  }
  if (end.producer.epoch != known.producer.epoch && !planted(Fault::ended_in_any_epoch))
    return refuse(ErrorCode::PRODUCER_FENCED);
  if (known.state == State::ONGOING) return prepare(known, end.commit, end.version, given);
  if (!bumps) return repeat_end(known, end.commit, {});
  // The next transaction, of which nothing has come here. Its client cannot know that, and may abort it.
  if (known.is_prepared()) return refuse(ErrorCode::CONCURRENT_TRANSACTIONS);
  return end.commit ? refuse(ErrorCode::INVALID_TXN_STATE) : prepare(known, false, end.version, given);
}

Decision decide_on(const Transaction& known, const TimeOut&, const Circumstances& given) {
  return is_overdue(known, given.now) ? fence(known, given) : Decision{};
}

}  // namespace

Decision decide(const Transaction* known, const Command& command, const Circumstances& circumstances) {
  if (known) return std::visit([&](const auto& which) { return decide_on(*known, which, circumstances); }, command);
  if (const auto* init = std::get_if<Init>(&command)) return decide_on({}, *init, circumstances);
  return refuse(ErrorCode::INVALID_PRODUCER_ID_MAPPING);
}

Transaction completed(const Transaction& prepared, WallTime now) {
  Transaction next = moved_to(prepared.commits() ? State::COMPLETE_COMMIT : State::COMPLETE_ABORT, prepared, now);
  next.producer = producer_after(prepared);
  next.next_producer_id = -1;
  next.partitions.clear();
  return next;
}

bool is_overdue(const Transaction& transaction, WallTime now) {
  return transaction.state == State::ONGOING && transaction.timeout_ms != two_phase_timeout_ms &&
         saturating_subtract(now.milliseconds, transaction.start_timestamp) > transaction.timeout_ms;
}

}  // namespace castellan::transaction
