// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/share_fetch/fetch.h"

#include "broker/share_fetch/batch_range.h"
#include "replica/manager/context.h"
#include "replica/manager/partitions/cold_reads.h"
#include "replica/manager/recovery/failed_sends.h"
#include "replica/manager/recovery/gap_copying.h"
#include "replica/manager/replica_manager.h"

namespace castellan::share_fetch {

namespace {

// A log checks all that it is asked for, and a fetch mostly has its number of records long before its bytes.
constexpr int64_t max_range_bytes = 8 << 20;
// A session that has collected more partitions that do not exist is ended; its member opens a new one.
constexpr size_t max_unknown_partitions = 1000;

class WaitingShareFetch : public store::Waiting {
 public:
  WaitingShareFetch(SharePartitionManager& queues, share::SessionPtr session, FetchLimits limits,
                    std::function<void(std::vector<Fetched>)> done)
      : Waiting(queues.surroundings().context.loop),
        queues_(queues),
        surroundings_(queues.surroundings()),
        session_(std::move(session)),
        epoch_(session_->next_epoch),
        limits_(std::move(limits)),
        done_(std::move(done)) {}

  void begin() {
    const bool wants_records = limits_.demand.records_max > 0 && limits_.bytes_max > 0 && !session_->ended;
    size_t unknown = 0;
    bool has_queues = false;
    for (const TopicIdPartition& place : session_->in_turn()) {
      Target& target = targets_.emplace_back();
      target.place = place;
      if (!may_read(target)) {
        unknown += !surroundings_.check_exists(place);
      } else if (const auto exists = surroundings_.check_exists(place); !exists) {
        target.error = exists.error();
        ++unknown;
      } else if (wants_records) {
        const auto queue = queues_.open(session_->group, place);
        if (!queue) {
          target.error = queue.error();
          continue;
        }
        target.queue = *queue;
        target.close_reason = (*queue)->close_reason();
        has_queues = true;
      }
    }
    if (unknown > max_unknown_partitions) queues_.end_session(session_);
    if (!has_queues || session_->ended) return finish();
    if (limits_.deadline <= surroundings_.context.now().monotonic) return expire();
    look();
    if (!done()) wait();
  }

  bool try_complete() override {
    if (done_ && !std::exchange(reading_, true)) {
      store::look_up_without_waiting(
          surroundings_.context, [this] { read(); },
          [this, self = shared_from_this()] {
            if (done_) decide();
            reading_ = false;
            if (!done_) look();  // to leave the lists, when a reader's thread was needed
          });
    }
    return !done_;
  }

  void expire() override {
    is_due_ = true;
    if (done_ && reading_) finish();  // the disk has not responded in time
    else try_complete();
  }

 private:
  struct Target : Fetched {
    std::weak_ptr<SharePartitionLeader> queue;
    SharePartitionLeader::CloseReason close_reason;  // null: it has no queue
    bool was_served = false;                         // its queue has been seen serving
    Result<BatchRange> stretch;
  };

  bool may_read(Target& target) const {
    if (!limits_.check_readable) return true;
    const auto readable = limits_.check_readable(target.place.topic);
    if (!readable) target.error = readable.error();
    return readable.has_value();
  }

  bool is_outdated() const { return session_->ended || session_->next_epoch != epoch_; }

  void wait() {
    for (const Target& target : targets_) {
      const SharePartitionLeaderPtr queue = target.queue.lock();
      if (!queue) continue;
      watch(queue->waiting);
      if (const auto partition = surroundings_.led(target.place)) watch((*partition)->waiting);
    }
    start(surroundings_.context.deadlines, limits_.deadline);
  }

  void read() {
    if (!done_ || is_outdated()) return;
    int64_t records = limits_.demand.records_max;
    int64_t bytes = limits_.bytes_max;
    for (Target& target : targets_) {
      target.stretch = BatchRange{};
      if (!target.close_reason || target.error) continue;
      if (!may_read(target)) {
        is_due_ = true;
        continue;
      }
      const auto partition = surroundings_.led(target.place);
      target.error = partition ? *target.close_reason : partition.error();
      // A state that cannot be read is reported at the deadline: the member would only ask again at once.
      is_due_ |= target.error && (target.was_served || !partition);
      const SharePartitionLeaderPtr queue = target.queue.lock();
      if (target.error || !queue || !queue->partition()) continue;
      target.was_served = true;
      log::Log& log = *(*partition)->log();
      queue->on_log_start(log.log_start_offset());
      if (records <= 0 || bytes <= 0) continue;
      const int64_t room = std::min(bytes, std::max(max_range_bytes, limits_.bytes_min));
      target.stretch = read_batch_range(log, *queue->partition(),
                                        {.records = records,
                                         .bytes = static_cast<uint32_t>(room),
                                         .one_batch_at_least = bytes == limits_.bytes_max,
                                         .read_committed = queue->settings().read_committed,
                                         .now = surroundings_.context.clock.wall(),
                                         .read_remote = [&](const store::RemoteFetch& fetch) {
                                           return surroundings_.partitions.remote_tier()->read(**partition, fetch);
                                         }});
      if (!target.stretch && target.stretch.error().code == ErrorCode::OPERATION_NOT_ATTEMPTED) return;  // cold
      if (!target.stretch) continue;
      if (target.stretch->is_local && must_wait_at_gap(**partition, *queue, target.stretch->data))
        target.stretch = BatchRange{};
      if (const auto& error = target.stretch->remote_error; error && error->code == ErrorCode::CORRUPT_MESSAGE)
        target.error = Error{error->code, "The partition cannot be read; the broker's log says why."};
      records -= target.stretch->available;
      bytes -= target.stretch->bytes();
    }
    is_full_ = records <= 0;
  }

