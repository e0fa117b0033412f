// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/tier/empty_leaders.h"

#include "common/logging/logger.h"
#include "protocol/record/control.h"
#include "remote/catalog/log_start.h"
#include "replica/manager/recovery/archive_wait.h"

namespace castellan::tier {

void EmptyLeaders::visit(Partition& leader) {
  const auto advanced = advance(leader);
  if (advanced) return;
  const bool is_expected = advanced.error().code == ErrorCode::OPERATION_NOT_ATTEMPTED;
  services_.visit_after(leader.id(), std::chrono::milliseconds(is_expected ? 100 : 1000));
  if (is_expected) return;
  services_.context.lines.complain(
      fmt::format("{} has an empty log, and serves nothing until it can continue behind its remote segments: {}",
                  leader.name(), advanced.error().message));
}

Result<void> EmptyLeaders::advance(Partition& leader) {
  if (leader.log()->local().has_remote_prefix()) {
    TRY_VOID(abort_open_transactions(leader));
    adoption_.fill_gaps(leader);
  } else {
    const auto search = searches_.find(leader.id());
    if (search == searches_.end()) return begin_search(leader);
    if (!*search->second) return {};
    auto prefix = **search->second;
    if (prefix && prefix->end_offset > leader.log()->log_end_offset()) return install(leader, std::move(*prefix));
    searches_.erase(search);
    if (!prefix) return unexpected(prefix.error());
  }
  store::end_archive_wait(services_.context, leader);
  services_.visit_after(leader.id(), {});
  return {};
}

Result<void> EmptyLeaders::begin_search(const Partition& leader) {
  Adoption::Segments known;
  for (const auto& [key, segment] : services_.segments_of(leader.id()).finished()) known.push_back(*segment);
  // Under a wrong prefix, all segments would look lost.
  if (ownership_.standing() == Standing::unknown)
    return fail(ErrorCode::KAFKA_STORAGE_ERROR, "the store has not returned the owner object yet");
  if (ownership_.standing() == Standing::misplaced || (known.empty() && ownership_.standing() == Standing::replaced))
    return fail(ErrorCode::KAFKA_STORAGE_ERROR, "this cluster does not own the remote storage");

  const auto search = searches_[leader.id()] = std::make_shared<Search>();
  const auto end = [this, search, id = leader.id()](const Result<objects::FoundPartition>& found) {
    if (found) search->emplace(found->prefix);
    else search->emplace(unexpected(found.error()));
    services_.visit_after(id, {});
  };
  add_stored_segments(leader, std::move(known), [this, end](Result<Adoption::Segments> all) {
    all ? objects::find_latest_history(client_, std::move(*all), end) : end(unexpected(all.error()));
  });
  return {};
}

void EmptyLeaders::add_stored_segments(const Partition& leader, Adoption::Segments known,
                                       const io::Done<Adoption::Segments>& done) {
  // Segments that the catalog of a restored cluster lacks are later uploads of the owner.
  if (!ownership_.is_owner()) return done(std::move(known));
  const auto add_uploads = [=, this, id = leader.id()] {
    adoption_.find_complete_uploads(id, [=](Result<Adoption::Segments> all) {
      if (all) all->insert(all->end(), known.begin(), known.end());
      done(std::move(all));
    });
  };
  if (!known.empty()) return add_uploads();
  adoption_.search(leader, [=, this, name = leader.name()](Result<Adoption::Segments> listed) {
    if (listed) return done(std::move(listed));
    // A policy without s3:ListBucket must not stop the partition.
    adoption_.confirm_denial(listed.error(), [=, refusal = listed.error()](const Result<void>& is_denied) {
      if (!is_denied) return done(unexpected(refusal));
      logging::server.warn("{} continues without a search of the bucket: {}", name, refusal.message);
      add_uploads();
    });
  });
}

// These are the steps of a follower that restarts behind the remote tier.
Result<void> EmptyLeaders::install(Partition& leader, log::RemotePrefix prefix) {
  store::ReplicaManager& partitions = services_.partitions;
  log::Log& log = *leader.log();
  const auto epochs = log::LeaderEpochCache::of(prefix.epochs, prefix.end_offset);
  if (epochs.entries().back().epoch >= leader.leader_epoch()) {
    return fail(ErrorCode::FENCED_LEADER_EPOCH,
                "they have the leader epoch {}, and the partition is only in epoch {}. Each election raises it",
                epochs.entries().back().epoch, leader.leader_epoch());
  }
  const int64_t recorded =
      catalog::recorded_start(services_.segments_of(leader.id()), {epochs, prefix.log_start, prefix.end_offset});
  prefix.log_start = std::max({prefix.log_start, recorded, log.log_start_offset()});
  TRY_VOID(partitions.seal(leader));
  if (log.segments().first_offset() != prefix.log_start) {
    if (auto emptied = log.truncate_fully_and_start_at(prefix.log_start); !emptied) {
      partitions.on_storage_error(leader, emptied.error());
      return emptied;
    }
    partitions.after_truncation(leader);
    return fail(ErrorCode::OPERATION_NOT_ATTEMPTED, "the log was emptied");
  }
  if (leader.stored_log_start() < prefix.log_start || leader.replica().awaits_checkpoints() ||
      log.has_unsynced_change())
    return fail(ErrorCode::OPERATION_NOT_ATTEMPTED, "the emptied log is not on disk yet");
  logging::server.warn(
      "{} has lost its log, and continues behind the offsets {} to {} of the remote tier. Later records are lost",
      leader.name(), prefix.log_start, prefix.end_offset - 1);
  partitions.install_remote_prefix(leader, std::move(prefix));
  return {};
}

// Only decided transactions are uploaded, so their markers were in the lost records. The next marker of the same
// producer would otherwise decide them again, and could commit what was aborted.
Result<void> EmptyLeaders::abort_open_transactions(Partition& leader) {
  const WallTime now = services_.context.now().wall;
  for (const auto& [producer_id, state] : std::map(leader.log()->producers().all())) {
    if (state.current_transaction_first_offset < 0) continue;
    const record::EndTransactionMarker abort{.coordinator_epoch = std::max(state.coordinator_epoch, 0)};
    Bytes marker = record::end_transaction_batch(now.milliseconds, producer_id, state.epoch, abort);
    TRY_VOID(services_.partitions.append(leader, marker, now, log::AppendOrigin::coordinator));
    services_.partitions.after_append(leader);
    logging::server.warn("{}: the transaction from offset {} is aborted, because its marker is lost", leader.name(),
                         state.current_transaction_first_offset);
  }
  return {};
}

}  // namespace castellan::tier
