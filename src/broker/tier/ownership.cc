// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/tier/ownership.h"

#include "common/base/saturating.h"
#include "common/base/words.h"
#include "common/logging/logger.h"

namespace castellan::tier {

namespace {

constexpr std::chrono::seconds owner_confirmation_time{1};
constexpr std::string_view take_over_advice =
    "If this cluster is to replace the other one, stop the other one and run `castellan restore take-over`";

std::string explain_refusal(ownership::Refuse refusal, const objects::Owner& object, const std::string& prefix,
                            const std::string& detail) {
  using enum ownership::Refuse;
  switch (refusal) {
    case restored:
      return fmt::format(
          "it was restored from another cluster's objects, and has not taken over rsm.config.key.prefix={}. {}", prefix,
          take_over_advice);
    case taken_over:
      if (object.successor.value.is_zero())
        return fmt::format("the cluster {} has taken it over. {}", words::printable(object.cluster_id),
                           take_over_advice);
      return fmt::format("the cluster with the owner id {} has taken it over. {}", object.successor, take_over_advice);
    case from_backup:
      return fmt::format(
          "its owner has a metadata record at offset {} that this broker lacks, as after a start from a backup. {}",
          object.position.offset, take_over_advice);
    case wrong_store:
      return fmt::format(
          "neither a current owner object nor its newest segments are under rsm.config.key.prefix={} ({}). Correct the "
          "bucket or the prefix. If the objects are lost, run `castellan restore take-over`",
          prefix, detail);
    case continued: break;
  }
  return fmt::format(
      "{} that this cluster has not uploaded, as after a start from a backup. If no other cluster uses the bucket, run "
      "`castellan restore take-over`",
      detail);
}

std::string explain_wait(ownership::Wait reason, const Error& error) {
  using enum ownership::Wait;
  switch (reason) {
    case denied:
      return error.message + ". The brokers need s3:GetObject and s3:ListBucket, and kms:Decrypt with a KMS key";
    case catalog: return fmt::format("{} does not exist, or is being loaded", castellan::catalog::metadata_topic);
    case older_leader:
      return "the leader of an older tiered partition must confirm the bucket and the prefix. If all of them are "
             "offline or run another program, check these settings and run `castellan restore take-over`";
    case any_leader: return "a leader of a tiered partition must write it";
    case store:
    case position: break;
  }
  const bool is_damaged = error.code == ErrorCode::CORRUPT_MESSAGE;
  return error.message + (is_damaged ? ". `castellan restore take-over` replaces a damaged object" : "");
}

}  // namespace

TopicId Ownership::catalog_id() const {
  const image::Topic* topic = context_.image().topics.by_name(catalog::metadata_topic);
  return topic ? topic->id : TopicId();
}

std::string Ownership::metadata_folder() const {
  return io::join(context_.static_server().metadata_log_dir, "__cluster_metadata-0");
}

void Ownership::on_image() {
  if (!first_offset_) {
    first_offset_ = context_.image().last_offset.value;
    if (catalog_id().value.is_zero()) new_catalog_.emplace();
  }
  if (new_catalog_ == TopicId()) new_catalog_ = catalog_id();
  if (catalog_id() != id_) check();
}

Block Ownership::obstacle() const {
  if (standing_ == Standing::misplaced) return Block::misplaced;
  if (standing_ == Standing::restored) return Block::restored;
  if (standing_ == Standing::replaced) return Block::replaced;
  if (last_wait_ == ownership::Wait::store) return Block::store;
  if (last_wait_ == ownership::Wait::denied) return Block::denied;
  return last_wait_ == ownership::Wait::catalog ? Block::catalog : Block::unconfirmed;
}

Uuid Ownership::on_upload() {
  const auto min_pause = std::min<Duration>(task_interval(), owner_confirmation_time);
  if (confirmed_at_ && context_.now().monotonic - *confirmed_at_ >= min_pause) check();
  return lineage_;
}

void Ownership::confirm_removal(io::Done<> done) {
  CHECK(confirmed_at_.has_value() == is_owner());
  if (confirmed_at_ && !is_observing_ &&
      context_.now().monotonic - *confirmed_at_ < std::min<Duration>(task_interval(), owner_confirmation_time))
    return done({});
  removals_.push_back(std::move(done));
  check();
}

void Ownership::check() {
  if (check_) return;
  check_.emplace();
  if (const auto timer = std::exchange(next_check_, std::nullopt)) context_.deadlines.cancel(*timer);
  if (std::exchange(id_, catalog_id()) != catalog_id()) {
    lineage_ = id_.value;
    set_standing(Standing::unknown);
  }
  id_.value.is_zero() ? take(ownership::Wait::catalog) : begin_check(false);
}

void Ownership::begin_check(bool has_claimed) {
  check_ = Check{.evidence = {.is_restored = objects::is_restored_owner_id(id_),
                              .is_first_catalog = id_ == new_catalog_,
                              .has_claimed = has_claimed}};
  advance();
}

void Ownership::advance() {
  check_->evidence.standing = standing_;
  std::visit([this](auto step) { take(step); }, ownership::decide(check_->evidence));
}

// Deletions must not wait for the write, because a store that is full refuses it.
void Ownership::take(ownership::Accept /*step*/) {
  const objects::Owner owner = check_->object;
  lineage_ = owner.lineage;
  is_observing_ = false;
  set_standing(Standing::owner);
  end_removals({});
  // A store may return an older object than the one that this process has written.
  const int64_t written_ms = std::max(owner.written_ms, written_ms_.value_or(owner.written_ms));
  const int64_t age_ms = saturating_subtract(context_.now().wall.milliseconds, written_ms);
  const bool is_old = (!written_ms_ && owner.position.offset < first_offset_) || age_ms >= refresh_interval().count();
  if (is_old || recorded_offset() > owner.owned_offset) {
    return write([this, is_old] {
      if (is_old && context_.now().monotonic >= next_record_) record_owned_offset();
      end_check(refresh_interval());
    });
  }
  if (recorded_offset() < std::max<int64_t>(owner.owned_offset, 0)) record_owned_offset();
  end_check(refresh_interval() - std::chrono::milliseconds(std::max<int64_t>(age_ms, 0)));
}

void Ownership::take(ownership::Observe /*step*/) {
  lineage_ = check_->object.lineage;
  is_observing_ = true;
  set_standing(Standing::owner);
  held_removals_.append_range(std::exchange(removals_, {}));
  end_check(renewal_period() / 4);
}

std::chrono::milliseconds Ownership::renewal_period() const {
  using std::chrono::seconds;
  return std::clamp<std::chrono::milliseconds>(context_.server().milliseconds("remote.log.manager.task.interval.ms"),
                                               seconds(1), seconds(30));
}

// The brokers' intervals differ, so that the later ones find a new object, and write none.
std::chrono::milliseconds Ownership::refresh_interval() const {
  return renewal_period() - renewal_period() * (context_.node_id.value % 10) / 50;
}

// No check waits for the catalog. The check that follows the commit copies the offset into the owner object.
void Ownership::record_owned_offset() {
  if (std::exchange(is_recording_, true)) return;
  next_record_ = context_.now().monotonic + record_interval;
  const int64_t offset = std::max(context_.image().last_offset.value, check_->object.owned_offset);
  services_.metadata.publish_lineage({.lineage = lineage_, .owned_offset = offset},
                                     [this](const Result<void>& published) {
                                       is_recording_ = false;
                                       if (published) check();
                                     });
}

int64_t Ownership::recorded_offset() const {
  const LineageRecords* lineages = services_.metadata.lineages();
  return lineages ? lineages->owned_offset(lineage_) : -1;
}

void Ownership::take(ownership::Suspend /*step*/) {
  set_standing(Standing::unknown);
  advance();
}

// The object is read back, because the next start would take a lost write for a wrong prefix.
void Ownership::take(ownership::Claim proof) {
  if (proof == ownership::Claim::earlier_object) lineage_ = check_->object.lineage;
  write([this] { begin_check(true); });
}

void Ownership::take(ownership::Refuse refusal) {
  const std::string line = "this cluster only reads the remote storage, because " +
                           explain_refusal(refusal, check_->object, client_.prefix(), check_->last_error.message);
  context_.lines.complain(line);
  set_standing(standing_after(refusal));
  fail_removals(line);
  end_check(task_interval());
}

void Ownership::take(ownership::Wait reason) {
  using enum ownership::Wait;
  const std::string line =
      fmt::format("cannot check the owner object {}, retrying: {}", objects::owner_key(client_.prefix(), id_),
                  explain_wait(reason, check_->last_error));
  last_wait_ = reason;
  // These two are part of each start.
  if (reason != catalog && reason != any_leader) context_.lines.warn(line);
  fail_removals(line);
  const bool is_urgent = standing_ == Standing::unknown;
  end_check(is_urgent ? std::min<Duration>(task_interval(), std::chrono::seconds(1)) : task_interval());
}

void Ownership::write(const std::function<void()>& then) {
  const auto give_up = [this](const Error& error) {
    check_->last_error = error;
    take(ownership::Wait::store);
  };
  const auto on_position = [=, this](const Result<objects::MetadataPosition>& position) {
    if (!position) return give_up(position.error());
    compared_ = *position;
    origin_ = PositionOrigin::own;
    const auto* self = context_.image().cluster.broker(context_.node_id);
    const objects::Owner owner{.cluster_id = cluster_id_,
                               .lineage = lineage_,
                               .position = *position,
                               .written_ms = context_.now().wall.milliseconds,
                               .writer = self ? self->incarnation_id.value : Uuid(),
                               .checks_take_over = check_->evidence.take_over != Lookup::denied,
                               .owned_offset = std::max(check_->object.owned_offset, recorded_offset())};
    client_.put(objects::owner_key(client_.prefix(), id_), objects::encode_owner(owner),
                [=, this, written_ms = owner.written_ms](const Result<void>& written) {
                  if (!written) return give_up(written.error());
                  written_ms_ = written_ms;
                  then();
                });
  };
  client_.completions().on_worker(std::bind_front(metadata_position_at, std::ref(context_.files), metadata_folder(),
                                                  context_.image().last_offset.value),
                                  on_position);
}

void Ownership::fail_removals(const std::string& message) {
  end_removals(fail(ErrorCode::KAFKA_STORAGE_ERROR, "{}", message));
}

void Ownership::end_removals(const Result<void>& result) {
  removals_.insert_range(removals_.begin(), std::exchange(held_removals_, {}));
  for (const auto& done : std::exchange(removals_, {})) done(result);
}

void Ownership::set_standing(Standing standing) {
  confirmed_at_ = standing == Standing::owner ? std::optional(context_.now().monotonic) : std::nullopt;
  if (std::exchange(standing_, standing) == standing) return;
  if (is_owner()) logging::server.info("this cluster owns its remote storage, with the owner id {}", id_);
  on_changed();
}

void Ownership::end_check(Duration pause) {
  CHECK(check_.has_value(), "a check of the owner object ends twice");
  check_.reset();
  if (!removals_.empty() || catalog_id() != id_) return check();
  next_check_ = services_.after(pause, [this] { check(); });
}

}  // namespace castellan::tier
