// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/tier/empty_leaders.h"

#include "common/logging/logger.h"
#include "protocol/record/control.h"
#include "remote/catalog/log_start.h"
#include "remote/objects/format/keys.h"
#include "replica/manager/recovery/archive_wait.h"

namespace castellan::tier {

namespace {

bool has_local_records(const log::Log& log) { return log.segments().start_offset() < log.log_end_offset(); }

// The segments that have the local records from `start` on. None if a record is in no segment.
std::optional<Adoption::Segments> copies_of_local_records(const log::Log& log, int64_t start,
                                                          const Adoption::Segments& by_start_offset) {
  Adoption::Segments copies;
  int64_t end = std::max(start, log.segments().start_offset());
  for (const catalog::RemoteSegment& segment : by_start_offset) {
    if (segment.start_offset > end || end >= log.log_end_offset()) break;
    const int64_t agreed = catalog::agreed_end(segment, history_of(log));
    if (agreed <= end) continue;
    copies.push_back(segment);
    end = agreed;
  }
  return end >= log.log_end_offset() ? std::optional(std::move(copies)) : std::nullopt;
}

}  // namespace

void EmptyLeaders::visit(Partition& leader) {
  const bool has_records = has_local_records(*leader.log());
  const auto advanced = advance(leader);
  if (advanced) return;
  const bool is_expected = advanced.error().code == ErrorCode::OPERATION_NOT_ATTEMPTED;
  services_.visit_after(leader.id(), std::chrono::milliseconds(is_expected ? 100 : 1000));
  if (is_expected) return;
  services_.context.lines.complain(
      fmt::format("{} has {} log, and serves nothing until it can continue behind its remote segments: {}",
                  leader.name(), has_records ? "an outdated" : "an empty", advanced.error().message));
}

Result<void> EmptyLeaders::advance(Partition& leader) {
  log::Log& log = *leader.log();
  const bool is_empty = !has_local_records(log);
  // A crash can leave an emptied log with its earlier start, which looks like a remote prefix but has no leader epoch.
  const bool has_history = log.leader_epochs().epoch_for_offset(log.log_end_offset() - 1).has_value();
  // A log without a history cannot rely on the catalog, which may have been on the same disks.
  if ((is_empty && !(has_history && log.local().has_remote_prefix())) ||
      services_.segments_of(leader.id()).has_finished_between(log.log_end_offset(), INT64_MAX)) {
    const auto search = searches_.find(leader.id());
    if (search == searches_.end()) return begin_search(leader);
    if (!*search->second) return {};
    auto prefix = **search->second;
    if (prefix && prefix->end_offset > log.log_end_offset()) return install(leader, std::move(*prefix));
    searches_.erase(search);
    if (!prefix) return unexpected(prefix.error());
  }
  if (is_empty && log.local().has_remote_prefix()) {
    TRY_VOID(abort_open_transactions(leader));
    adoption_.fill_gaps(leader);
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
  if (ownership_.standing() == Standing::misplaced)
    return fail(ErrorCode::KAFKA_STORAGE_ERROR, "this cluster does not own the remote storage");

  const auto search = searches_[leader.id()] = std::make_shared<Search>();
  const OnPrefix end = [this, search, id = leader.id()](Result<log::RemotePrefix> prefix) {
    search->emplace(std::move(prefix));
    services_.visit_after(id, {});
  };
  const auto on_found = [this, end, log = leader.log_id()](Result<objects::FoundPartition> found) {
    const Partition* same = services_.partitions.still_with(log);
    if (!found) return end(unexpected(found.error()));
    if (!same) return end(fail(ErrorCode::OPERATION_NOT_ATTEMPTED, "the log was opened again"));
    verify_copies(*same, std::move(*found), end);
  };
  add_stored_segments(leader, std::move(known), [this, end, on_found](Result<Adoption::Segments> all) {
    all ? objects::find_latest_history(client_, std::move(*all), on_found) : end(unexpected(all.error()));
  });
  return {};
}

void EmptyLeaders::add_stored_segments(const Partition& leader, Adoption::Segments known,
                                       const io::Done<Adoption::Segments>& done) {
  if (known.empty() && ownership_.standing() == Standing::replaced) return expect_no_objects(leader, done);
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

void EmptyLeaders::expect_no_objects(const Partition& leader, const io::Done<Adoption::Segments>& done) {
  const std::string folder = client_.prefix() + objects::partition_folder(leader.topic(), leader.id()) + "/";
  client_.list(folder, [done](const Result<objects::StoreClient::Listing>& listing) {
    if (listing && listing->empty()) return done(Adoption::Segments());
    done(fail(ErrorCode::KAFKA_STORAGE_ERROR,
              "this cluster does not own the remote storage, and adopts them after `castellan restore take-over` ({})",
              listing ? "the bucket has objects of this partition" : listing.error().message));
  });
}

void EmptyLeaders::verify_copies(const Partition& leader, objects::FoundPartition found, const OnPrefix& done) {
  const log::Log& log = *leader.log();
  const int64_t last = log.log_end_offset() - 1;
  if (!has_local_records(log) || found.prefix.end_offset <= last + 1) return done(std::move(found.prefix));
  const auto remote_epochs = log::LeaderEpochCache::of(found.prefix.epochs, found.prefix.end_offset);
  const auto remote_epoch = remote_epochs.epoch_for_offset(last);
  if (remote_epoch && remote_epoch != log.leader_epochs().epoch_for_offset(last)) {
    logging::server.warn("{} does not serve the later records of the remote tier, because its log diverges from them",
                         leader.name());
    return done(log::RemotePrefix());
  }
  const auto without_copy = fail(ErrorCode::KAFKA_STORAGE_ERROR,
                                 "the store lacks a copy of some local records. Restore those objects, or save the "
                                 "partition's folder and replace it with `castellan restore replica`");
  // The first segment that the catalog knows does not prove that the records before it have expired.
  const int64_t start = catalog::recorded_start(services_.segments_of(leader.id()),
                                                {remote_epochs, log.log_start_offset(), found.prefix.end_offset});
  auto copies = copies_of_local_records(log, std::max(start, log.log_start_offset()), found.segments);
  if (!copies) return done(without_copy);
  const size_t count = copies->size();
  adoption_.keep_complete(std::move(*copies),
                          [=, prefix = std::move(found.prefix)](const Result<Adoption::Segments>& complete) {
                            if (!complete) return done(unexpected(complete.error()));
                            complete->size() == count ? done(prefix) : done(without_copy);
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
  if (log.segments().first_offset() != prefix.log_start || log.log_start_offset() != prefix.log_start ||
      log.log_end_offset() != prefix.log_start) {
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
  Bytes markers;  // One append has them all, because a log with the first of them would no longer look empty.
  for (const auto& [producer_id, state] : leader.log()->producers().all()) {
    if (state.current_transaction_first_offset < 0) continue;
    const record::EndTransactionMarker abort{.coordinator_epoch = std::max(state.coordinator_epoch, 0)};
    std::ranges::copy(record::end_transaction_batch(now.milliseconds, producer_id, state.epoch, abort),
                      std::back_inserter(markers));
    logging::server.warn("{}: the transaction from offset {} is aborted, because its marker is lost", leader.name(),
                         state.current_transaction_first_offset);
  }
  if (markers.empty()) return {};
  TRY_VOID(services_.partitions.append(leader, markers, now, log::AppendOrigin::coordinator));
  services_.partitions.after_append(leader);
  return {};
}

}  // namespace castellan::tier
