// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/share_fetch/share_partition_leader.h"

#include "broker/share_fetch/dead_letter_post.h"
#include "coordinator/service/share_persister.h"
#include "replica/manager/context.h"
#include "replica/manager/partitions/cold_reads.h"
#include "replica/manager/partitions/partition.h"
#include "replica/manager/replica_manager.h"

namespace castellan::share_fetch {

namespace {

// Maps the share coordinator's error to the one that a member receives.
Error error_for_member(Error error) {
  switch (error.code) {
    case ErrorCode::NOT_COORDINATOR:
    case ErrorCode::COORDINATOR_LOAD_IN_PROGRESS:
    case ErrorCode::COORDINATOR_NOT_AVAILABLE: return {ErrorCode::COORDINATOR_NOT_AVAILABLE, std::move(error.message)};
    case ErrorCode::FENCED_LEADER_EPOCH:
    case ErrorCode::FENCED_STATE_EPOCH: return {ErrorCode::NOT_LEADER_OR_FOLLOWER, std::move(error.message)};
    case ErrorCode::GROUP_ID_NOT_FOUND:
    case ErrorCode::UNKNOWN_TOPIC_OR_PARTITION: return error;
    default: return {ErrorCode::UNKNOWN_SERVER_ERROR, std::move(error.message)};
  }
}

}  // namespace

SharePartitionLeader::SharePartitionLeader(Surroundings& surroundings, share::Key key, int32_t leader_epoch,
                                           std::function<void()> on_closed)
    : surroundings_(surroundings),
      key_(std::move(key)),
      leader_epoch_(leader_epoch),
      on_closed_(std::move(on_closed)),
      settings_(surroundings.settings_of(key_.group)) {}

void SharePartitionLeader::load() {
  surroundings_.persister.read(key_, leader_epoch_, [self = shared_from_this()](Result<share::State> state) {
    self->on_read(std::move(state));
  });
}

void SharePartitionLeader::on_read(Result<share::State> state) {
  if (!state) {
    Error error = error_for_member(state.error());
    // The Java client throws at a fetch with that code, and tries again at this one.
    if (error.code == ErrorCode::COORDINATOR_NOT_AVAILABLE) error.code = ErrorCode::OFFSET_NOT_AVAILABLE;
    return close(std::move(error));
  }
  state->leader_epoch = leader_epoch_;
  if (state->start_offset >= 0) return serve(*state, false);
  const auto start = std::make_shared<Result<int64_t>>();
  store::look_up_without_waiting(
      surroundings_.context, [this, start] { *start = reset_offset(); },
      [self = shared_from_this(), start, state = std::move(*state)]() mutable {
        if (!*start) return self->close(start->error());
        state.start_offset = **start;
        // The next leader would find a later offset, and the records between the two would never be delivered.
        self->serve(state, self->settings_.reset != share::Settings::Reset::earliest);
      });
}

Result<int64_t> SharePartitionLeader::reset_offset() const {
  TRY(store::Partition* const partition, surroundings_.led(place()));
  log::Log& log = *partition->log();
  if (settings_.reset == share::Settings::Reset::earliest) return log.log_start_offset();
  if (settings_.reset == share::Settings::Reset::latest) return log.high_watermark();
  const int64_t since = surroundings_.context.now().wall.milliseconds - settings_.reset_duration.count();
  const auto found_or_error = store::offset_for_timestamp(surroundings_.partitions.remote_tier(), *partition,
                                                          std::max<int64_t>(since, 0), log.high_watermark());
  surroundings_.partitions.note_damage(*partition);
  // The member tries again at this code.
  if (!found_or_error && log.local().has_remote_prefix())
    return fail(ErrorCode::OFFSET_NOT_AVAILABLE, "The start offset is being looked up in the remote tier.");
  TRY(const auto found, found_or_error);
  return found ? found->offset : log.high_watermark();
}

void SharePartitionLeader::serve(const share::State& state, bool keeps_start) {
  partition_.emplace(state, settings_);
  if (keeps_start) partition_->keep_start_offset();
  post_dead_letters();
  settle();
  waiting.look();
}

void SharePartitionLeader::on_log_start(int64_t offset) {
  if (offset <= partition_->start_offset()) return;
  partition_->on_log_start(offset);
  settle();
}

std::vector<share::Acquired> SharePartitionLeader::acquire(const share::Demand& demand,
                                                           std::span<const share::LogBatch> batches) {
  auto acquired = partition_->acquire(surroundings_.context.now().monotonic, demand, batches);
  settle();
  return acquired;
}

void SharePartitionLeader::acknowledge(std::string_view member, std::vector<share::Acknowledgement> acknowledgements,
                                       Done done) {
  if (!partition()) return done(fail(ErrorCode::INVALID_RECORD_STATE, "No records are acquired from this leader yet."));
  const auto waits = partition_->acknowledge(surroundings_.context.now().monotonic, member, acknowledgements);
  if (!waits) return done(unexpected(waits.error()));
  Done count = [&metrics = surroundings_.metrics, acknowledgements = std::move(acknowledgements),
                done = std::move(done)](const Result<void>& result) {
    for (const auto& [first_offset, last_offset, type] : acknowledgements) {
      auto* counter = metrics.acknowledged[static_cast<size_t>(type)];
      if (result && counter) counter->add(static_cast<uint64_t>(last_offset - first_offset) + 1);
    }
    done(result);
  };
  if (!*waits) return count({});
  in_next_write_.push_back(std::move(count));
  settle();
}

void SharePartitionLeader::release(std::string_view member) {
  if (!partition()) return;
  partition_->release(member);
  settle();
}

void SharePartitionLeader::on_image() {
  const auto led = surroundings_.led(place());
  if (!led) return close(led.error());
  if ((*led)->leader_epoch() - 1 > std::exchange(leader_epoch_, (*led)->leader_epoch()))
    return close({ErrorCode::NOT_LEADER_OR_FOLLOWER, "The partition has had another leader."});
  settings_ = surroundings_.settings_of(key_.group);
  if (partition_) partition_->configure(settings_);
}

void SharePartitionLeader::set_wanted(bool wanted) {
  wanted_ = wanted;
  if (!wanted) settle();
}

void SharePartitionLeader::settle() {
  if (!partition()) return;
  if (auto state = partition_->take_write()) {
    in_this_write_ = std::exchange(in_next_write_, {});
    surroundings_.persister.write(key_, std::move(*state),
                                  [self = shared_from_this()](const auto& written) { self->on_written(written); });
  }
  if (!wanted_ && !posting_ && partition_->all_written())
    return close({ErrorCode::NOT_LEADER_OR_FOLLOWER, "The group has no share session here."});
  const MonotonicTime due = partition_->next_deadline();
  if (due >= alarm_.first) return;  // an alarm that comes early does no harm
  surroundings_.context.deadlines.cancel(alarm_);
  alarm_ = surroundings_.context.deadlines.add(due, [this, self = shared_from_this()] {
    alarm_.first = MonotonicTime::never();
    const int64_t expired = partition_->expire(surroundings_.context.now().monotonic);
    surroundings_.metrics.lock_timeouts.add(static_cast<uint64_t>(expired));
    settle();
  });
}

void SharePartitionLeader::on_written(const Result<share::State>& written) {
  const auto completed = std::exchange(in_this_write_, {});
  partition_->on_written(written.has_value());
  Result<void> result;
  if (!written) {
    result = unexpected(error_for_member(written.error()));
    if (result.error().code == ErrorCode::COORDINATOR_NOT_AVAILABLE ||
        result.error().code == ErrorCode::UNKNOWN_SERVER_ERROR) {
      surroundings_.context.lines.complain(fmt::format("the state of share partition {} is not written: {}",
                                                       key_.coordinator_key(), written.error().message));
    }
    // Any other refusal says that what is in memory is out of date.
    if (result.error().code != ErrorCode::COORDINATOR_NOT_AVAILABLE) close(result.error());
  }
  post_dead_letters();
  settle();
  waiting.look();
  for (const Done& done : completed) done(result);
}

void SharePartitionLeader::post_dead_letters() {
  if (posting_ || !partition()) return;
  const auto letters = partition_->dead_letters();
  if (letters.empty()) return;
  posting_ = true;
  send_dead_letters(surroundings_, key_, letters, [this, self = shared_from_this(), letters] {
    posting_ = false;
    on_image();  // what was not sent because the leader has changed is the next one's to send
    for (const auto& sent : letters) partition_->archive(sent);
    post_dead_letters();
    settle();
  });
}

void SharePartitionLeader::close(Error error) {
  if (*error_) return;
  const auto self = shared_from_this();
  *error_ = std::move(error);
  surroundings_.context.deadlines.cancel(alarm_);
  on_closed_();
  waiting.look();
  for (const Done& done : std::exchange(in_next_write_, {})) done(unexpected(**error_));
}

}  // namespace castellan::share_fetch
