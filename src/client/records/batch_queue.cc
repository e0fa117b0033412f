// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "client/records/batch_queue.h"
#include "common/base/check.h"

namespace castellan::client::records {

void BatchQueue::begin_batch(MonotonicTime now) {
  seal();
  Bytes memory;
  memory.reserve(std::min(limit_, 2 * last_size_));
  open_.emplace(record::BatchOptions{.transactional = settings_.transactional_id.has_value()}, std::move(memory));
  opened_at_ = now;
}

void BatchQueue::append(const OutgoingRecord& record) {
  CHECK(open_.has_value());
  open_->append(record.timestamp, record.key, record.value, record.headers);
}

void BatchQueue::seal() {
  if (!open_) return;
  last_size_ = open_->size();
  batches_.push_back(pack(open_->finish(), opened_at_));
  open_.reset();
}

OutgoingBatch BatchQueue::pack(Bytes plain, MonotonicTime created) {
  sealed_bytes_ += plain.size();
  OutgoingBatch batch{.plain = std::make_shared<Bytes>(std::move(plain)), .created = created};
  batch.packed = batch.plain;
  if (settings_.compression == record::Compression::none) return batch;
  Bytes packed = to_bytes(batch.view().bytes().first(record::batch_header_size));
  const auto compressor = record::make_compressor(settings_.compression, settings_.compression_level);
  compressor->write(batch.view().payload(), packed);
  compressor->finish(packed);
  store_big_endian(&packed[record::header::length], static_cast<int32_t>(packed.size() - record::batch_prefix_size));
  store_big_endian(&packed[record::header::attributes],
                   static_cast<int16_t>(batch.view().attributes() | static_cast<int>(settings_.compression)));
  record::set_crc(packed);
  // Slowly up and at once down: a batch that turns out too large must be split and sent again.
  const size_t expected = std::max(settings_.batch_size, settings_.batch_size * batch.plain->size() / packed.size());
  limit_ = std::min({expected, limit_ + limit_ / 8, settings_.request_size_max});
  batch.packed = std::make_shared<Bytes>(std::move(packed));
  return batch;
}

size_t BatchQueue::first_unsent() const {
  size_t index = 0;
  while (index < batches_.size() && (batches_[index].in_flight || batches_[index].done)) ++index;
  return index;
}

bool BatchQueue::can_send(int32_t leader, bool with_open) const {
  if (in_flight_ > 0 && (!confirmed_ || leader != leader_ || recovery_ != Recovery::none)) return false;
  const size_t index = first_unsent();
  return index < settings_.in_flight_max && (index < batches_.size() || (with_open && open_));
}

OutgoingBatch& BatchQueue::send(int32_t leader, ProducerId id) {
  const size_t index = first_unsent();
  if (index == batches_.size()) seal();
  OutgoingBatch& batch = batches_[index];
  if (settings_.idempotent && batch.sequence == record::no_sequence) {
    if (id_.id == record::no_producer_id) id_ = id;
    batch.sequence = std::exchange(next_sequence_, record::sequence_plus(next_sequence_, batch.view().records_count()));
    stamp(batch);
  }
  if (std::exchange(leader_, leader) != leader) confirmed_ = false;
  batch.in_flight = true;
  ++in_flight_;
  return batch;
}

void BatchQueue::stamp(OutgoingBatch& batch) const {
  Bytes& bytes = *batch.packed;
  store_big_endian(&bytes[record::header::producer_id], id_.id);
  store_big_endian(&bytes[record::header::producer_epoch], id_.epoch);
  store_big_endian(&bytes[record::header::base_sequence], batch.sequence);
  record::set_crc(bytes);
}

void BatchQueue::on_response(OutgoingBatch& batch, const Error& error, int64_t base_offset, MonotonicTime now) {
  using enum ErrorCode;
  batch.in_flight = false;
  --in_flight_;
  const bool misnumbered = error.code == OUT_OF_ORDER_SEQUENCE_NUMBER || error.code == UNKNOWN_PRODUCER_ID;
  const bool splittable =
      (error.code == MESSAGE_TOO_LARGE || error.code == RECORD_LIST_TOO_LARGE) && batch.view().records_count() > 1;
  // A script that creates a topic and writes to it has not the seconds of a JVM's start in between.
  const bool too_early = (error.code == NOT_LEADER_OR_FOLLOWER || error.code == UNKNOWN_TOPIC_OR_PARTITION) &&
                         batch.sequence == 0 && now - batch.created < std::chrono::seconds(5);
  const bool retriable = error_retriable(error.code) && (batch.failures < settings_.retries || too_early);
  if (error.code == NONE || error.code == DUPLICATE_SEQUENCE_NUMBER) {
    batch.done = confirmed_ = true;
    batch.base_offset = base_offset;
  } else if (recovery_ != Recovery::none && (misnumbered || splittable || retriable)) {
    // It has only followed one that failed, and gets its own verdict when it is the oldest.
  } else if (misnumbered && !settings_.transactional_id) {
    recovery_ = Recovery::renumber;
    if (batch.sequence == 0) not_before_ = now + settings_.client.retry.first;
  } else if (splittable) {
    recovery_ = Recovery::split;
  } else if (retriable) {
    recovery_ = Recovery::resend;
    not_before_ = now + settings_.client.retry.after(++batch.failures);
  } else {
    batch.done = true;
    batch.error = error;
  }
  if (in_flight_ == 0 && recovery_ != Recovery::none) recover();
}

void BatchQueue::recover() {
  confirmed_ = false;
  const Recovery recovery = std::exchange(recovery_, Recovery::none);
  if (recovery == Recovery::split) split_oldest();
  if (recovery != Recovery::renumber) return;
  if (++id_.epoch == INT16_MAX) outworn_id_ = std::exchange(id_, {}).id;
  next_sequence_ = 0;
  for (OutgoingBatch& batch : batches_) batch.sequence = record::no_sequence;
}

// The halves take the sequence numbers of the whole, so those behind them stay right.
void BatchQueue::split_oldest() {
  auto place = batches_.begin() + static_cast<ptrdiff_t>(first_unsent());
  const OutgoingBatch whole = std::move(*place);
  sealed_bytes_ -= whole.plain->size();
  record::RecordReader reader(whole.view());
  const auto part = [&](int32_t start, int32_t end) {
    record::BatchBuilder builder({.transactional = whole.view().is_transactional()});
    record::Record record;
    for (int32_t i = start; i < end && reader.next(record).value_or(false); ++i)
      builder.append_record(i - start, record);
    OutgoingBatch batch = pack(builder.finish(), whole.created);
    if (settings_.idempotent) batch.sequence = record::sequence_plus(whole.sequence, start);
    stamp(batch);
    return batch;
  };
  const int32_t count = whole.view().records_count();
  *place = part(0, count / 2);
  batches_.insert(place + 1, part(count / 2, count));
  limit_ = std::min(limit_, std::max(whole.plain->size() / 2, record::batch_header_size));
}

void BatchQueue::give_up_oldest(Error error) {
  if (batches_.empty()) seal();
  batches_.front().done = true;
  batches_.front().error = std::move(error);
}

int32_t BatchQueue::records_of_oldest() const {
  if (!batches_.empty()) return batches_.front().view().records_count();
  return open_ ? open_->records_count() : 0;
}

std::optional<OutgoingBatch> BatchQueue::take_done() {
  if (batches_.empty() || !batches_.front().done) return std::nullopt;
  OutgoingBatch batch = std::move(batches_.front());
  batches_.pop_front();
  sealed_bytes_ -= batch.plain->size();
  return batch;
}

}  // namespace castellan::client::records