  // The group would archive the missing offsets.
  bool must_wait_at_gap(store::Partition& partition, SharePartitionLeader& queue, const log::FetchData& data) {
    const int64_t offset = queue.partition()->next_offset().value_or(INT64_MAX);
    if (data.length == 0) return false;
    store::Context& context = surroundings_.context;
    const auto may_read = store::check_gap_consuming(partition, context.image().cluster, context.node_id, offset, data,
                                                     queue.settings().read_committed);
    if (!may_read) context.lines.complain(may_read.error().message);
    return !may_read;
  }

  void decide() {
    if (is_outdated()) return std::exchange(done_, nullptr)({});
    int64_t bytes = 0;
    bool is_enough = is_full_;
    for (Target& target : targets_) {
      if (!target.stretch) {
        on_read_error(target, target.stretch.error());
        continue;
      }
      bytes += target.stretch->data.length;
      is_enough |= target.stretch->is_final;
      is_due_ |= target.was_served && limits_.bytes_min <= 0;
    }
    if (!is_due_ && !is_enough && bytes < limits_.bytes_min) return;
    // Where all was aborted there is nothing; the write that archives it brings another look.
    if (acquire() || is_due_) finish();
  }

  bool acquire() {
    // A client that reads slowly holds these bytes. Later records are sent from their files.
    constexpr size_t max_copied_bytes = 256 << 10;
    size_t response_bytes = 0;
    share::Demand demand = limits_.demand;
    for (Target& target : targets_) {
      const SharePartitionLeaderPtr queue = target.queue.lock();
      if (target.error || target.stretch->batches.empty() || !queue || !queue->partition()) continue;
      auto acquired = queue->acquire(demand, target.stretch->batches);
      if (acquired.empty()) continue;
      auto records = target.stretch->records_of(acquired, response_bytes < max_copied_bytes);
      if (records) response_bytes += records->size();
      if (!records) {
        on_read_error(target, records.error());
        continue;
      }
      if (const auto partition = surroundings_.led(target.place)) {
        store::watch_sends(surroundings_.context, surroundings_.partitions, **partition,
                           target.stretch->data.segment_base_offset, *records);
      }
      // The first partition that delivers counts, since it may have left almost nothing for the later ones.
      if (demand.records_max == limits_.demand.records_max) session_->served_last = target.place;
      for (const auto& range : acquired) demand.records_max -= range.size();
      target.records = std::move(*records);
      target.acquired = std::move(acquired);
    }
    return demand.records_max < limits_.demand.records_max;
  }

  void on_read_error(Target& target, const Error& error) {
    target.error = Error{error.code, "The partition cannot be read; the broker's log says why."};
    is_due_ = true;
    const auto partition = surroundings_.led(target.place);
    if (!partition) return;
    surroundings_.context.lines.complain(
        fmt::format("{} cannot be read for a share group: {}", (*partition)->name(), error.message));
    if (error.code == ErrorCode::KAFKA_STORAGE_ERROR) surroundings_.partitions.on_storage_error(**partition, error);
    surroundings_.partitions.note_damage(**partition);
  }

  void finish() {
    surroundings_.metrics.fetches.add(targets_.size());
    std::vector<Fetched> news;
    for (Target& target : targets_) {
      if (target.error) surroundings_.metrics.failed_fetches.add();
      if (!target.error && !target.was_served) continue;
      const bool must_name = std::exchange(session_->partitions[target.place], target.error.has_value());
      if (must_name || target.error || !target.acquired.empty())
        news.push_back(std::move(static_cast<Fetched&>(target)));
    }
    std::exchange(done_, nullptr)(std::move(news));
  }

  SharePartitionManager& queues_;
  Surroundings& surroundings_;
  share::SessionPtr session_;
  int32_t epoch_;
  FetchLimits limits_;
  std::function<void(std::vector<Fetched>)> done_;  // none when it is given
  std::vector<Target> targets_;
  bool reading_ = false;
  bool is_full_ = false;  // the last read found as many records as are asked for
  bool is_due_ = false;
};

}  // namespace

void fetch(SharePartitionManager& queues, share::SessionPtr session, FetchLimits limits,
           std::function<void(std::vector<Fetched>)> done) {
  std::make_shared<WaitingShareFetch>(queues, std::move(session), std::move(limits), std::move(done))->begin();
}

}  // namespace castellan::share_fetch
